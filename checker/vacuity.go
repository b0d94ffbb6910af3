package checker

import (
	"fmt"
	"strings"

	"faultlab/checker/history"
)

// NonVacuous keeps a pass of Checker only if all Needs are met. Otherwise the verdict is undetermined, and the reason lists
// the unmet needs. Other verdicts are unchanged.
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

// Check runs the Checker and, if it passes, verifies the Needs.
func (c NonVacuous) Check(h *history.History) history.Result {
	r := c.Checker.Check(h)
	if r.Verdict != history.Pass {
		return r
	}
	var lacking []string
	for _, need := range c.Needs {
		n := need.Count(h)
		r = r.Sampled(history.Samples{What: need.What, Count: n, Minimum: need.AtLeast})
		if n < need.AtLeast {
			lacking = append(lacking, need.lacking(n))
		}
	}
	if len(lacking) > 0 {
		r.Verdict, r.Chance = history.Undetermined, true
		r.Reason = "too few samples: " + strings.Join(lacking, ", ")
	}
	return r
}

func (n Need) lacking(got int) string {
	return fmt.Sprintf("%d %s (the minimum is %d)", got, n.What, n.AtLeast)
}
