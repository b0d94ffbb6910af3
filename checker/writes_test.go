package checker_test

import (
	"testing"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
)

// regionBWrites treats the operations of region B as writes, and those of region A as reads.
func regionBWrites(op *history.Op) []string {
	if op.Region == "B" {
		return []string{"puts"}
	}
	return nil
}

func definite(op *history.Op) bool { return op.Outcome != history.Unknown }

// writesEnd gives the writes that are called in a range of time an outcome; all other operations succeed.
func writesEnd(outcome history.Outcome, from, to time.Duration) func(time.Duration, string) history.Outcome {
	return func(at time.Duration, region string) history.Outcome {
		if region == "B" && from <= at && at < to {
			return outcome
		}
		return history.OK
	}
}

func TestRecoveryNeedsAnAcknowledgedWrite(t *testing.T) {
	const s = time.Second
	h := func(end time.Duration, outcome func(time.Duration, string) history.Outcome) *history.History {
		return &history.History{Ops: steady(end, outcome), Healed: 10 * s, End: end}
	}
	c := checker.Recovery{Served: definite, Writes: regionBWrites, Pairs: func(*history.Op) []string { return []string{"all"} }}
	run(t, c, []verdictCase{
		{"writes return in time", h(30*s, writesEnd(history.Failed, 0, 19*s)), history.Pass, "", nil},
		{"writes return late", h(30*s, writesEnd(history.Failed, 0, 21*s)), history.Fail, "puts: the first write was acknowledged 11.015 s after", nil},
		{"writes never return", h(30*s, writesEnd(history.Failed, 0, 30*s)), history.Fail, "puts: none of 1000 writes", nil},
		{"the run ends first", h(15*s, writesEnd(history.Failed, 0, 30*s)), history.Undetermined, "the run ended", nil},
	})
	slow := h(30*s, writesEnd(history.Unknown, 0, 15*s))
	expect(t, c.Check(slow), history.Fail, "were served")
	c.Retried = true
	expect(t, c.Check(slow), history.Pass, "")
	c.Writes = func(*history.Op) []string { return nil }
	expect(t, c.Check(h(30*s, fine)), history.Undetermined, "no write was acknowledged")
}

func TestAvailabilityNeedsAnAcknowledgedWrite(t *testing.T) {
	const s = time.Second
	a := checker.Availability{When: cutOnly, Of: func(*history.Op, checker.Faults) bool { return true }, Served: definite, Writes: regionBWrites}
	h := func(until time.Duration) *history.History {
		cut := []history.Window{window("partition", 5*s, 15*s)}
		return &history.History{Ops: steady(20*s, writesEnd(history.Failed, 5*s, until)), Windows: cut, End: 20 * s}
	}
	expect(t, a.Check(h(6*s)), history.Pass, "")
	expect(t, a.Check(h(15*s)), history.Fail, "puts: none of")
}
