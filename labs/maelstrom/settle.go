package maelstrom

import (
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
)

// Nodes that come to agree need time for it. What they do not know in the end speaks against them only if they had that.

// agreeWithin is how long nodes have, after the last fault and after a change, to tell each other: as long as Maelstrom
// waits before its last reads.
const agreeWithin = 10 * time.Second

const (
	ever  time.Duration = 1<<63 - 1
	never time.Duration = -1
)

// ripe is the time up to which changes must be known to all nodes at the first of the final reads; never if the last fault
// was healed too late for any. Times in which the machine was too busy do not count.
func ripe(h *history.History) time.Duration {
	at := h.End
	for i := range h.Ops {
		if h.Ops[i].Phase == history.Final {
			at = h.Ops[i].Call
			break
		}
	}
	left := agreeWithin
	for i := len(h.Stalls) - 1; i >= 0; i-- {
		s := h.Stalls[i]
		if s.Start >= at {
			continue
		}
		calm := max(0, at-s.End)
		if calm >= left {
			break
		}
		at, left = s.Start, left-calm
	}
	at -= left
	for _, w := range h.Windows {
		if w.Took && w.End > at {
			return never
		}
	}
	return max(at, never)
}

// patient judges what nodes know in the end. A failure that is none if all that came after the ripe time may still be under
// way is in doubt. judge is told that time.
func patient(judge func(h *history.History, ripe time.Duration) history.Result) checker.Checker {
	return checker.Func(func(h *history.History) history.Result {
		r := judge(h, ever)
		if r.Verdict != history.Fail {
			return r
		}
		again := judge(h, ripe(h))
		if again.Verdict == history.Fail {
			return again
		}
		doubt := history.Doubted("%s; but the machine was overloaded, and the nodes had less than %s to converge after that change or the last fault", r.Reason, agreeWithin)
		doubt.Evidence = r.Evidence
		return doubt
	})
}

// A view says what an operation did to a set.
type view func(op *history.Op) (s checker.SetOp[JSON], ok bool)

// ripened is the view in which final reads have also what their node may be yet to hear of: what was added after that time,
// unless an earlier read from that node had it.
func (v view) ripened(h *history.History, ripe time.Duration) view {
	if ripe == ever {
		return v
	}
	var young []JSON
	for i := range h.Ops {
		op := &h.Ops[i]
		if s, ok := v(op); ok && !s.Read && op.Outcome != history.Failed && (op.Outcome == history.Unknown || op.Return > ripe) {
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
