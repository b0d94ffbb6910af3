package workload

import "faultlab/checker/history"

// endlessRepeats is the number of final dequeues of one value from which a queue that is never empty is broken.
const endlessRepeats = 20

// A redelivery follows the final dequeues, to find a queue that does not remove its values.
type redelivery struct {
	counts  map[int64]int // by value
	most    *history.Op   // the last dequeue of the most frequent value
	times   int           // of that value
	emptied bool
}

func (r *redelivery) observe(op *history.Op) {
	switch out, ok := op.Out.(found); {
	case !ok:
	case out.Value == nil:
		r.emptied = true
	default:
		if r.counts == nil {
			r.counts = map[int64]int{}
		}
		r.counts[*out.Value]++
		if n := r.counts[*out.Value]; n > r.times {
			r.most, r.times = op, n
		}
	}
}

// endless reports whether the queue keeps returning a value, and was never empty.
func (r *redelivery) endless() bool { return !r.emptied && r.times >= endlessRepeats }

// checkRemoval fails if the final dequeues keep returning the same values.
func checkRemoval(h *history.History) history.Result {
	var r redelivery
	for i := range h.Ops {
		if op := &h.Ops[i]; isFinal(op) {
			r.observe(op)
		}
	}
	if !r.endless() {
		return history.Result{}
	}
	return history.Refuted([]int{r.most.Index}, "dequeue does not remove values: the queue never became empty, and "+
		"returned %d in %d final dequeues", *r.most.Out.(found).Value, r.times).As("never-removed")
}
