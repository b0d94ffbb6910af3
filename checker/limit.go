package checker

import "faultlab/checker/history"

// Limit judges that a running number keeps its bound: how many requests a version that fails was tried on, how much of a
// budget was spent.
type Limit struct {
	// View returns what an operation adds to which number; ok is false if it adds to none.
	View func(op *history.Op) (of string, add int64, ok bool)
	// Most is the bound of a number.
	Most    func(h *history.History, of string) int64
	AtLeast int // numbers that a pass needs; 0: 1
}

// Check adds up every operation, and names the one at which a number passes its bound.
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
	r := history.Passed("no limit was exceeded (%s checked)", plural(len(numbers), "total"))
	if least := or(c.AtLeast, 1); len(numbers) < least {
		r = history.Scarce("only %s could be checked; the minimum is %d", plural(len(numbers), "total"), least)
	}
	r.Evidence = map[string]any{"numbers": len(numbers)}
	return r
}
