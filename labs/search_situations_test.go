package labs_test

import (
	"context"
	"errors"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/designs"
	"faultlab/labs/testdata/register"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

func TestRaceSetIsTheSameOnOneProcessor(t *testing.T) {
	lab := register.Lab()
	lab.System.Probes = []string{"lowered", "raised"}
	o := labs.Options{Seed: 1, Time: 3 * time.Second, Start: func(s nodes.Spec) (labs.Cluster, error) { return sim.Start(s) }}
	schedules := func(processors int) (*labs.Set, map[uint64]nemesis.Schedule) {
		defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(processors))
		var mu sync.Mutex
		all := map[uint64]nemesis.Schedule{}
		set, err := labs.DoSet(context.Background(), lab, o, 60, func(run *labs.Run) (string, error) {
			mu.Lock()
			defer mu.Unlock()
			all[run.Options.Seed] = run.Schedule
			return "", nil
		}, nil)
		if err != nil {
			t.Fatal(err)
		}
		return set, all
	}
	set, faults := schedules(2)
	if again, same := schedules(1); !reflect.DeepEqual(set, again) || !reflect.DeepEqual(faults, same) {
		t.Errorf("on one processor the set is another: %+v, %+v", set, again)
	}
	if !slices.Equal(set.Unreached, []string{"lowered"}) {
		t.Errorf("never reached: %q", set.Unreached)
	}
	varied := 0
	for _, line := range set.Runs {
		if len(line.Vary) == 0 {
			continue
		}
		varied++
		if line.Seed <= 20 {
			t.Errorf("seed %d varies %v", line.Seed, line.Vary)
		}
		alone := o
		alone.Seed, alone.Vary = line.Seed, line.Vary
		run, err := labs.Do(context.Background(), lab, alone)
		if err != nil {
			t.Fatal(err)
		}
		if !reflect.DeepEqual(run.Schedule, faults[line.Seed]) {
			t.Errorf("seed %d with --vary %v has the faults %v, and in the set %v", line.Seed, line.Vary, run.Schedule, faults[line.Seed])
		}
	}
	if varied == 0 {
		t.Error("the work of the rows changed no choice")
	}
}

func composeLike() labs.Lab {
	lab := register.Lab()
	lab.Faults = []string{"kill", "partition", "pause"}
	lab.Ground = func(t nodes.Topology) nemesis.Ground {
		return nemesis.Ground{Topology: t, Services: &nemesis.Services{Simulated: true}}
	}
	return lab
}

func TestRequiredAvailabilityRulesOutTheAdversary(t *testing.T) {
	for availability, want := range map[float64]bool{0: true, 0.01: false} {
		o := labs.Options{Start: simulated, Time: 10 * time.Second, Long: true,
			Availability: availability}
		harsh := false
		for o.Seed = range uint64(20) {
			s, _, err := labs.Plan(composeLike(), o)
			if err != nil {
				t.Fatal(err)
			}
			harsh = harsh || s.Cued() || s.Thinned()
		}
		if harsh != want {
			t.Errorf("availability %v: some schedule has cues or a long outage: %t", availability, harsh)
		}
	}
}

func TestPartsTryTheSituationsOfTheWholeSet(t *testing.T) {
	sum := func(seed uint64, count int) *labs.Sum {
		o := labs.Options{Seed: seed, Time: 5 * time.Second, Rate: 10, Start: simulated}
		set, err := labs.DoSet(t.Context(), composeLike(), o, count, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		return set.Sum
	}
	whole, parts := sum(1, 8).Activity, sum(1, 4)
	if err := parts.Add(sum(5, 4)); err != nil {
		t.Fatal(err)
	}
	tried := slices.DeleteFunc(slices.Clone(whole.Situations), func(c labs.SituationCount) bool { return c.Runs == 0 })
	if len(tried) != 8 || !slices.Equal(whole.Situations, parts.Activity.Situations) || !parts.Activity.TimeBound {
		t.Errorf("the whole set has %+v, and its parts %+v", whole, parts.Activity)
	}
}

func TestVaryWithAnUnknownRowIsInvalid(t *testing.T) {
	_, _, err := labs.Plan(composeLike(), labs.Options{Start: simulated, Vary: []uint64{0, 1, 1 << 63, 0}})
	if !errors.As(err, new(*labs.Invalid)) {
		t.Errorf("got %v", err)
	}
}

// generated returns the faults of the first seeds of "all", and whether some schedule has cues.
func generated(t *testing.T, lab labs.Lab) (all nemesis.Schedule, cued bool) {
	t.Helper()
	for seed := range uint64(30) {
		s, _, err := labs.Plan(lab, labs.Options{Seed: seed + 1, Long: true, Start: simulated})
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, s...)
		cued = cued || s.Cued()
	}
	return all, cued
}

func TestDesignGetsTheAdversaryAndMustAcceptLongOutages(t *testing.T) {
	plain, scaled, writing := register.Lab(), register.Lab(), register.Lab()
	scaled.Scale.Outage = 5 * time.Minute
	writing.Writes = func(*history.Op) bool { return true }
	for name, lab := range map[string]labs.Lab{"plain": plain, "scaled": scaled, "writing": writing} {
		if faults, cued := generated(t, lab); !cued || faults.Thinned() != (name != "plain") {
			t.Errorf("%s: cues %t, long outages %t", name, cued, faults.Thinned())
		}
	}
}

func TestSlowImpliesClogOnlyIfAGuaranteeApplies(t *testing.T) {
	for _, under := range []string{"slow", "clog"} {
		lab := register.Lab()
		lab.Faults = []string{"slow", "partition"}
		lab.Guarantees = func(nodes.Topology) []labs.Guarantee { return []labs.Guarantee{{ID: "X1", Under: []string{under}}} }
		faults, _ := generated(t, lab)
		if got := slices.ContainsFunc(faults, func(f nemesis.Fault) bool { return f.Is("clog") }); got != (under == "clog") {
			t.Errorf("a guarantee under %s: some schedule has a clog: %t", under, got)
		}
	}
}

func TestSetNamesTheFieldsThatADesignLacks(t *testing.T) {
	activity := func(lab labs.Lab, knobs string) *labs.Activity {
		o := labs.Options{Seed: 1, Time: time.Second, Calm: time.Second, Rate: 10, Knobs: knobs, Start: simulated}
		set, err := labs.DoSet(t.Context(), lab, o, 1, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		return set.Sum.Activity
	}
	lab := register.Lab()
	lab.Resolve = nil
	lab.System.Knobs = designs.Labs()[0].System.Knobs
	a := activity(lab, labs.KnobsAuto)
	for _, field := range []string{"Writes", "Scale", "ClientForms", "Resolve", "Operations", "RandomKnobs"} {
		if !strings.Contains(strings.Join(a.LeftOut, ", "), "Lab."+field) || a.TimeBound {
			t.Errorf("without %s: %+v", field, a)
		}
	}
	if random := activity(lab, labs.KnobsRandom); len(random.LeftOut) != len(a.LeftOut)-1 {
		t.Errorf("with random knobs: %q", random.LeftOut)
	}
	for _, lab := range designs.Labs() {
		if a := activity(lab, labs.KnobsAuto); a.LeftOut != nil {
			t.Errorf("%s: %q", lab.Name, a.LeftOut)
		}
	}
}
