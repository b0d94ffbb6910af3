package ledgerstages

import (
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/project"
	"faultlab/nodes"
)

// This file has the requests that expose a stale node; see run_cut_off.go in package labs.

// NewWrite returns a local payment. Whatever its state, it adds an entry to the journal.
func (w *workload) NewWrite(c *labs.Client) any {
	home := w.cluster.GroupOf(project.Home(c)).Name
	return Pay{Key: w.newKey(), Legs: []Leg{{home + "/" + bank, -1}, {home + "/" + outsider, 1}}}
}

// FollowUps returns a request for the head, because get_consistency needs a size that a node has reported.
func (w *workload) FollowUps(*history.Op) []any {
	if !w.proofs {
		return nil
	}
	return []any{GetHead{}}
}

// ReadsAfter returns reads of the new entry, and reads of older ones, whose replies have the size of the journal too.
func (w *workload) ReadsAfter(op *history.Op) (reads []any) {
	if head, ok := op.Out.(Head); ok && head.Size > 0 {
		return []any{GetConsistency{Old: 1, New: head.Size}}
	}
	paid, ok := op.Out.(Paid)
	if !ok {
		return nil
	}
	pay := op.In.(Pay)
	reads = []any{GetBalance{Account: pay.Legs[0].Account}, GetEntries{Count: 1}, GetEntries{First: paid.Index, Count: 1}, pay}
	if !w.proofs {
		return reads
	}
	reads = append(reads, GetHead{}, GetReceipt{Key: pay.Key})
	if g := w.groups[w.cluster.GroupOf(nodes.ID(op.Node)).Name]; len(g.paid) > 0 {
		reads = append(reads, GetReceipt{Key: g.paid[0]})
	}
	return reads
}
