package labs_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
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
