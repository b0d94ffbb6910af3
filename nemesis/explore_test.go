package nemesis

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
)

// simulated returns three simulated services that form a quorum, and the default faults of such a system.
func simulated() (Ground, []string) {
	g := services("a b c")
	g.Services.Simulated, g.Groups, g.Roles = true, append(g.Groups, members("a b c")), []string{Leader}
	return g, strings.Fields("kill:leader partition power-loss kill pause slow starve kill:graceful=true disk:slow")
}

// checkValid fails the test if s is invalid, or outlasts the fault phase.
func checkValid(t *testing.T, g Ground, s Schedule) {
	t.Helper()
	if err := s.Validate(g, time.Minute); err != nil {
		t.Fatal(err)
	}
	for _, f := range s {
		if f.end() > time.Minute {
			t.Fatalf("%v outlasts the phase", f)
		}
	}
}

func TestSimulatedServicesGetADenseSchedule(t *testing.T) {
	g, specs := simulated()
	const seeds = 20
	faults, long := 0, 0
	for seed := range uint64(seeds) {
		s, skipped := Draw(rand.New(rand.NewPCG(seed, 0)), g, specs, time.Minute, newComposed())
		if checkValid(t, g, s); len(skipped) > 0 {
			t.Fatal(skipped)
		}
		faults += len(only(s, func(f Fault) bool { return !f.mild() }))
		long += len(only(s, func(f Fault) bool { return !f.mild() && f.For > 10*time.Second }))
	}
	if faults < 12*seeds || long < seeds/4 {
		t.Errorf("%d runs have %d outages, of which %d outlast a slow failure detector", seeds, faults, long)
	}
}

func TestExplorationAndItsVariationsAreValid(t *testing.T) {
	g, specs := simulated()
	kinds := map[string]bool{}
	for seed := range uint64(20) {
		draw := func() Schedule {
			s, _ := Explore(rand.New(rand.NewPCG(seed, 0)), g, specs, time.Minute, newComposed())
			return s
		}
		s := draw()
		if checkValid(t, g, s); !reflect.DeepEqual(s, draw()) {
			t.Fatal("one seed gave two schedules")
		}
		for _, f := range only(s, func(f Fault) bool { return f.Step.Explores() }) {
			kinds[f.Kind] = true
		}
		checkValid(t, g, Vary(rand.New(rand.NewPCG(seed, 1)), g, specs, time.Minute, newComposed(), s))
	}
	if len(kinds) != 5 {
		t.Errorf("faults at rare steps: %v; want kill, power-loss, pause, partition and starve", kinds)
	}
}

func TestExplorationHitsOnlyTheTargetsOfItsSpecs(t *testing.T) {
	g, _ := simulated()
	s, _ := Explore(rand.New(rand.NewPCG(1, 0)), g, []string{"pause:b:for=1s"}, time.Minute, newComposed())
	other := func(f Fault) bool { return f.Kind != "pause" || join(f.Nodes) != "b" || f.For != time.Second }
	if len(s) == 0 || slices.ContainsFunc(s, other) {
		t.Errorf("got %v", s)
	}
	if s, _ := Explore(rand.New(rand.NewPCG(1, 0)), g, []string{"slow"}, time.Minute, newComposed()); s != nil {
		t.Errorf("slow cannot strike at a step, but the schedule is %v", s)
	}
}

func TestFaultIsInjectedAtNthRareStepAndNamesIt(t *testing.T) {
	for step, want := range map[Step]string{
		{Name: RareStep, Nth: 2}: "log=elected at c",
		{Name: RareFile, Nth: 2}: "call=unlink:*.wal at a",
	} {
		g, _ := simulated()
		c := newComposed()
		for i, taken := range []Taken{
			{"log=request", "a", "a", true}, // before the common steps are known
			{"log=request", "a", "a", false},
			{"call=rename:*.snap", "b", "b", true},
			{"call=rename:*.snap", "c", "c", true}, // a plan that names it would strike at b
			{"log=elected", "c", "c", true},
			{"call=unlink:*.wal", "a", "a", true},
		} {
			c.target().After(time.Millisecond+time.Duration(i)*time.Second, func() { c.take(taken) })
		}
		w := c.play(t, g, Schedule{{Kind: "kill", For: time.Second, Step: &step}})[0]
		if w.Taken.String() != want || join(w.Strike.Nodes) != string(w.Taken.From) {
			t.Errorf("%s struck %v at %s; want %s", &step, w.Strike.Nodes, w.Taken, want)
		}
		if e, err := g.event(step.Called(w.Taken.Name).Name); err != nil || e.String() != w.Taken.Name {
			t.Errorf("a plan cannot wait for %s: %v, %v", w.Taken.Name, e, err)
		}
	}
}
