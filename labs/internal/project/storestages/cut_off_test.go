package storestages

import (
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/project"
)

func TestStaleRepliesOfACutOffNodeAreViolations(t *testing.T) {
	for i, stale := range []any{TxnOK{Results: []Result{{}}}, TxnAborted{}} {
		w := newWorkload(project.Groups("east"), mix{})
		h := &history.History{}
		add := func(in, out any) *history.Op {
			at, outcome := time.Duration(len(h.Ops)+1)*time.Second, history.OK
			if rejected(in, out) {
				outcome = history.Failed
			}
			h.Ops = append(h.Ops, history.Op{
				Index: len(h.Ops), Client: in.(Txn).Session, Node: "n1", In: in, Out: out, Outcome: outcome,
				Call: at, Return: at + time.Millisecond, Phase: history.Safety,
			})
			return &h.Ops[len(h.Ops)-1]
		}
		write := add(w.NewWrite(&labs.Client{Zone: "n1"}), TxnOK{Results: []Result{{}}})
		step := write.In.(Txn).Ops[0]
		if !slices.Contains(w.keys, step.Key) {
			t.Errorf("the final checks lack %s", step.Key)
		}
		add(w.ReadsAfter(write)[i], stale)
		add(w.ReadsAfter(write)[0], TxnOK{Results: []Result{{List: []int64{step.Value}}}})
		if !slices.ContainsFunc(safety(), func(g labs.Guarantee) bool { return g.Checker.Check(h).Verdict == history.Fail }) {
			t.Errorf("no guarantee rejects %+v as the reply to %+v", stale, h.Ops[1].In)
		}
	}
}
