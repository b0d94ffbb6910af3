package checker

import (
	"slices"

	"faultlab/checker/history"
	"faultlab/internal/soften"
)

// excused checks a share of operations. If the check fails, [soften.Check] repeats it without the operations that a
// stall delayed and for which blamed(op) is true.
func excused(h *history.History, blamed func(op *history.Op) bool, check Func) history.Result {
	return soften.Check(h, func(h *history.History) history.Result {
		if len(h.Stalls) == 0 {
			return check(h)
		}
		without := *h
		without.Ops = slices.DeleteFunc(slices.Clone(h.Ops), func(op history.Op) bool { return soften.Delayed(h, &op) && blamed(&op) })
		r := check(&without)
		r.Reason += " (not counting operations during which the machine was overloaded)"
		return r
	})
}
