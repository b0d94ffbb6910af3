package checker

import (
	"faultlab/checker/history"
	"faultlab/internal/plural"
)

// Once checks exactly-once effects. An acknowledged request takes effect exactly once, and an unknown one at most once. A
// failed request has no effect, and no effect occurs without a request. Retries of a request share its id.
type Once[E comparable] struct {
	// Asked returns the id of an operation's request.
	Asked func(op *history.Op) (id E, ok bool)
	// Effects returns the ids of all effects in the final state, once for each time that they took effect. ok is false if the
	// final state is unknown.
	Effects func(h *history.History) (ids []E, ok bool)
	// Again counts the requests that were delivered or submitted more than once. If there are none, a pass means nothing.
	// nil: no repetition is required.
	Again   func(h *history.History) int
	AtLeast int // effects that a pass needs; 0: 1
}

// Check judges all of h.
func (c Once[E]) Check(h *history.History) history.Result {
	effects, ok := c.Effects(h)
	if !ok {
		return history.Doubted("the final state is unknown")
	}
	count := make(map[E]int, len(effects))
	for _, e := range effects {
		count[e]++
	}
	asked := make(map[E]int, len(effects)) // position of the attempt with the most definite outcome
	for i := range h.Ops {
		if id, ok := c.Asked(&h.Ops[i]); ok {
			before, known := asked[id]
			if !known || rank(h.Ops[i].Outcome) > rank(h.Ops[before].Outcome) {
				asked[id] = i
			}
		}
	}
	for _, e := range effects {
		i, known := asked[e]
		if !known {
			return history.Refuted(nil, "%v took effect, but no client requested it", e).As("phantom")
		}
		op := &h.Ops[i]
		if op.Outcome == history.Failed {
			return history.Refuted([]int{op.Index}, "%v took effect, although %s failed", e, name(op)).As("aborted-read")
		}
		if n := count[e]; n > 1 {
			return history.Refuted([]int{op.Index}, "%v, requested by %s, took effect %s", e, name(op), times(n)).As("duplicate")
		}
	}
	for i := range h.Ops {
		op := &h.Ops[i]
		if id, ok := c.Asked(op); ok && op.Outcome == history.OK && count[id] == 0 {
			return history.Refuted([]int{op.Index}, "%v, requested by %s and acknowledged, never took effect", id, name(op)).As("lost")
		}
	}
	again := 0
	if c.Again != nil {
		again = c.Again(h)
	}
	r := history.Passed("%s took effect exactly once", plural.Count(len(effects), "request")).
		Summarized("%s took effect exactly once", plural.Count(len(effects), "request"))
	switch least := or(c.AtLeast, 1); {
	case len(effects) < least:
		r = history.Scarce("only %s took effect; the minimum is %d", plural.Count(len(effects), "request"), least)
	case c.Again != nil && again == 0:
		r = history.Scarce("no request was delivered twice, so deduplication was not tested")
	}
	r.Evidence = map[string]any{"effects": len(effects), "again": again, "asked": len(asked)}
	return r
}
