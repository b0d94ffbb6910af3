package checker

import (
	"faultlab/checker/history"
	"faultlab/internal/plural"
)

// Reverse checks that a read which contains an element x also contains every element that was acknowledged before the
// first attempt to add x. A violation is Jepsen's causal-reverse anomaly, which strict serializability forbids and
// serializability allows.
type Reverse[E comparable] struct {
	View    func(op *history.Op) (s SetOp[E], ok bool)
	AtLeast int // elements that a pass needs to be read with a required predecessor; 0: 1
}

// Check judges every read that is OK.
func (c Reverse[E]) Check(h *history.History) history.Result {
	tried := map[E]*history.Op{} // the first attempt that did not fail
	var acked, reads []*history.Op
	for i := range h.Ops {
		op := &h.Ops[i]
		s, ok := c.View(op)
		switch {
		case !ok || op.Outcome == history.Failed:
		case s.Read:
			if op.Outcome == history.OK {
				reads = append(reads, op)
			}
		default:
			if tried[s.Element] == nil {
				tried[s.Element] = op
			}
			if op.Outcome == history.OK {
				acked = append(acked, op)
			}
		}
	}
	told := 0
	for _, read := range reads {
		s, _ := c.View(read)
		seen := make(map[E]bool, len(s.All))
		var last *history.Op // the latest add among the read's elements
		for _, e := range s.All {
			seen[e] = true
			if add := tried[e]; add != nil && (last == nil || add.Call > last.Call) {
				last = add
			}
		}
		for _, add := range acked {
			if last == nil || !add.Before(last) {
				continue
			}
			first, _ := c.View(add)
			then, _ := c.View(last)
			if !seen[first.Element] {
				return history.Refuted([]int{add.Index, last.Index, read.Index}, "%s shows %v without %v, although %s had added the missing element before %s started",
					name(read), then.Element, first.Element, name(add), name(last))
			}
			told++
		}
	}
	if least := or(c.AtLeast, 1); told < least {
		return history.Doubted("reads showed only %s of elements; the minimum is %d", plural.Count(told, "ordered pair"), least)
	}
	return history.Passed("no read showed an element without the elements added before it (%s)", plural.Count(told, "ordered pair"))
}
