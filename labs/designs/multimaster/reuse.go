package multimaster

import (
	"slices"

	"faultlab/checker/history"
	"faultlab/labs"
	mm "faultlab/nodes/designs/multimaster"
)

// In some runs, a client sends other steps under the number of a transaction that it has committed. Both use one key, so the
// key's owner knows the number, also after a split, a move or a restart from a snapshot. It must not acknowledge the steps (O7).

const (
	reuseEvery  = 4  // one in this many runs reuses numbers
	reuseShare  = 50 // one in this many requests of such a run does
	reuseLatest = 32 // transactions of a client from which it picks the number
)

// isReuse reports whether a request reuses a client's number. No other generated request writes an integer to a list.
func isReuse(in any) bool {
	t, _ := in.(mm.Txn)
	return len(t.Ops) == 1 && t.Ops[0].F == mm.Write && t.Ops[0].Value == staleValue && kindOf(t.Ops[0].Key) == listKind
}

// ordinary reports whether an operation counts for availability and latency.
func ordinary(op *history.Op) bool { return !byOperator(op) && !isReuse(op.In) }

// mayCommit reports whether an operation is a transaction that does not reuse a client's number.
func mayCommit(op *history.Op) bool { return isTxn(op) && !isReuse(op.In) }

// reuse occasionally generates a request that reuses one of the client's numbers.
func (w *workload) reuse(c *labs.Client, d *debt) (r labs.Request, ok bool) {
	if len(d.reusable) == 0 || c.Rand.IntN(reuseShare) > 0 {
		return r, false
	}
	t := d.reusable[c.Rand.IntN(len(d.reusable))]
	t.Ops = []mm.Op{{F: mm.Write, Key: t.Ops[0].Key, Value: staleValue}}
	r = w.request(c, t.Ops)
	r.Body = t
	return r, true
}

// noteReusable remembers an operation if it has committed an append, and uses only that list.
func (d *debt) noteReusable(op *history.Op) {
	ops := steps(op)
	if op.Outcome != history.OK || len(ops) == 0 || kindOf(ops[0].Key) != listKind || !hasStep(ops, mm.Append, ops[0].Key) {
		return
	}
	if !slices.ContainsFunc(ops, func(s mm.Op) bool { return s.Key != ops[0].Key }) {
		d.reusable = append(d.reusable[max(0, len(d.reusable)+1-reuseLatest):], op.In.(mm.Txn))
	}
}
