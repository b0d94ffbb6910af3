package multimaster

import (
	"slices"

	"faultlab/checker/history"
	"faultlab/internal/anomaly"
	"faultlab/internal/plural"
	"faultlab/labs/internal/exempt"
	"faultlab/labs/internal/judging"
	mm "faultlab/nodes/designs/multimaster"
)

// fits judges the part of O25 that is about transactions.
func fits(h *history.History) history.Result {
	replies := 0
	for i := range h.Ops {
		op := &h.Ops[i]
		out, is := op.Out.(mm.TxnOK)
		if !is {
			continue
		}
		replies++
		ops := steps(op)
		if len(out.Results) != len(ops) {
			return history.Refuted([]int{i}, "%s has %s, but node %s replied with %s",
				describe(op), plural.Count(len(ops), "step"), op.Node, plural.Count(len(out.Results), "result"))
		}
		for k, s := range ops {
			if s.F == mm.Transfer && s.Value < 0 {
				return history.Refuted([]int{i}, "%s transfers a negative amount, but node %s acknowledged it",
					describe(op), op.Node).As(anomaly.InvalidAccepted)
			}
			r := &out.Results[k]
			lists := slices.ContainsFunc(r.Rows, func(row mm.Row) bool { return len(row.List) > 0 })
			unread := s.F != mm.Read && (len(r.List) > 0 || r.Int != 0)
			if unread || lists || s.F != mm.Find && len(r.Rows) > 0 {
				return history.Refuted([]int{i}, "node %s replied to step %d (%q on key %s) of %s with data that the step does not read",
					op.Node, k+1, s.F, s.Key, describe(op))
			}
		}
	}
	r := history.Passed("%s had exactly one result for each step of the transaction", plural.Count(replies, "reply"))
	return judging.Enough(r, replies, 50, "transactions committed")
}

// answers judges O27. Without it, a client's retries would hide a request that a node never answers.
func (j *judge) answers(h *history.History) (result history.Result) {
	var tally exempt.Tally
	defer tally.AddTo(&result)
	requests := 0
	for i := range h.Ops {
		op := &h.Ops[i]
		from := h.Healed + judging.Recovery
		if byOperator(op) {
			from = h.Healed + j.settle
		}
		if op.Call < from || op.Return == h.End || tally.Request(op, uncongested, j.congested(h)[op.Index]) {
			continue
		}
		if t, is := op.In.(mm.Txn); is {
			if tally.Request(op, currentNumber, isStale(t)) || tally.Request(op, singleRange, !j.homes(h).together(keysOf(op))) {
				continue
			}
		}
		requests++
		// A client that has turned to another node ignores the first node's reply, even if it arrives in time.
		ignored := op.Late != nil && op.Late.At <= op.Return
		if op.Out == nil && !ignored {
			return history.Refuted([]int{i}, "%s got no reply from node %s, although no fault was active", describe(op), op.Node)
		}
	}
	r := history.Passed("%s after recovery got a reply", plural.Count(requests, "request"))
	return judging.Enough(j.withLoadNote(h, r), requests, 50, "requests were made after recovery")
}
