package multimaster_test

import (
	"slices"
	"testing"

	"faultlab/checker/history"
	"faultlab/labs"
	mm "faultlab/nodes/multimaster"
)

func TestTheDefaultPartitionRunJudgesARegionCutFromTheHistoryAlone(t *testing.T) {
	run := trial.Do(t, labs.Options{Seed: 1, Nemesis: []string{"partition"}})
	cut := run.History.Windows[0]
	// thirdParty returns the history without events and with other reasons. change is applied to the operations in the cut.
	thirdParty := func(change func(op *history.Op)) *history.History {
		h := *run.History
		h.Events, h.Ops = nil, slices.Clone(h.Ops)
		for i := range h.Ops {
			op := &h.Ops[i]
			if _, aborted := op.Out.(mm.TxnAborted); aborted {
				op.Out = mm.TxnAborted{Reason: "no"}
			}
			if cut.Start < op.Call && op.Return < cut.End {
				change(op)
			}
		}
		return &h
	}
	unchanged := thirdParty(func(*history.Op) {})
	down := thirdParty(func(op *history.Op) { op.Outcome, op.Out = history.Unknown, nil })
	split := thirdParty(func(op *history.Op) { op.Outcome, op.Out = history.OK, mm.TxnOK{} })
	for id, broken := range map[string]*history.History{"A2": down, "A3": down, "A4": split, "A5": down, "A6": down, "R1": nil} {
		j := run.Judged[slices.IndexFunc(run.Judged, func(j labs.Judged) bool { return j.ID == id })]
		if r := j.Checker.Check(unchanged); j.Verdict != history.Pass || r.Verdict != history.Pass {
			t.Errorf("%s is %v (%s), and %v for third-party nodes (%s)", id, j.Verdict, j.Reason, r.Verdict, r.Reason)
		}
		if broken == nil {
			continue
		}
		if r := j.Checker.Check(broken); r.Verdict != history.Fail {
			t.Errorf("%s is %v for nodes that violate it: %s", id, r.Verdict, r.Reason)
		}
		reordered := *broken
		reordered.Windows = append(slices.Clone(broken.Windows),
			history.Window{Kind: "reorder", Form: "all", Start: cut.Start, End: cut.End, Took: true})
		if r := j.Checker.Check(&reordered); (r.Verdict == history.Fail) == (id == "A5") {
			t.Errorf("%s is %v while messages are reordered, which excuses only A5: %s", id, r.Verdict, r.Reason)
		}
	}
}
