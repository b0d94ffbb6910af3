package storestages

import (
	"slices"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/checker/txn"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/project"
)

// safety returns the guarantees of all stages.
func safety() []labs.Guarantee {
	return []labs.Guarantee{{
		ID: "S1", Name: "strictly-serializable", Class: labs.ClassSafety,
		Statement: "Transactions appear to execute one at a time, each at some moment between its first request and its first answer.",
		Checker:   checker.Func(checkIsolation),
	}, {
		ID: "S2", Name: "durable", Class: labs.ClassSafety,
		Statement: "Every acknowledged append is in its list at the end of the run.",
		Checker:   onLists(func(t *checker.Transactions) checker.Checker { return checker.Durable{Of: t} }),
	}, {
		ID: "S3", Name: "all-or-nothing", Class: labs.ClassSafety,
		Statement: "No read sees only part of a transaction. An aborted or definitely refused transaction is never visible.",
		Checker: onLists(func(t *checker.Transactions) checker.Checker {
			return checker.All{checker.Atomic{Of: t}, judging.Supplementary(checker.Outcomes{Of: t})}
		}),
	}, {
		ID: "S4", Name: "exactly-once", Class: labs.ClassSafety,
		Statement: "A resent transaction is applied at most once, and all its answers agree. " +
			"A node returns error 22 only after the session has sent a higher transaction number.",
		Checker: checker.All{
			onLists(func(t *checker.Transactions) checker.Checker { return checker.Duplicates{Of: t} }),
			checker.Func(checkResends),
		},
	}, {
		ID: "S5", Name: "expect-decides", Class: labs.ClassSafety,
		Statement: "A transaction commits only if all its preconditions (expect steps) hold. " +
			"It is answered with txn_aborted only if a precondition fails.",
		Checker: checker.Func(checkExpectations),
	}}
}

// isAnswer reports whether an operation got the outcome of its transaction: txn_ok or txn_aborted.
func isAnswer(op *history.Op) bool {
	_, aborted := op.Out.(TxnAborted)
	return op.Outcome == history.OK || aborted
}

// served reports whether an operation succeeded, or was refused as the protocol requires.
func served(op *history.Op) bool { return op.Outcome == history.OK || rejected(op.In, op.Out) }

// merged returns a history with one operation for each transaction. The operation is the transaction's first request,
// with the earliest answer to any of its requests. Without an answer, it has failed only if all its requests have.
func merged(h *history.History) *history.History {
	m := *h
	m.Ops = nil
	position := map[txnID]int{}
	for _, op := range h.Ops {
		t, isTxn := op.In.(Txn)
		if !isTxn {
			continue
		}
		if isStale(op.Out) {
			op.Outcome = history.Unknown // the node has forgotten the outcome
		}
		i, resent := position[t.id()]
		if !resent {
			position[t.id()], m.Ops = len(m.Ops), append(m.Ops, op)
			continue
		}
		first := &m.Ops[i]
		earlier := isAnswer(&op) && op.Return < first.Return
		if earlier || !isAnswer(first) && (isAnswer(&op) || op.Outcome == history.Unknown) {
			first.Out, first.Outcome, first.Return = op.Out, op.Outcome, op.Return
		}
	}
	return &m
}

// onLists returns a checker that runs a list-append checker on a history with one operation per transaction; see
// [merged].
func onLists(build func(*checker.Transactions) checker.Checker) checker.Checker {
	return checker.Func(func(h *history.History) history.Result {
		return build(&checker.Transactions{View: view}).Check(merged(h))
	})
}

// view returns the appends of an operation of the merged history, and the reads whose results are known.
func view(op *history.Op) (ops []txn.Op, ok bool) {
	for i, step := range op.In.(Txn).Ops {
		switch {
		case step.F == stepAppend:
			ops = append(ops, txn.Op{Kind: txn.Append, Key: step.Key, Value: step.Value})
		case step.F == stepRead && op.Outcome == history.OK:
			ops = append(ops, txn.Op{Kind: txn.Read, Key: step.Key, List: op.Out.(TxnOK).Results[i].List})
		}
	}
	return ops, true
}

// checkIsolation judges strict serializability. An expect step of a committed transaction counts as a read.
func checkIsolation(h *history.History) history.Result {
	h = merged(h)
	lists, inferred := listsOf(h), map[int]bool{}
	withExpects := func(op *history.Op) ([]txn.Op, bool) {
		reads := lists.impliedReads(op)
		inferred[op.Index] = len(reads) > 0
		ops, _ := view(op)
		return append(reads, ops...), true
	}
	r := checker.Isolation{Of: &checker.Transactions{View: withExpects}}.Check(h)
	if r.Verdict == history.Fail && slices.ContainsFunc(r.Ops, func(i int) bool { return inferred[i] }) {
		r.Reason += "; an expect step counts as a read of the list at the expected length"
	}
	return r
}

// checkResends judges the replies to transactions that were sent more than once, and the use of error 22.
func checkResends(h *history.History) history.Result {
	answers := map[txnID]*history.Op{}
	compared := 0
	for i := range h.Ops {
		op := &h.Ops[i]
		t, isTxn := op.In.(Txn)
		if isTxn && isStale(op.Out) && !superseded(h, op) {
			return history.Refuted([]int{op.Index}, "%s refused %s with error 22 (operation %d), but the session had not sent a higher number",
				op.Node, t.id(), op.Index)
		}
		if !isTxn || !isAnswer(op) {
			continue
		}
		first := answers[t.id()]
		if first == nil {
			answers[t.id()] = op
			continue
		}
		compared++
		if !sameAnswer(t, first.Out, op.Out) {
			return history.Refuted([]int{first.Index, op.Index}, "%s got two different answers: %s from %s (operation %d), and %s from %s (operation %d)",
				t.id(), project.Text(first.Out), first.Node, first.Index, project.Text(op.Out), op.Node, op.Index)
		}
	}
	r := history.Passed("%s got the same answer again", plural.Count(compared, "resend"))
	return judging.Enough(r, compared, 5, "resends were answered")
}

// superseded reports whether the session of an operation sent a higher number before the operation returned.
func superseded(h *history.History, op *history.Op) bool {
	t := op.In.(Txn)
	return slices.ContainsFunc(h.Ops, func(other history.Op) bool {
		later, _ := other.In.(Txn)
		return later.Session == t.Session && later.Number > t.Number && other.Call <= op.Return
	})
}

// sameAnswer reports whether two answers to t have the same outcome and the same reads.
func sameAnswer(t Txn, a, b any) bool {
	x, committed := a.(TxnOK)
	y, alsoCommitted := b.(TxnOK)
	if !committed || !alsoCommitted {
		return committed == alsoCommitted
	}
	for i, step := range t.Ops {
		if step.F == stepRead && !slices.Equal(x.Results[i].List, y.Results[i].List) {
			return false
		}
	}
	return true
}
