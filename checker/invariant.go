package checker

import (
	"faultlab/checker/history"
	"faultlab/internal/plural"
)

// An Invariant checks that a predicate over several registers holds whenever they are read together, such as "at least one
// doctor is on call". Under write skew, each transaction preserves the predicate but two together violate it.
type Invariant[T any] struct {
	// View returns the state that an operation read atomically. ok is false if the operation did not read everything that the
	// predicate needs.
	View func(op *history.Op) (state T, ok bool)
	// Holds returns an error that describes how a state violates the predicate: "nobody is on call in ward 3".
	Holds   func(state T) error
	AtLeast int // reads that a pass needs; 0: 20
}

// Check judges every read that is OK.
func (c Invariant[T]) Check(h *history.History) history.Result {
	reads := 0
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Outcome != history.OK {
			continue
		}
		state, ok := c.View(op)
		if !ok {
			continue
		}
		if err := c.Holds(state); err != nil {
			return history.Refuted([]int{op.Index}, "%s read a state that violates the invariant: %s", name(op), err)
		}
		reads++
	}
	r := history.Passed("the invariant held in %s", plural.Count(reads, "read")).
		Summarized("the invariant held in %s", plural.Count(reads, "read"))
	r.Evidence = map[string]any{"reads": reads}
	return sampled(r, reads, or(c.AtLeast, 20), "reads covered the invariant")
}
