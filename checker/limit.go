package checker

import (
	"faultlab/checker/history"
	"faultlab/internal/plural"
)

// Limit checks that a running total stays within its bound, such as the number of requests sent to a failing version, or the
// amount spent from a budget.
type Limit struct {
	// View returns the name of the total that an operation adds to, and the amount added. ok is false if the operation
	// adds to no total.
	View func(op *history.Op) (of string, add int64, ok bool)
	// Most returns the upper bound of a total.
	Most    func(h *history.History, of string) int64
	AtLeast int // totals that a pass needs; 0: 1
}

// Check adds up all operations, and reports the one at which a total exceeds its bound.
func (c Limit) Check(h *history.History) history.Result {
	type running struct{ sum, most int64 }
	numbers := map[string]*running{}
	for i := range h.Ops {
		of, add, ok := c.View(&h.Ops[i])
		if !ok {
			continue
		}
		n := numbers[of]
		if n == nil {
			n = &running{most: c.Most(h, of)}
			numbers[of] = n
		}
		if n.sum += add; n.sum > n.most {
			return history.Refuted([]int{h.Ops[i].Index}, "%s reached %d with %s; the limit is %d", of, n.sum, name(&h.Ops[i]), n.most)
		}
	}
	r := history.Passed("no limit was exceeded (%s checked)", plural.Count(len(numbers), "total"))
	r.Evidence = map[string]any{"numbers": len(numbers)}
	return sampled(r, len(numbers), or(c.AtLeast, 1), "totals were checked")
}
