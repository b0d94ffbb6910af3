package nemesis

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"
)

func scenariosOf(g Ground, seed uint64, specs ...string) Schedule {
	s, _ := Scenarios(rand.New(rand.NewPCG(seed, 0)), g, specs, time.Minute, newComposed())
	return s
}

func TestScenariosAndTheirVariationsAreValid(t *testing.T) {
	g, specs := simulated()
	for seed := range uint64(40) {
		s := scenariosOf(g, seed, specs...)
		if len(s) == 0 || !reflect.DeepEqual(s, scenariosOf(g, seed, specs...)) {
			t.Fatalf("seed %d gave no schedule, or two different ones", seed)
		}
		for _, s := range []Schedule{s, Vary(rand.New(rand.NewPCG(seed, 1)), g, specs, time.Minute, newComposed(), s)} {
			checkValid(t, g, s)
		}
	}
}

func TestScenariosHaveCombinationsThatIndependentFaultsLack(t *testing.T) {
	g, specs := simulated()
	g.Groups = nil
	crash := func(f Fault) bool { return slices.Contains(crashes, f.Kind) && len(f.Nodes) > 0 }
	after := func(a, b Fault, within time.Duration) bool { return a.end() <= b.At && b.At <= a.end()+within }
	for name, matches := range map[string]func(a, b Fault) bool{
		"a stalled disk at the leader": func(a, _ Fault) bool {
			return a.Kind == disk.Name && a.Role == Leader && a.Damage.Delay > 3*time.Second
		},
		"a power loss during the recovery from a kill": func(a, b Fault) bool {
			return a.Kind == kill.Name && b.Kind == powerLoss.Name && crash(a) && slices.Equal(a.Nodes, b.Nodes) &&
				after(a, b, 100*time.Millisecond)
		},
		"a crash of one service while another is down": func(a, b Fault) bool {
			return crash(a) && crash(b) && a.At < b.At && b.At < a.end() && !slices.Equal(a.Nodes, b.Nodes)
		},
		"a cut that moves to another service": func(a, b Fault) bool {
			return a.cuts() && b.cuts() && after(a, b, 0) && !slices.Equal(a.Nodes, b.Nodes)
		},
		"a leader that fails while a service is out": func(a, b Fault) bool {
			return a.For > 4*time.Second && !a.mild() && b.Role == Leader && b.Step == nil && a.At < b.At && b.At < a.end()
		},
	} {
		count := func(draw func(seed uint64) Schedule) (runs int) {
			for seed := range uint64(30) {
				s := draw(seed)
				if slices.ContainsFunc(s, func(a Fault) bool { return slices.ContainsFunc(s, func(b Fault) bool { return matches(a, b) }) }) {
					runs++
				}
			}
			return runs
		}
		with := count(func(seed uint64) Schedule { return scenariosOf(g, seed, specs...) })
		without := count(func(seed uint64) Schedule {
			s, _ := Draw(rand.New(rand.NewPCG(seed, 0)), g, specs, time.Minute, newComposed())
			return s
		})
		if with < 2 || without > 0 {
			t.Errorf("%s: in %d runs with scenarios, and in %d without", name, with, without)
		}
	}
}

func TestScenariosUseOnlyTheListedFaultsAndKeepTheirOptions(t *testing.T) {
	g, _ := simulated()
	for seed := range uint64(10) {
		for _, f := range scenariosOf(g, seed, "kill:graceful=true", "pause:b", "partition:for=1s") {
			listed := f.Kind == kill.Name && f.Graceful || f.Kind == pause.Name && join(f.Nodes) == "b" ||
				f.Kind == partition.Name && f.For == time.Second
			if !listed {
				t.Errorf("seed %d has %v", seed, f)
			}
		}
	}
	if s := scenariosOf(g, 1, "slow", "kill:leader", "disk:slow:delay=5ms", "power-loss:for=2s"); s != nil {
		t.Errorf("no spec leaves its target and duration open, but the schedule is %v", s)
	}
}

func TestSomeScenariosHaveNoCrashAndSomeRetryACallAtAServiceThatIsOut(t *testing.T) {
	g, specs := simulated()
	g.Groups, g.Services.Functions = nil, []string{"transfer"}
	g.Services.Faults = map[string][]Action{"transfer": {{Call: "transfer", On: []string{Follower}}}}
	crashless, retried := 0, 0
	for seed := range uint64(40) {
		s := scenariosOf(g, seed, append(specs, "transfer")...)
		if !slices.ContainsFunc(s, func(f Fault) bool { return slices.Contains(crashes, f.Kind) }) {
			crashless++
		}
		if slices.ContainsFunc(s, func(out Fault) bool {
			during := func(f Fault) bool {
				return f.Kind == Custom && len(f.Nodes) > 0 && slices.Equal(f.Nodes, out.Nodes) && out.At < f.At && f.At < out.end()
			}
			return out.Kind != Custom && len(only(s, during)) >= 2
		}) {
			retried++
		}
	}
	if crashless < 5 || crashless > 25 || retried < 3 {
		t.Errorf("of 40 runs, %d have no crash and %d retry a call", crashless, retried)
	}
}

func TestScenariosFitAnyClusterAndPhase(t *testing.T) {
	for _, names := range []string{"a", "a b", "a b c d", "a b c d e"} {
		for _, over := range []time.Duration{0, time.Millisecond, time.Second, 10 * time.Second} {
			g := services(names)
			g.Services.Simulated = true
			specs := []string{"partition", "kill", "power-loss", "pause", "clog", "disk:slow"}
			for seed := range uint64(10) {
				s, _ := Scenarios(rand.New(rand.NewPCG(seed, 0)), g, specs, over, newComposed())
				if err := s.Validate(g, over); err != nil || over == 10*time.Second && len(s) == 0 {
					t.Errorf("%s for %s, seed %d: %v, %v", names, over, seed, s, err)
				}
			}
		}
	}
}
