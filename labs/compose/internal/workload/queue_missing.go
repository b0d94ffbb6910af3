package workload

import (
	"slices"
	"time"

	"faultlab/checker/history"
)

// This file decides whether dequeues with an unknown outcome explain the values that no dequeue returned.

// A delivery is an acknowledged enqueue with the first dequeue that returned its value.
type delivery struct{ enqueue, dequeue *history.Op }

// orderedDeliveries returns the deliveries of a queue that kept the order of its values, and nil for any other queue.
func orderedDeliveries(h *history.History, enqueued []change) (all []delivery) {
	first := map[int64]*history.Op{}
	for i := range slices.Backward(h.Ops) {
		if out, _ := h.Ops[i].Out.(found); out.Value != nil {
			first[*out.Value] = &h.Ops[i]
		}
	}
	var before int           // the number of deliveries whose enqueues precede the current one
	var latest time.Duration // the last call of their dequeues
	for _, c := range enqueued {
		if first[c.value] == nil {
			continue
		}
		for ; before < len(all) && all[before].enqueue.Before(c.op); before++ {
			latest = max(latest, all[before].dequeue.Call)
		}
		if first[c.value].Return < latest {
			return nil
		}
		all = append(all, delivery{c.op, first[c.value]})
	}
	return all
}

// turn returns the period in which a value can have left the queue.
func turn(h *history.History, c change, ordered []delivery) (from, to time.Duration) {
	from, to = c.op.Call, h.End
	for _, d := range ordered {
		if d.enqueue.Before(c.op) {
			from = max(from, d.dequeue.Call)
		} else if c.op.Before(d.enqueue) {
			to = min(to, d.dequeue.Return)
		}
	}
	return from, to
}

// unexplained gives as many missing values as possible their own dequeue with an unknown outcome, which can have taken
// effect in the value's turn. It returns the other values.
func unexplained(h *history.History, enqueued, missing []change) (rest []change) {
	faults, ordered := disturbances(h), orderedDeliveries(h, enqueued)
	var unknown []history.Window
	for i := range h.Ops {
		if op := &h.Ops[i]; op.Outcome == history.Unknown && op.In == (dequeue{}) {
			unknown = append(unknown, history.Window{Start: op.Call, End: lastEffect(faults, op)})
		}
	}
	turns := make([]history.Window, len(missing))
	taken := map[int]int{} // by index in unknown, the index of its value
	var match func(value int, tried map[int]bool) bool
	match = func(value int, tried map[int]bool) bool {
		for i, w := range unknown {
			if tried[i] || w.End < turns[value].Start || turns[value].End < w.Start {
				continue
			}
			tried[i] = true
			if other, has := taken[i]; !has || match(other, tried) {
				taken[i] = value
				return true
			}
		}
		return false
	}
	for i, c := range missing {
		if turns[i].Start, turns[i].End = turn(h, c, ordered); !match(i, map[int]bool{}) {
			rest = append(rest, c)
		}
	}
	return rest
}
