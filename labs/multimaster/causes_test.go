package multimaster

import (
	"testing"

	"faultlab/checker/history"
	mm "faultlab/nodes/multimaster"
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
		answered, observed := answeredIn(&history.History{})(op), cellView(op)[0].Outcome == history.OK
		if answered != c.answered || observed != c.observed {
			t.Errorf("%+v: answered %t, observed %t", c.abort, answered, observed)
		}
	}
}
