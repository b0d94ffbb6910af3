package checker

import (
	"faultlab/checker/history"
	"faultlab/internal/plural"
)

// SetDuplicates checks that each add to a set is applied at most once. No read may contain an element more often than
// clients tried to add it. Failed adds do not count, and one occurrence of an element is always allowed: [Set] and
// [SetFull] judge unexpected elements.
type SetDuplicates[E comparable] struct {
	View func(op *history.Op) (s SetOp[E], ok bool)
}

// Check judges every read that is OK. The evidence "duplicates" is the number of distinct duplicated elements.
func (c SetDuplicates[E]) Check(h *history.History) history.Result {
	adds := map[E][]int{} // the indices of the adds that did not fail
	var reads []*history.Op
	for i := range h.Ops {
		op := &h.Ops[i]
		switch s, ok := c.View(op); {
		case !ok || op.Outcome == history.Failed:
		case !s.Read:
			adds[s.Element] = append(adds[s.Element], op.Index)
		case op.Outcome == history.OK:
			reads = append(reads, op)
		}
	}
	r := history.Passed("%s had no duplicates", plural.Count(len(reads), "read"))
	if len(reads) == 0 {
		r = history.Doubted("the set was never read")
	}
	duplicated, counts := map[E]bool{}, map[E]int{}
	for _, read := range reads {
		s, _ := c.View(read)
		clear(counts)
		for _, e := range s.All {
			counts[e]++
		}
		if len(counts) == len(s.All) {
			continue
		}
		for _, e := range s.All {
			if counts[e] <= max(len(adds[e]), 1) {
				continue
			}
			if len(duplicated) == 0 {
				r = history.Refuted(append(adds[e], read.Index), "%s read the element %v %s, but it was added %s",
					name(read), e, times(counts[e]), times(len(adds[e]))).As("duplicate")
			}
			duplicated[e] = true
		}
	}
	if len(duplicated) > 0 {
		r.Reason = "the reads have " + plural.Count(len(duplicated), "duplicated element") + ": " + r.Reason
	}
	r.Evidence = map[string]any{"duplicates": len(duplicated)}
	return r
}
