package labs_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
)

func TestInterruptIsTheOnlyReasonOfAnUndecidedRun(t *testing.T) {
	for _, c := range []struct {
		result history.Result
		want   string
	}{
		{history.Doubted("the consumers were slow"), "interrupted"},
		{history.Refuted(nil, "a record was lost"), "a record was lost"},
	} {
		ctx, interrupt := context.WithCancel(t.Context())
		defer interrupt()
		lab, o := bounded(), options("none")
		lab.Guarantees = func(nodes.Topology) []labs.Guarantee {
			check := func(*history.History) history.Result { return c.result }
			return []labs.Guarantee{{ID: "X1", Class: labs.ClassSafety, Checker: checker.Func(check)}}
		}
		o.Hooks.Tick = func(time.Duration, time.Duration, int) { interrupt() }
		set, err := labs.DoSet(ctx, lab, o, 1, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		groups, _ := set.Groups()
		if set.Verdict != c.result.Verdict || len(groups) != 1 || !strings.Contains(groups[0].Reason, c.want) {
			t.Errorf("the set is %s with the groups %+v, want the reason %q", set.Verdict, groups, c.want)
		}
	}
}
