package settlement

import (
	"slices"
	"testing"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
	s "faultlab/nodes/designs/settlement"
)

// restartWith returns the options of a run in which all nodes restart with other knobs.
func restartWith(t *testing.T, lasts time.Duration, set ...string) labs.Options {
	top, err := Lab().Topology(0)
	if err != nil {
		t.Fatal(err)
	}
	return labs.Options{
		Seed: 1, Time: lasts, Rate: 30, Actions: []string{"none"},
		Plan:  nemesis.Schedule{{Kind: "kill", Form: "all", For: 100 * time.Millisecond, Nodes: top.IDs(), Set: set}},
		Start: func(spec nodes.Spec) (labs.Cluster, error) { return sim.Start(spec) },
	}
}

func TestKeysExpireAfterRestartWithShorterWindow(t *testing.T) {
	run, err := labs.Do(t.Context(), Lab(), restartWith(t, 10*time.Second, "idempotency-window=4s"))
	if err != nil {
		t.Fatal(err)
	}
	if expired := run.Reached["settlement: an idempotency key expired"]; run.Verdict == history.Fail || expired == 0 {
		t.Errorf("the verdict is %s, and %d keys expired", run.Verdict, expired)
	}
}

func TestGuaranteesGetWeakestKnobsAndShrinkKeepsTheNeededOne(t *testing.T) {
	lab := Lab()
	lab.Workload, lab.Gaps.Untested = nil, nil
	lab.Guarantees = func(top nodes.Topology) []labs.Guarantee {
		check := func(*history.History) history.Result {
			if s.TuningOf(top).KeyWindow < time.Minute {
				return history.Refuted(nil, "the window is short")
			}
			return history.Passed("the window is long")
		}
		return []labs.Guarantee{{ID: "X1", Name: "window", Under: labs.SafetyFaults, Checker: checker.Func(check)}}
	}
	o := restartWith(t, time.Second, "query-delay=2s", "idempotency-window=4s", "scrub-interval=1s")
	run, err := labs.Do(t.Context(), lab, o)
	if err != nil {
		t.Fatal(err)
	}
	least, err := labs.ShrinkTo(t.Context(), lab, run, "X1", o.Start, nil)
	if err != nil || least == nil {
		t.Fatal(run.Verdict, err)
	}
	if want := []string{"idempotency-window=4s"}; len(least.Schedule) != 1 || !slices.Equal(least.Schedule[0].Set, want) {
		t.Errorf("the plan shrank to %v", least.Schedule)
	}
}
