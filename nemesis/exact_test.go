package nemesis

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/nodes"
)

// two returns a ground on which most faults leave no majority.
func two() Ground {
	return Ground{Topology: nodes.Topology{Members: []nodes.Member{{ID: "n0", Region: "here"}, {ID: "n1", Region: "here"}}}}
}

func drawExact(seed uint64, g Ground, specs string, over time.Duration) (Schedule, []string, error) {
	return DrawExact(rand.New(rand.NewPCG(seed, 1)), g, strings.Split(specs, ","), over, newFake())
}

func TestScheduleHonoursEveryOptionOfEveryKind(t *testing.T) {
	const ms = time.Millisecond
	type check struct {
		value string
		holds func(f Fault) bool
	}
	share := func(of func(*nodes.Quality) int) check {
		return check{"123", func(f Fault) bool { return of(f.Quality) == 123 && !f.Quality.Cut }}
	}
	every := check{"70ms", func(f Fault) bool { return f.Every == 70*ms }}
	jitter := check{"7ms", func(f Fault) bool { return f.Quality.Jitter == 7*ms }}
	types := check{"a+b", func(f Fault) bool { return slices.Equal(f.Types, []string{"a", "b"}) }}
	checks := map[string]check{
		"loss:types":           types,
		"slow:types":           types,
		"partition:every":      every,
		"slow:delay":           {"100ms", func(f Fault) bool { return *f.Quality == nodes.Quality{Delay: 100 * ms} }},
		"slow:jitter":          jitter,
		"slow:spread":          {"pareto", func(f Fault) bool { return f.Quality.Spread == nodes.Pareto && f.Quality.Jitter == 0 }},
		"reorder:per-mille":    share(func(q *nodes.Quality) int { return q.ReorderPerMille }),
		"reorder:duplicate":    share(func(q *nodes.Quality) int { return q.DuplicatePerMille }),
		"reorder:jitter":       jitter,
		"loss:per-mille":       share(func(q *nodes.Quality) int { return q.LossPerMille }),
		"lost-reply:per-mille": share(func(q *nodes.Quality) int { return q.LossPerMille }),
		"duplicate:per-mille":  share(func(q *nodes.Quality) int { return q.DuplicatePerMille }),
		"duplicate:within":     {"4s", func(f Fault) bool { return f.Quality.LateWithin == 4*second && f.Quality.LatePerMille > 0 }},
		"corrupt:per-mille":    share(func(q *nodes.Quality) int { return q.CorruptPerMille }),
		"clock:offset":         {"-2s", func(f Fault) bool { return f.Offset == -2*second && f.DriftPPM == 0 && f.Every == 0 }},
		"clock:drift":          {"5000", func(f Fault) bool { return f.DriftPPM == 5000 && f.Offset == 0 && f.Every == 0 }},
		"clock:every":          every,
		"disk:delay":           {"30ms", func(f Fault) bool { return *f.Damage == nodes.Damage{Form: nodes.SlowFsync, Delay: 30 * ms} }},
		"starve:steps":         {"77", func(f Fault) bool { return f.Starvation.Steps == 77 }},
		"starve:delay":         {"9ms", func(f Fault) bool { return f.Starvation.Delay == 9*ms }},
		"kill:graceful":        {"true", func(f Fault) bool { return f.Graceful }},
		"http:status":          {"504", func(f Fault) bool { return f.Status == 504 }},
		"http:per-mille":       {"123", func(f Fault) bool { return f.PerMille == 123 }},
		"half-open:outlast":    {"true", func(f Fault) bool { return f.Outlast }},
		"starve:kill":          {"false", func(f Fault) bool { return !f.Starvation.Kill }},
		"upgrade:bin":          {"/bin/other", func(f Fault) bool { return f.Bin == "/bin/other" }},
	}
	g := nine()
	try := func(k Kind, spec string, holds func(Fault) bool) {
		for seed, over := range []time.Duration{8 * second, 10 * second, 40 * second} {
			// The other specs compete for the time, and ops lets a variation add faults of its own.
			specs := spec + ",ops,client-crash:all"
			if k.Name == ops.Name || k.Name == clientCrash.Name {
				specs = spec + ",slow"
			}
			s, skipped, err := drawExact(uint64(seed), g, specs, over)
			if len(skipped) > 0 && !slices.ContainsFunc([]string{"wipe:region", "wipe:all", "zone"}, func(x string) bool { return strings.Contains(spec, x) }) {
				t.Fatalf("%s: %q", spec, skipped)
			}
			for step := uint64(0); step < 4 && len(skipped) == 0; step++ {
				own := only(s, func(f Fault) bool { return f.Kind == k.Name })
				if err != nil || len(own) == 0 || s.Validate(g, over) != nil || slices.ContainsFunc(own, func(f Fault) bool { return !holds(f) }) {
					t.Fatalf("%s over %s, varied %d times: %v, %v", spec, over, step, s, err)
				}
				s = VaryExact(rand.New(rand.NewPCG(step, uint64(seed))), g, strings.Split(specs, ","), over, newFake(), s)
			}
		}
	}
	for _, k := range Kinds {
		for _, form := range append([]string{""}, k.Forms...) {
			try(k, strings.TrimSuffix(k.Name+":"+form, ":")+":for=8s", func(f Fault) bool { return f.For == 8*second })
		}
		for _, o := range k.Options {
			c, ok := checks[k.Name+":"+o.Name]
			if !ok {
				t.Fatalf("option %s of %s has no check", o.Name, k.Name)
			}
			spec := k.Name + ":" + o.Name + "=" + c.value
			try(k, spec, c.holds)
			if k.Name == "loss" && o.Name == "types" { // it has no random share that hard could scale
				spec += ":per-mille=500"
			}
			try(k, spec+":hard=300:for=7s", func(f Fault) bool { return c.holds(f) && f.For == 7*second })
		}
	}
}

func TestQuorumLossKeepsRequestedDuration(t *testing.T) {
	for seed := range uint64(20) {
		for _, spec := range []string{"partition:halves:for=8s", "kill:all:for=8s", "pause:one:for=8s"} {
			s, _, err := drawExact(seed, two(), spec, 30*second)
			if err != nil || len(s) == 0 || slices.ContainsFunc(s, func(f Fault) bool { return f.For != 8*second }) {
				t.Fatalf("%s: %v, %v", spec, s, err)
			}
		}
	}
}

func TestTheOrderOfOptionsDoesNotMatter(t *testing.T) {
	want := nodes.Quality{Delay: 100 * time.Millisecond, Jitter: 5 * time.Millisecond, Spread: nodes.Normal}
	for _, spec := range []string{"slow:jitter=5ms:delay=100ms:spread=normal:hard=50", "slow:hard=50:spread=normal:delay=100ms:jitter=5ms"} {
		if s, _, err := drawExact(1, nine(), spec, 10*second); err != nil || *s[0].Quality != want {
			t.Errorf("%s: %v, %v", spec, s, err)
		}
	}
}

func TestHardOptionScalesFaultIntensity(t *testing.T) {
	draw := func(spec string) int {
		k, form, _ := Parse(spec)
		return k.Draw(rand.New(rand.NewPCG(1, 1)), nine(), form).Quality.LossPerMille
	}
	if plain, hard := draw("loss:all"), draw("loss:all:hard=300"); hard != 3*plain {
		t.Errorf("%d per mille became %d", plain, hard)
	}
}

func TestFaultsOverlapIfTheyDoNotFitOneAfterAnother(t *testing.T) {
	for seed := range uint64(20) {
		s, _, err := drawExact(seed, two(), "partition:halves:for=8s,slow:all:for=9s", 10*second)
		if err != nil || len(s) != 2 || s[0].For+s[1].For != 17*second {
			t.Fatalf("seed %d: %v, %v", seed, s, err)
		}
	}
}

func TestScheduleThatDoesNotFitSuggestsSufficientTime(t *testing.T) {
	for specs, enough := range map[string]string{
		"slow:all:for=20s":                  "20s",
		"slow:all:for=10400ms":              "11s",
		"kill:all:for=8s,pause:one:for=8s":  "16s",
		"kill:all:for=30s,pause:one:for=8s": "38s",
	} {
		_, _, err := drawExact(1, two(), specs, 10*second)
		if err == nil || !strings.Contains(err.Error(), "--time "+enough) {
			t.Fatalf("%s: %v", specs, err)
		}
		over, _ := time.ParseDuration(enough)
		for seed := range uint64(10) {
			if _, _, err := drawExact(seed, two(), specs, over); err != nil {
				t.Errorf("%s, seed %d: %v", specs, seed, err)
			}
		}
	}
	if s, skipped, _ := drawExact(1, two(), "wipe", time.Minute); len(skipped) != 1 || !strings.Contains(skipped[0], "--beyond") {
		t.Errorf("two nodes tolerate no wipe, but it gave %v, %q", s, skipped)
	}
}

func TestSpecsWithoutOptionsGiveTheScheduleOfDrawIfThatHasThemAll(t *testing.T) {
	compared := 0
	for seed := range uint64(20) {
		s, _, err := drawExact(seed, nine(), strings.Join(names(), ","), 10*time.Minute)
		want := drawn(seed, names(), 10*time.Minute)
		lacks := func(kind string) bool {
			return !slices.ContainsFunc(want, func(f Fault) bool { return f.Kind == kind })
		}
		if err == nil && slices.ContainsFunc(names(), lacks) { // DrawExact makes room for it
			continue
		}
		if compared++; err != nil || !reflect.DeepEqual(s, want) {
			t.Fatalf("seed %d: %v, not %v (%v)", seed, s, want, err)
		}
	}
	if compared < 10 {
		t.Errorf("only %d schedules were compared", compared)
	}
}

func TestEachNamedFaultIsScheduledInAShortRun(t *testing.T) {
	for seed := range uint64(50) {
		s, _, err := drawExact(seed, nine(), "partition,kill,power-loss,slow", 10*second)
		for _, kind := range []string{"partition", "kill", "power-loss", "slow"} {
			if err != nil || !slices.ContainsFunc(s, func(f Fault) bool { return f.Kind == kind }) {
				t.Fatalf("seed %d: %v lacks %s (%v)", seed, s, kind, err)
			}
		}
	}
}

func TestUnsatisfiableOptionsAreRejected(t *testing.T) {
	for spec, want := range map[string]string{
		"disk:torn:delay=30ms":   "apply only to disk:slow",
		"pause:for=2s:for=3s":    "for is given twice",
		"slow:delay=2000000h":    "above the limit of 8760h",
		"disk:delay=2000000h":    "above the limit of 8760h",
		"clock:offset=-2000000h": "above the limit of 876000h",
	} {
		if _, _, err := Parse(spec); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", spec, err)
		}
	}
	slow := Schedule{{Kind: "slow", For: second, Links: mesh(two()), Quality: &nodes.Quality{Jitter: 1 << 62}}}
	if err := slow.Validate(two(), time.Minute); err == nil || !strings.Contains(err.Error(), "above the limit") {
		t.Errorf("a plan with a huge jitter: %v", err)
	}
}

func TestUnusedOptionsAndFieldsAreReported(t *testing.T) {
	for specs, want := range map[string]string{
		"kill:hard=200":             "hard has no effect",
		"slow:delay=100ms:hard=200": "hard has no effect",
		"restart-all:for=3s":        "use kill:all",
		"kill,pause,slow,loss":      "",
		"slow:hard=200":             "",
		"loss:hard=1,disk:hard=50":  "",
	} {
		s, _, _ := drawExact(1, nine(), specs, 10*second)
		got := strings.Join(s.Ignored(nine(), strings.Split(specs, ",")), "; ")
		if !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: %q", specs, got)
		}
	}
	plan := Schedule{{Kind: "kill", For: second, Every: second, Offset: second}}
	if got := plan.Ignored(nine(), nil); !slices.Equal(got, []string{"fault 1: kill does not use every, offset"}) {
		t.Errorf("%q", got)
	}
	if got := drawn(1, names(), 10*time.Minute).Ignored(nine(), nil); got != nil {
		t.Errorf("a drawn schedule has unused fields: %q", got)
	}
}
