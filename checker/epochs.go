package checker

import (
	"fmt"

	"faultlab/checker/history"
)

// An Epoch identifies the epoch under which an operation took effect, such as a write that an owner accepted, or a fence.
type Epoch struct {
	Of     string // a range, a shard, a lease
	Number int64
	Owner  string // "" if it does not matter, as for a fence
}

// Epochs checks fencing. Each epoch of a resource has one owner. Once an operation under an epoch has completed (a fence, for
// example), no operation called later may succeed under a lower epoch.
type Epochs struct {
	View    func(op *history.Op) (e Epoch, ok bool)
	AtLeast int // epochs, over all resources, that a pass needs; fewer means that nothing was fenced; 0: 2
}

// Check judges every operation that is OK.
func (c Epochs) Check(h *history.History) history.Result {
	type id struct {
		of     string
		number int64
	}
	owners := map[id]int{} // position of the owner's first operation in each epoch
	epochs := map[id]bool{}
	done := 0
	w := newWatermarks(h)
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Outcome != history.OK {
			continue
		}
		e, ok := c.View(op)
		if !ok {
			continue
		}
		done++
		k := id{e.Of, e.Number}
		epochs[k] = true
		if e.Owner != "" {
			first, known := owners[k]
			if !known {
				owners[k] = i
			} else if before, _ := c.View(&h.Ops[first]); before.Owner != e.Owner {
				return history.Refuted(indices(h, first, i), "epoch %d of %s has two owners: %s by %s, and %s by %s",
					e.Number, e.Of, name(&h.Ops[first]), before.Owner, name(op), e.Owner).As("two-owners")
			}
		}
		if high, known := w.before(e.Of, op.Call); known && e.Number < high.number {
			by := ""
			if e.Owner != "" {
				by = fmt.Sprintf(" by %s", e.Owner)
			}
			return history.Refuted(indices(h, high.op, i), "%s was served%s in epoch %d of %s, after %s had completed in epoch %d",
				name(op), by, e.Number, e.Of, name(&h.Ops[high.op]), high.number).As("stale-epoch")
		}
		w.add(e.Of, mark{e.Number, i})
	}
	r := history.Passed("no request was served in a stale epoch (%s, %s)", plural(done, "operation"), plural(len(epochs), "epoch"))
	if least := or(c.AtLeast, 2); len(epochs) < least {
		r = history.Scarce("the history has only %s; the minimum is %d", plural(len(epochs), "epoch"), least)
	}
	r.Evidence = map[string]any{"operations": done, "epochs": len(epochs)}
	return r
}
