package labs_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/recommender"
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
			o.Tick = func(time.Duration, time.Duration, int) { stuck("simulation") }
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
	o.Tick = func(now, end time.Duration, _ int) {
		if now > end-time.Second {
			interrupt()
		}
	}
	run, err := labs.Do(ctx, recommender.Lab(), o) // its recovery includes reports that only the final reads request
	if err != nil || !run.Stopped || run.Verdict != history.Undetermined {
		t.Fatalf("got %v with the violations %v", err, run.Violations())
	}
}
