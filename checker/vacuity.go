package checker

import (
	"faultlab/checker/history"
	"faultlab/internal/soften"
)

// NonVacuous keeps a pass of Checker only if all Needs are met. Otherwise the verdict is undetermined, and the reason names
// the first unmet need. Other verdicts are unchanged.
type NonVacuous struct {
	Checker Checker
	Needs   []Need
}

// A Need states how often something must occur in a history for a pass to be meaningful.
type Need struct {
	What    string // "unknown transactions"
	Count   func(h *history.History) int
	AtLeast int
}

// Ops returns a Need that requires at least atLeast operations to satisfy the given predicate.
func Ops(what string, of func(op *history.Op) bool, atLeast int) Need {
	return Need{What: what, AtLeast: atLeast, Count: func(h *history.History) int {
		n := 0
		for i := range h.Ops {
			if of(&h.Ops[i]) {
				n++
			}
		}
		return n
	}}
}

// Check runs the Checker and, if it passes or only lacks samples, verifies the Needs.
func (c NonVacuous) Check(h *history.History) history.Result {
	r := c.Checker.Check(h)
	for _, need := range c.Needs {
		if soften.Countable(r) {
			r = sampled(r, need.Count(h), need.AtLeast, need.What)
		}
	}
	return r
}

// sampled adds n samples to r and applies their minimum, because an exported checker must also work without the engine.
func sampled(r history.Result, n, minimum int, what string) history.Result {
	return soften.Scarce(r.Sampled(history.Samples{What: what, Count: n, Minimum: minimum}))
}
