package multimaster

import (
	"maps"
	"slices"
	"time"

	"faultlab/checker/history"
	mm "faultlab/nodes/designs/multimaster"
)

// This file decides which replies count as service.

// worked reports whether an operation did work: it committed or, if it is a query, returned data.
func worked(op *history.Op) bool {
	switch out := op.Out.(type) {
	case mm.Aggregated:
		return out.Count > 0
	case mm.Scanned:
		return slices.ContainsFunc(out.Pages, func(page []mm.Row) bool { return len(page) > 0 })
	}
	return op.Outcome == history.OK
}

// answered returns a test for the operations that did work, or that had none to do.
func (j *judge) answered(h *history.History) func(*history.Op) bool {
	explained := j.explained(h)
	return func(op *history.Op) bool { return worked(op) || explained[op.Index] }
}

// explained returns the indices of the operations that had no work to do, according to the rest of the history. They are
// the aborts in which a condition may have failed, and the empty replies to queries whose spans may have been empty.
func (j *judge) explained(h *history.History) map[int]bool {
	x := j.indexed(h)
	if x.explained != nil {
		return x.explained
	}
	x.explained = map[int]bool{}
	c, due := j.causesIn(h), j.replicatedBy(h)
	keys := slices.Sorted(maps.Keys(due))
	for i := range h.Ops {
		op := &h.Ops[i]
		if abort, aborted := op.Out.(mm.TxnAborted); aborted {
			x.explained[op.Index] = c.ownStepFailed(op, abort)
		} else if isQuery(op) && op.Outcome == history.OK && !worked(op) {
			x.explained[op.Index] = !slices.ContainsFunc(queried(op), func(s mm.Span) bool {
				from, _ := slices.BinarySearch(keys, s.From)
				n, _ := slices.BinarySearch(keys[from:], s.To)
				return slices.ContainsFunc(keys[from:from+n], func(key string) bool { return due[key] < op.Call })
			})
		}
	}
	return x.explained
}

// replicatedBy returns, for lists and accounts, a time from which O11 requires the analytics replicas to have the key.
func (j *judge) replicatedBy(h *history.History) map[string]time.Duration {
	due := map[string]time.Duration{}
	for _, op := range undisturbed(h) {
		for _, s := range steps(op) {
			if op.Outcome == history.OK && fills(s) && due[s.Key] == 0 && faultFree.Between(h, op.Return, op.Return+j.stale) {
				due[s.Key] = op.Return + j.stale
			}
		}
	}
	return due
}

// fills reports whether a step is an append to a list, or a deposit.
func fills(s mm.Op) bool { return s.F == mm.Append || s.F == mm.Write && kindOf(s.Key) == accountKind }

// queried returns the spans of a query.
func queried(op *history.Op) []mm.Span {
	if scan, is := op.In.(mm.Scan); is {
		return scan.Spans
	}
	return op.In.(mm.Aggregate).Spans
}
