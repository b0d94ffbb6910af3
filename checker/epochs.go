package checker

import (
	"fmt"
	"iter"

	"faultlab/checker/history"
	"faultlab/internal/plural"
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

	// Each replaces View if an operation may act on several resources. Each of its epochs counts as one operation.
	Each func(op *history.Op) []Epoch
}

// Check judges every operation that is OK.
func (c Epochs) Check(h *history.History) history.Result {
	type id struct {
		of     string
		number int64
	}
	type claim struct {
		owner string
		op    int // position of the owner's first operation
	}
	owners := map[id]claim{}
	epochs := map[id]bool{}
	done := 0
	w := newWatermarks(h)
	for i, e := range c.all(h) {
		op := &h.Ops[i]
		done++
		k := id{e.Of, e.Number}
		epochs[k] = true
		if e.Owner != "" {
			first, known := owners[k]
			if !known {
				owners[k] = claim{e.Owner, i}
			} else if first.owner != e.Owner {
				return history.Refuted(indices(h, first.op, i), "epoch %d of %s has two owners: %s by %s, and %s by %s",
					e.Number, e.Of, name(&h.Ops[first.op]), first.owner, name(op), e.Owner).As("two-owners")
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
	r := history.Passed("no request was served in a stale epoch (%s, %s)", plural.Count(done, "operation"), plural.Count(len(epochs), "epoch")).
		Summarized("%s, none in a stale epoch", plural.Count(done, "operation"))
	if least := or(c.AtLeast, 2); len(epochs) < least {
		r = history.Scarce("the history has only %s; the minimum is %d", plural.Count(len(epochs), "epoch"), least)
	}
	r.Evidence = map[string]any{"operations": done, "epochs": len(epochs)}
	return r
}

// all yields the epochs of the operations that are OK, each with the position of its operation.
func (c Epochs) all(h *history.History) iter.Seq2[int, Epoch] {
	return func(yield func(int, Epoch) bool) {
		for i := range h.Ops {
			switch op := &h.Ops[i]; {
			case op.Outcome != history.OK:
			case c.Each != nil:
				for _, e := range c.Each(op) {
					if !yield(i, e) {
						return
					}
				}
			default:
				if e, ok := c.View(op); ok && !yield(i, e) {
					return
				}
			}
		}
	}
}
