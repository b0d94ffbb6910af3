package checker_test

import (
	"strings"
	"testing"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/nodes/wire"
)

func TestLivenessReasonsQuoteErrorsOfTheirPeriod(t *testing.T) {
	const healed, end = 10 * time.Second, 40 * time.Second
	outage := func(errors bool) *history.History {
		ops := steady(end, func(time.Duration, string) history.Outcome { return history.Failed })
		for i := range ops {
			ops[i].Node = "n1"
			switch {
			case !errors:
			case ops[i].Call < healed:
				ops[i].Out = wire.Error{Text: "cut off"}
			default:
				ops[i].Out = wire.Error{Text: "stuck"}
			}
		}
		return &history.History{Ops: ops, Windows: []history.Window{window("partition", 0, healed)}, Healed: healed, End: end}
	}
	all := func(*history.Op, checker.Faults) bool { return true }
	for want, c := range map[string]checker.Checker{
		`n1: "cut off" (901 times)`: checker.Availability{When: cutOnly, Of: all},
		`n1: "stuck" (501 times)`:   checker.Recovery{},
	} {
		if r := c.Check(outage(true)); r.Verdict != history.Fail || !strings.HasSuffix(r.Reason, "errors on "+want) {
			t.Errorf("%s: %s; want a failure with %s", r.Verdict, r.Reason, want)
		}
		if r := c.Check(outage(false)); r.Verdict != history.Fail || strings.Contains(r.Reason, "errors") {
			t.Errorf("without error replies: %s: %s", r.Verdict, r.Reason)
		}
	}
}
