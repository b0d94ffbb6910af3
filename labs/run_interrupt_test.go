package labs_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/designs/recommender"
	"faultlab/nodes"
)

func TestRaceInterruptEndsStuckRun(t *testing.T) {
	for _, stage := range []string{"start-up", "simulation", "judging"} {
		synctest.Test(t, func(t *testing.T) {
			ctx, interrupt := context.WithCancel(context.Background())
			defer interrupt()
			release := make(chan struct{})
			defer close(release)
			stuck := func(in string) {
				if in == stage && ctx.Err() == nil {
					interrupt()
					<-release
				}
			}
			lab, o := bounded(), options("none")
			lab.Guarantees = func(nodes.Topology) []labs.Guarantee {
				return []labs.Guarantee{{ID: "X1", Checker: checker.Func(func(*history.History) history.Result {
					stuck("judging")
					return history.Passed("it held")
				})}}
			}
			o.Start = func(spec nodes.Spec) (labs.Cluster, error) {
				stuck("start-up")
				return start(spec)
			}
			o.Hooks.Tick = func(time.Duration, time.Duration, int) { stuck("simulation") }
			run, err := labs.Do(ctx, lab, o)
			if err != nil || run.Verdict != history.Undetermined || run.Judged[0].Verdict != history.Undetermined {
				t.Fatalf("%s: %+v, %v", stage, run, err)
			}
			// The folder is whole, and a complete history can be judged later.
			want := map[bool]history.Verdict{true: history.Pass, false: history.Undetermined}[stage == "judging"]
			if got := reloaded(t, run, lab).Verdict; got != want {
				t.Errorf("the saved run is %s, not %s", got, want)
			}
		})
	}
}

func TestInterruptDuringRecoveryIsNoViolation(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	o := options("none")
	o.Time, o.Rate = time.Second, 60
	o.Hooks.Tick = func(now, end time.Duration, _ int) {
		if now > end-time.Second {
			interrupt()
		}
	}
	run, err := labs.Do(ctx, recommender.Lab(), o) // its recovery includes reports that only the final reads request
	if err != nil || !run.Stopped || run.Verdict != history.Undetermined {
		t.Fatalf("got %v with the violations %v", err, run.Violations())
	}
}

func TestSetDoesNotCountInterruptedRunAsDone(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	lab, o := bounded(), options("none")
	lab.Guarantees = func(nodes.Topology) []labs.Guarantee { // an undecided guarantee replaces the reason of the whole run
		return []labs.Guarantee{{ID: "X1", Checker: checker.Func(func(*history.History) history.Result {
			return history.Result{Verdict: history.Undetermined, Reason: "no final read"}
		})}}
	}
	o.Hooks.Tick = func(time.Duration, time.Duration, int) { interrupt() }
	set, err := labs.DoSet(ctx, lab, o, 1, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	if want := "0 of 1 runs were done (1 interrupted)"; set.Verdict != history.Undetermined || !strings.Contains(set.Reason, want) {
		t.Errorf("the set is %s (%s), want unknown (%s)", set.Verdict, set.Reason, want)
	}
}

func TestReplayOfInterruptedLongRunEndsSoonAfterTheInterrupt(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	lab, o := counting(500), options("slow", "pause")
	o.Time = time.Hour
	o.Hooks.Tick = func(now, _ time.Duration, _ int) {
		if now > 40*time.Second {
			interrupt()
		}
	}
	run, err := labs.Do(ctx, lab, o)
	if err != nil || !run.Stopped || !run.Broke("U1") {
		t.Fatalf("got %+v, %v", run, err)
	}
	early := func(run *labs.Run) (n int) {
		for _, w := range run.History.Windows {
			if w.Start < 40*time.Second {
				n++
			}
		}
		return n
	}
	for _, o := range []labs.Options{run.Again(), run.Anew()} {
		o.Start = start
		again := doLab(t, lab, o)
		if !again.Has("U1") || again.History.End > 3*time.Minute || early(again) != early(run) || early(run) == 0 {
			t.Errorf("the replay is %s after %s and %d faults", again.Verdict, again.History.End, early(again))
		}
	}
}
