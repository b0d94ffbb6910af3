package multimaster

import (
	"testing"
	"time"

	"faultlab/checker/history"
	mm "faultlab/nodes/designs/multimaster"
)

func TestAnAbortIsJudgedByItsCauseAndOtherwiseByItsReason(t *testing.T) {
	cas := mm.Txn{Ops: []mm.Op{{F: mm.CAS, Key: "A1/r1", Old: 1, Value: 2}}}
	for _, c := range []struct {
		abort              mm.TxnAborted
		answered, observed bool // it counts as service; it shows that the key held another value
	}{
		{mm.TxnAborted{Reason: "no", Cause: mm.CauseCAS, Key: "A1/r1"}, true, true},
		{mm.TxnAborted{Reason: "cas: A1/r1 is locked", Cause: mm.CauseConflict}, false, false},
		{mm.TxnAborted{Reason: "cas: A1/r1 holds another value"}, true, true},
		{mm.TxnAborted{Reason: "no"}, true, false},
	} {
		op := &history.Op{In: cas, Out: c.abort, Outcome: history.Failed}
		answered, observed := newJudge(tuned(t, nil)).answered(&history.History{Ops: []history.Op{*op}})(op), cellView(op)[0].Outcome == history.OK
		if answered != c.answered || observed != c.observed {
			t.Errorf("%+v: answered %t, observed %t", c.abort, answered, observed)
		}
	}
}

func TestAnAbortIsAnAnswerOnlyIfItsConditionMayHaveFailed(t *testing.T) {
	write := func(at time.Duration, value int64, out any) history.Op {
		return did(at, 1, program("c2", 1, mm.Op{F: mm.Write, Key: "A1/r1", Value: value}), out)
	}
	ok := seen(mm.Result{})
	for name, c := range map[string]struct {
		before []history.Op
		answer bool
	}{
		"the expected value":         {[]history.Op{write(0, 1, ok), write(second, 5, ok)}, false},
		"another value":              {[]history.Op{write(0, 5, ok), write(second, 1, ok)}, true},
		"a write that may land late": {[]history.Op{write(0, 1, nil), write(second, 5, ok)}, true},
	} {
		for _, step := range []mm.Op{{F: mm.CAS, Key: "A1/r1", Old: 5}, {F: mm.Transfer, Key: "A1/r1", To: "A2/r1", Value: 5}} {
			if step.F == mm.Transfer && c.before[0].Out == nil {
				continue // all writes to an account have the same value
			}
			abort := did(2*second, 1, program("c1", 1, step), mm.TxnAborted{})
			abort.Index = len(c.before)
			h := &history.History{Ops: append(c.before, abort)}
			if got := newJudge(tuned(t, nil)).answered(h)(&abort); got != c.answer {
				t.Errorf("an aborted %s after %s: answered is %t", step.F, name, got)
			}
		}
	}
}

func TestSessionAbortNeedsAnotherTransactionOfTheSession(t *testing.T) {
	write := func(at time.Duration, session string, number uint64, value int64) history.Op {
		ops := []mm.Op{{F: mm.Write, Key: "A1/r1", Value: value}}
		return did(at, 1, mm.Txn{Session: session, Number: number, Ops: ops}, nil)
	}
	for name, c := range map[string]struct {
		before        history.Op
		stale, reused bool
	}{
		"a lower number":            {before: write(second, "c1", 4, 2)},
		"a higher number":           {before: write(second, "c1", 6, 2), stale: true},
		"a retry":                   {before: write(second, "c1", 5, 1)},
		"the number with new steps": {before: write(second, "c1", 5, 2), reused: true},
		"another session":           {before: write(second, "c2", 6, 2)},
	} {
		h := &history.History{Ops: []history.Op{c.before, write(2*second, "c1", 5, 1), write(3*second, "c1", 7, 3)}}
		causes := newJudge(tuned(t, nil)).causesIn(h)
		stale := causes.missingCause(&h.Ops[1], mm.TxnAborted{Cause: mm.CauseStaleSession}) == ""
		reused := causes.missingCause(&h.Ops[1], mm.TxnAborted{Cause: mm.CauseReused}) == ""
		if stale != c.stale || reused != c.reused {
			t.Errorf("after %s: a stale session is valid: %t; a reused number is valid: %t", name, stale, reused)
		}
	}
}
