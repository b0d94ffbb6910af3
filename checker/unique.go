package checker

import (
	"faultlab/checker/history"
	"faultlab/internal/plural"
)

// Unique checks that no two operations received the same id.
type Unique[E comparable] struct {
	View    func(op *history.Op) (id E, ok bool)
	AtLeast int // ids that a pass needs; 0: 1
}

// Check judges every operation that is OK.
func (c Unique[E]) Check(h *history.History) history.Result {
	first := map[E]int{}
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Outcome != history.OK {
			continue
		}
		id, ok := c.View(op)
		if !ok {
			continue
		}
		if before, twice := first[id]; twice {
			return history.Refuted(indices(h, before, i), "%s and %s both received %v", name(&h.Ops[before]), name(op), id)
		}
		first[id] = i
	}
	r := history.Passed("no id was issued twice (%s)", plural.Count(len(first), "id")).
		Summarized("%s, none issued twice", plural.Count(len(first), "id"))
	r.Evidence = map[string]any{"ids": len(first)}
	return sampled(r, len(first), or(c.AtLeast, 1), "ids were issued")
}
