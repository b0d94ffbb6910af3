package checker

import (
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
)

// A QueueOp enqueues a value or dequeues some.
type QueueOp[V comparable] struct {
	Enqueue  bool
	Value    V    // what was enqueued
	Dequeued []V  // what was dequeued, in order; a drain has many
	Drain    bool // it removed all values; if its outcome is unknown, so is their number
}

// TotalQueue checks a queue that is drained at the end. Every acknowledged value must be dequeued, and every dequeued value
// must have been enqueued. Unless Duplicates is set, a value must be dequeued at least as often as it was acknowledged and at
// most as often as it was enqueued. With Ordered, a value that was acknowledged before another was enqueued must not be
// dequeued strictly after it.
//
// A dequeue with an unknown outcome may have removed a value. Each such dequeue explains one missing value, and an unknown
// drain explains any number; the verdict is then undetermined. Values that such a dequeue is known to have returned count as
// dequeued, in an unknown order.
type TotalQueue[V comparable] struct {
	View       func(op *history.Op) (q QueueOp[V], ok bool)
	Duplicates bool // allow duplicates, for at-least-once delivery
	Ordered    bool
	AtLeast    int // dequeued values that a pass needs; 0: 1

	each bool // with Duplicates: a value acknowledged twice must be dequeued twice
}

// A queuedValue holds the facts about one value.
type queuedValue struct {
	in                 int // position of the first enqueue that did not fail, or of a failed one if all did
	tried, acked, came int // counts of enqueues that did not fail, acknowledged enqueues, and dequeues
	out, place         int // position of the first dequeue that returned it, and its index in that result
	enqueued           time.Duration
}

// Check judges all of h.
func (c TotalQueue[V]) Check(h *history.History) history.Result {
	values := map[V]*queuedValue{}
	var order []V
	vanished, drained := 0, false
	// First count the enqueues of each value. An enqueue with an unknown outcome allows a dequeue, but only an
	// acknowledged one requires it.
	for i := range h.Ops {
		op := &h.Ops[i]
		q, ok := c.View(op)
		if !ok || !q.Enqueue {
			continue
		}
		p := values[q.Value]
		if p == nil {
			p = &queuedValue{in: i, out: -1}
			values[q.Value] = p
			order = append(order, q.Value)
		}
		if op.Outcome != history.Failed {
			if p.tried == 0 {
				p.in = i
			}
			p.tried++
		}
		if op.Outcome == history.OK {
			if p.acked == 0 || op.Return < p.enqueued {
				p.enqueued = op.Return
			}
			p.acked++
		}
	}
	// Then match each dequeued value with its enqueues.
	came := 0
	for i := range h.Ops {
		op := &h.Ops[i]
		q, ok := c.View(op)
		switch {
		case !ok || q.Enqueue:
			continue
		case op.Outcome == history.Unknown:
			// The reply may have been lost after the queue removed a value. Such a drain explains any number of missing
			// values. Such a dequeue explains one, unless its values are known and are counted below.
			if drained = drained || q.Drain; !q.Drain && len(q.Dequeued) == 0 {
				vanished++
			}
		case op.Outcome == history.Failed:
			continue
		}
		for place, v := range q.Dequeued {
			came++
			p := values[v]
			switch {
			case p == nil:
				return history.Refuted([]int{op.Index}, "%s dequeued %v, which no client enqueued", name(op), v).As("phantom")
			case p.tried == 0:
				// Every enqueue of the value definitely failed.
				return history.Refuted(indices(h, p.in, i), "%s dequeued %v, which %s failed to enqueue", name(op), v, name(&h.Ops[p.in])).As("aborted-read")
			case op.Before(&h.Ops[p.in]):
				// The dequeue returned before the first enqueue that could have taken effect was called.
				return history.Refuted(indices(h, p.in, i), "%s dequeued %v before it was enqueued", name(op), v).As("phantom")
			}
			if p.came++; p.came > p.tried && !c.Duplicates {
				return history.Refuted(indices(h, p.out, i), "%s dequeued %v, and so did %s; it was enqueued %s", name(op), v, name(&h.Ops[p.out]), times(p.tried)).As("duplicate")
			}
			if p.out < 0 {
				p.out, p.place = i, place
			}
		}
	}
	// Finally count the acknowledged values that were never dequeued.
	lost, first := 0, -1
	for _, v := range order {
		p := values[v]
		want := p.acked
		// With at-least-once delivery, one dequeue suffices even for a value that was acknowledged twice.
		if c.Duplicates && !c.each {
			want = min(1, want)
		}
		if want > p.came {
			if lost += want - p.came; first < 0 {
				first = p.in
			}
		}
	}
	r := history.Passed("every acknowledged value was dequeued (%s)", plural.Count(came, "value"))
	switch {
	case lost > vanished && !drained:
		// More values are missing than the dequeues of unknown outcome can explain.
		q, _ := c.View(&h.Ops[first])
		r = history.Refuted([]int{h.Ops[first].Index}, "%s enqueued %v and was acknowledged, but it was never dequeued%s", name(&h.Ops[first]), q.Value, others(lost-1, "value")).As("lost")
	case c.Ordered && c.disorder(h, order, values, &r):
		// disorder has stored the violation in r. It precedes the next case, because it is certain even if the loss is
		// not.
	case lost > 0:
		by := plural.Count(vanished, "dequeue")
		if drained {
			by = "a drain"
		}
		r = history.Doubted("%s went missing, but %s of unknown outcome may explain that", plural.Count(lost, "value"), by)
	}
	r.Evidence = map[string]any{"dequeued": came, "lost": lost, "unknown_dequeues": vanished}
	return sampled(r, came, or(c.AtLeast, 1), "values were dequeued")
}

// disorder looks for a value that was enqueued strictly before another and dequeued strictly after it. order lists the values
// in the call order of their enqueues.
func (c TotalQueue[V]) disorder(h *history.History, order []V, values map[V]*queuedValue, r *history.Result) bool {
	var acked []*queuedValue // the dequeued values, in the order of acknowledgement
	for _, v := range order {
		if p := values[v]; p.acked > 0 && p.out >= 0 && p.tried == 1 {
			acked = append(acked, p)
		}
	}
	sortBy(acked, func(p *queuedValue) time.Duration { return p.enqueued })
	report := func(a, b *queuedValue) bool {
		qa, _ := c.View(&h.Ops[a.in])
		qb, _ := c.View(&h.Ops[b.in])
		*r = history.Refuted(indices(h, a.in, b.in, b.out, a.out), "%v was acknowledged before %v was enqueued, and %s dequeued %v before %s dequeued %v",
			qa.Value, qb.Value, name(&h.Ops[b.out]), qb.Value, name(&h.Ops[a.out]), qa.Value).As("reordered")
		return true
	}
	// Of the values acknowledged before b was enqueued, late has the dequeue that started last, and deepest has
	// the highest position in each drain.
	var late *queuedValue
	deepest := map[int]*queuedValue{}
	for _, v := range order {
		b := values[v]
		if b.out < 0 || b.tried != 1 {
			continue
		}
		for ; len(acked) > 0 && acked[0].enqueued < h.Ops[b.in].Call; acked = acked[1:] {
			a := acked[0]
			if late == nil || h.Ops[a.out].Call > h.Ops[late.out].Call {
				late = a
			}
			if d := deepest[a.out]; d == nil || a.place > d.place {
				deepest[a.out] = a
			}
		}
		if late != nil && h.Ops[b.out].Before(&h.Ops[late.out]) {
			return report(late, b)
		}
		if a := deepest[b.out]; a != nil && b.place < a.place && h.Ops[a.out].Outcome == history.OK {
			return report(a, b)
		}
	}
	return false
}
