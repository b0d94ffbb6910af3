package labs_test

import (
	"context"
	"reflect"
	"runtime"
	"slices"
	"sync"
	"testing"
	"time"

	"faultlab/labs"
	"faultlab/labs/testdata/register"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

func TestRaceGuidedSetIsTheSameOnOneProcessor(t *testing.T) {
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
		if line.Seed <= 32 || line.Seed%4 != 3 {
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
	if varied != 7 {
		t.Errorf("%d runs varied others", varied)
	}
}

func TestGuidanceMutatesAComposeFileOnlyWithoutTheAdversary(t *testing.T) {
	services := func(t nodes.Topology) nemesis.Ground {
		return nemesis.Ground{Topology: t, Services: &nemesis.Services{Simulated: true}}
	}
	for _, c := range []struct {
		availability float64
		want         []uint64
	}{{0, nil}, {0.01, []uint64{35, 43, 47, 55, 59}}} {
		lab := register.Lab()
		lab.Ground, lab.Faults = services, []string{"kill", "partition", "pause"}
		o := labs.Options{Seed: 1, Time: 3 * time.Second, Rate: 5, Start: simulated}
		o.Availability = c.availability
		set, err := labs.DoSet(t.Context(), lab, o, 61, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		var mutated []uint64
		for _, line := range set.Runs {
			if len(line.Vary) > 0 {
				mutated = append(mutated, line.Seed)
			}
		}
		if !slices.Equal(mutated, c.want) {
			t.Errorf("availability %v: the seeds %v are mutations, want %v", c.availability, mutated, c.want)
		}
	}
}
