package labs_test

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/testdata/register"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

func simulated(s nodes.Spec) (labs.Cluster, error) { return sim.Start(s) }

func TestWhatIsLeftOfAFailureIsTheFaultThatMattered(t *testing.T) {
	lab := register.Lab()
	run, err := labs.Do(t.Context(), lab, labs.Options{
		Seed: 1, Start: simulated, Bug: "ack-before-sync", Nemesis: []string{"power-loss:all", "kill", "slow", "partition"}, Time: time.Minute,
	})
	if err != nil || run.Verdict != history.Fail || len(run.Schedule) < 5 {
		t.Fatalf("%v, under %v: %v", run.Verdict, run.Schedule, err)
	}
	least, err := labs.Shrink(t.Context(), lab, run, simulated, nil)
	if err != nil || least == nil {
		t.Fatal(least, err)
	}
	if s := least.Schedule; least.Verdict != history.Fail || len(s) != 1 || !s[0].Is("power-loss:all") || least.Options.Time > 15*time.Second {
		t.Errorf("%v after %v under %v", least.Verdict, least.Options.Time, s)
	}
	if len(run.Schedule) < 5 || run.Schedule[0].At != 2*time.Second {
		t.Errorf("the run itself became %v", run.Schedule)
	}

	run.Options.Bug = "" // as on a build with the fix
	if least, err := labs.Shrink(t.Context(), lab, run, simulated, nil); least != nil || err != nil {
		t.Errorf("%v, %v, though the mistake is gone", least, err)
	}

	run.Options.Bug = "ack-before-sync"
	ctx, stop := context.WithCancel(t.Context())
	least, err = labs.Shrink(ctx, lab, run, simulated, func(*labs.Run, bool) { stop() })
	if err != nil || least == nil || len(least.Schedule) != len(run.Schedule) {
		t.Errorf("stopped after one run: %v, %v", least, err)
	}
}

func TestShrinkingKeepsWhatItFoundAndEnds(t *testing.T) {
	lab := register.Lab()
	run, err := labs.Do(t.Context(), lab, labs.Options{Seed: 1, Start: simulated, Bug: "ack-before-sync", Nemesis: []string{"power-loss:all", "slow"}, Time: time.Minute})
	if err != nil || run.Verdict != history.Fail {
		t.Fatalf("%v: %v", run.Verdict, err)
	}

	starts, gone := 0, errors.New("the machine has no more room")
	least, err := labs.Shrink(t.Context(), lab, run, func(s nodes.Spec) (labs.Cluster, error) {
		if starts++; starts > 4 {
			return nil, gone
		}
		return sim.Start(s)
	}, nil)
	if !errors.Is(err, gone) || least == nil || least.Verdict != history.Fail {
		t.Errorf("%v, %v", least, err)
	}

	// Every further run passes, and there are more faults to remove than attempts.
	slow := run.Schedule[slices.IndexFunc(run.Schedule, func(f nemesis.Fault) bool { return f.Is("slow") })]
	run = least // which is shorter
	for i := range 100 {
		slow.At, slow.For = time.Duration(i)*30*time.Millisecond, 20*time.Millisecond
		run.Schedule = append(run.Schedule, slow)
	}
	slices.SortStableFunc(run.Schedule, func(a, b nemesis.Fault) int { return cmp.Compare(a.At, b.At) })
	starts = 0
	least, err = labs.Shrink(t.Context(), lab, run, func(s nodes.Spec) (labs.Cluster, error) {
		if starts++; starts > 1 {
			s.Bug = ""
		}
		return sim.Start(s)
	}, nil)
	if err != nil || least == nil || starts != labs.ShrinkRuns {
		t.Errorf("%d runs, %v, %v", starts, least != nil, err)
	}
}
