package grade

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"strings"
	"testing"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// searched lists starve, which WebAssembly does not support.
const searched = `format: 1
name: ids
lab: unique-ids
build: [{program: [node.wasm]}]
seeds: {public: [1]}
nodes: 2
rate: 20
time: 5s
tasks: [{name: calm, nemesis: none, points: {U1: 6}}]
search:
  points: 4
  guarantees: [U1, M1]
  faults: [kill, pause, starve]
  work: {public: 1ms, secret: 1ms}
  variants: [{preset: all}]
`

func searchGrader(t *testing.T, replacements ...string) (*Grader, error) {
	t.Helper()
	g := grader(t, "unique-ids", "kill", "{U1: 1}")
	a, err := Parse("ids.yaml", []byte(strings.NewReplacer(replacements...).Replace(searched)))
	if err != nil {
		return nil, err
	}
	g.Assignment = a
	return g, a.Fits(g.Lab)
}

func TestSearchGivesPointsOnlyToAProgramThatWorks(t *testing.T) {
	g, err := searchGrader(t)
	if err != nil {
		t.Fatal(err)
	}
	for command, want := range map[string]float64{
		"solutions unique-ids": 10, "solutions unique-ids forgets-starts": 6, "wrong refuses": 0,
	} {
		if got := graded(t, g, program(strings.Fields(command)...)); got.Points != want {
			t.Errorf("%s: want %v points:\n%s", command, want, told(t, got))
		}
	}
}

func TestSearchSpendsItsWorkAlikeOnAnyNumberOfProcessors(t *testing.T) {
	on := func(processors int, work string) string {
		defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(processors))
		g, err := searchGrader(t, "public: 1ms, secret: 1ms", "public: "+work)
		if err != nil {
			t.Fatal(err)
		}
		return graded(t, g, program("solutions", "unique-ids")).Tasks[1].Earned[0].Why
	}
	if short, one, four := on(4, "1ms"), on(1, "200ms"), on(4, "200ms"); one != four || one == short {
		t.Errorf("least work: %s; one processor: %s; four: %s", short, one, four)
	}
}

func TestSearchShowsASecretFailureAsASmallPlanWithAnotherSeed(t *testing.T) {
	g, err := searchGrader(t, "kill, pause", "kill")
	if err != nil {
		t.Fatal(err)
	}
	g.Search.Work.Public = 0
	var shown labs.Options
	g.Typed = func(o labs.Options, _ int) string {
		shown = o
		return fmt.Sprint("--seed ", o.Seed)
	}
	p := program("solutions", "unique-ids", "forgets-starts")
	got := graded(t, g, p)
	e := got.Tasks[1].Earned[0]
	prefix := fmt.Sprint(secret(g.Key, g.Student, g.Name, "search 1", 1))[:12]
	if text := told(t, got); e.Example == nil || strings.Contains(text, prefix) {
		t.Fatalf("want an example without the seed %s...:\n%s", prefix, text)
	}
	shown.Plan, err = nemesis.ReadPlan(strings.NewReader(e.Example.Plan))
	if err != nil || len(shown.Plan) != 1 {
		t.Fatalf("want one fault: %v\n%s", err, e.Example.Plan)
	}
	shown.Start = p.Start(t.Context(), shown)
	if run, err := labs.Do(t.Context(), g.Lab, shown); err != nil || run.Verdict != history.Fail {
		t.Errorf("the plan does not show the failure: %v", err)
	}
}

func TestSearchGivesNoPointsForAGuaranteeThatOnlyATaskJudged(t *testing.T) {
	g, err := searchGrader(t)
	if err != nil {
		t.Fatal(err)
	}
	guarantees := g.Lab.Guarantees
	g.Lab.Guarantees = func(topology nodes.Topology) []labs.Guarantee {
		all := guarantees(topology)
		unique := all[0].Checker
		all[0].Checker = checker.Func(func(h *history.History) history.Result {
			if len(h.Windows) > 0 {
				return history.Doubted("no final read")
			}
			return unique.Check(h)
		})
		return all
	}
	got := graded(t, g, program("solutions", "unique-ids"))
	if e := got.Tasks[1].Earned[0]; got.Points != 6 || !strings.Contains(e.Why, "U1 unique could be judged in only") || e.Seen == "" {
		t.Errorf("want only the points of the task:\n%s", told(t, got))
	}
}

func TestSearchGivesNoGradeIfARunCannotStart(t *testing.T) {
	g, err := searchGrader(t, "public: 1ms", "public: 1s")
	if err != nil {
		t.Fatal(err)
	}
	p := program("solutions", "unique-ids")
	start := p.Start
	full := errors.New("out of memory")
	p.Start = func(ctx context.Context, o labs.Options) func(nodes.Spec) (labs.Cluster, error) {
		return func(s nodes.Spec) (labs.Cluster, error) {
			if s.Seed == 2 {
				return nil, full
			}
			return start(ctx, o)(s)
		}
	}
	if _, err := g.Grade(t.Context(), p); !errors.Is(err, full) {
		t.Errorf("got %v, want %v", err, full)
	}
}

func TestVariantThatCannotRunGetsAWarning(t *testing.T) {
	for variant, want := range map[string]int{
		"preset: adversary": 0, "preset: adversary, faults: ['kill:for=2s']": 1, "faults: [starve]": 1,
	} {
		g, err := searchGrader(t, "preset: all", variant)
		if err != nil {
			t.Fatal(err)
		}
		if got := g.Warnings(g.Lab, runtimes); len(got) != want {
			t.Errorf("%s: got %+v, want %d warnings", variant, got, want)
		}
	}
}

func TestInvalidSearchNamesItsField(t *testing.T) {
	for _, c := range []struct{ from, to, want string }{
		{"points: 4", "points: 0", "search: give points"},
		{"M1", "X9", "the search: guarantees: lab unique-ids has no guarantee X9"},
		{"kill,", "all,", "search: faults: list"},
		{"kill,", "kil,", `the search: faults: "kil" is not a fault`},
		{"public: 1ms, ", "", "search: work"},
		{"preset: all", "preset: none", "variant 1: preset"},
		{"preset: all", "share: -1", "variant 1: share"},
		{"name: calm", "name: search", "rename the task"},
		{"search:", "clean: {points: 1, guarantees: [U1]}\nsearch:", "replaces clean"},
	} {
		if _, err := searchGrader(t, c.from, c.to); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", c.to, err, c.want)
		}
	}
}
