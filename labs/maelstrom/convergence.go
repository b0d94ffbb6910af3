package maelstrom

import (
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/soften"
)

// Eventually consistent nodes need time to converge. A change that is missing from a final read counts against them only if they
// had that time.

// convergeWithin is the time that nodes have to converge after the last fault and after a change. It is the time that Maelstrom
// waits before its final reads.
const convergeWithin = 10 * time.Second

const (
	ever  time.Duration = 1<<63 - 1
	never time.Duration = -1
)

// cutoff returns the time up to which all changes must be known to all nodes at the first final read. It returns the
// constant [never] if the last fault was healed too late to require that of any change. Periods in which the machine
// was too busy do not count towards [convergeWithin].
func cutoff(h *history.History) time.Duration {
	at := h.End
	for i := range h.Ops {
		if h.Ops[i].Phase == history.Final {
			at = h.Ops[i].Call
			break
		}
	}
	at = soften.Rewind(h, at, convergeWithin)
	for _, w := range h.Windows {
		if w.Took && w.End > at {
			return never
		}
	}
	return max(at, never)
}

// eventually returns a checker for eventual consistency. The checker first calls the function judge with no cutoff time
// ([ever]), so that all changes count. If that fails, it calls judge again with the result of [cutoff]. A failure that
// then disappears becomes unknown, because the later changes may still have been in flight.
func eventually(judge func(h *history.History, cutoff time.Duration) history.Result) checker.Checker {
	return checker.Func(func(h *history.History) history.Result {
		h = withoutRepeated(h)
		r := judge(h, ever)
		if r.Verdict != history.Fail {
			return r
		}
		again := judge(h, cutoff(h))
		if again.Verdict == history.Fail {
			return again
		}
		doubt := history.Doubted("%s; but the nodes had less than %s to converge after that change or the last fault", r.Reason, convergeWithin)
		doubt.Evidence = r.Evidence
		return doubt
	})
}

// A view maps an operation to its effect on a set.
type view func(op *history.Op) (s checker.SetOp[JSON], ok bool)

// withInFlight returns a view that adds to each final read the elements that its node may not have received yet. Those are the
// elements that were added after cutoff or with an unknown outcome, unless an earlier read from that node had them.
func (v view) withInFlight(h *history.History, cutoff time.Duration) view {
	if cutoff == ever {
		return v
	}
	var young []JSON
	for i := range h.Ops {
		op := &h.Ops[i]
		if s, ok := v(op); ok && !s.Read && op.Outcome != history.Failed && (op.Outcome == history.Unknown || op.Return > cutoff) {
			young = append(young, s.Element)
		}
	}
	had := map[string]map[JSON]bool{} // by node
	more := map[int][]JSON{}          // by index of a final read
	for i := range h.Ops {
		op := &h.Ops[i]
		s, ok := v(op)
		if !ok || !s.Read || op.Outcome != history.OK {
			continue
		}
		known := had[op.Node]
		if known == nil {
			known = map[JSON]bool{}
			had[op.Node] = known
		}
		for _, e := range s.All {
			known[e] = true
		}
		if op.Phase != history.Final {
			continue
		}
		for _, e := range young {
			if !known[e] {
				more[op.Index] = append(more[op.Index], e)
			}
		}
	}
	return func(op *history.Op) (checker.SetOp[JSON], bool) {
		s, ok := v(op)
		if extra := more[op.Index]; extra != nil {
			s.All = append(s.All[:len(s.All):len(s.All)], extra...)
		}
		return s, ok
	}
}
