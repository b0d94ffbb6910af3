package linear

import (
	"slices"
	"sort"
	"time"

	"faultlab/checker/history"
)

// An item is a value that is in a queue from some instant during its enqueue to some instant during its dequeue.
type item struct {
	put, take     int           // its enqueue and its dequeue; take is -1 if no dequeue is known
	called, ended time.Duration // call and end of the enqueue; ended is never if its outcome is unknown
	asked, gone   time.Duration // call and end of the dequeue; never if no dequeue is known
}

// checkFIFO checks a queue with unique values by looking for the only possible violations (Henzinger, Sezgin and Vafeiadis,
// "Aspect-Oriented Linearizability Proofs", CONCUR 2013; Bouajjani, Emmi, Enea and Hamza, "On Reducing Linearizability to
// State Reachability", ICALP 2015). Each is found by sorting, in O(n log n):
//   - a dequeued value that was never enqueued;
//   - a value that is dequeued twice;
//   - values that are dequeued in a different order than they were enqueued;
//   - a dequeue that reports an empty queue, although the queue cannot have been empty at any instant during it.
//
// An unknown enqueue has no end if its value was dequeued, and is dropped otherwise. An unknown dequeue that took effect
// removed a value that no other dequeue returned. Each such value that was ahead of a dequeued value needs an unknown dequeue
// that was called in time. Matching the most urgent value with the earliest dequeue shows whether there are enough.
//
// checkFIFO declines the histories that gather declines.
func checkFIFO(ops []Op, _ Budget) (Finding, bool) {
	q, f, ok := gather(ops)
	if !ok || f.Verdict != history.Pass {
		return f, ok
	}
	items, takers, served := q.items, q.takers, q.served
	value := func(it *item) string { return ops[it.put].In.(Enqueue).Value }

	// Look for items a and b such that a was definitely enqueued before b, but b was dequeued before a's dequeue was
	// called. Items are in call order.
	latest, next := int32(-1), 0
	for b := range items {
		for ; next < len(q.byEnd) && items[q.byEnd[next]].ended < items[b].called; next++ {
			a := q.byEnd[next]
			if (!served || items[a].take >= 0) && (latest < 0 || items[a].asked > items[latest].asked) {
				latest = a
			}
		}
		if latest >= 0 && items[b].gone < items[latest].asked {
			return disordered(ops, &items[latest], &items[b], value), true
		}
	}
	var debts []debt
	if served {
		debts = owed(items)
		if f, ok := serve(ops, items, debts, takers, value); !ok {
			return f, true
		}
	}
	return checkEmpty(ops, q, debts)
}

// checkBag checks an unordered queue with unique values. No value may be dequeued twice or before it was enqueued, and each
// dequeue that found the queue empty needs an instant at which it can have been empty.
//
// These conditions on individual values are sufficient (Emmi and Enea, "Sound, Complete, and Tractable Linearizability
// Monitoring for Concurrent Collections", POPL 2018). Keep each value in the queue from the end of its enqueue to the call of
// its dequeue, or for one instant if the two overlap. Then no value is in the queue longer than it has to be. Unknown
// dequeues are matched as for a FIFO queue, except that no value has to be removed for the sake of another.
//
// checkBag declines the histories that checkFIFO declines.
func checkBag(ops []Op, _ Budget) (Finding, bool) {
	q, f, ok := gather(ops)
	if !ok || f.Verdict != history.Pass {
		return f, ok
	}
	return checkEmpty(ops, q, nil)
}

// A queued is the history of a queue whose enqueued values are unique.
type queued struct {
	items   []item  // in call order, without values that may never have been in the queue
	byEnd   []int32 // indices of items, by the end of their enqueues
	orphans int     // the number of items without a known dequeue
	empties []int   // dequeues that found the queue empty
	takers  []int   // unknown dequeues
	served  bool    // unknown dequeues may have removed orphans
}

// gather indexes the history of a queue. It reports a violation if a dequeued value was never enqueued, was dequeued
// before it was enqueued, or was dequeued twice. It declines to judge if a value is enqueued twice, or if a dequeue
// returned without a known output.
func gather(ops []Op) (q queued, f Finding, ok bool) {
	puts := 0
	for i := range ops {
		if _, ok := ops[i].In.(Enqueue); ok {
			puts++
		}
	}
	number := newNames(puts)
	q.items = make([]item, 0, puts)
	for i := range ops {
		o := &ops[i]
		switch in := o.In.(type) {
		case Enqueue:
			if _, fresh := number.put(in.Value); !fresh {
				return q, Finding{}, false
			}
			it := item{put: i, take: -1, called: o.Call, ended: never, asked: never, gone: never}
			if o.Outcome != history.Unknown {
				it.ended = end(o)
			}
			q.items = append(q.items, it)
		case Dequeue:
			if o.Outcome == history.Unknown {
				q.takers = append(q.takers, i)
				continue
			}
			switch o.Out.(type) {
			case string:
			case Empty:
				q.empties = append(q.empties, i)
			default:
				return q, Finding{}, false
			}
		default:
			return q, Finding{}, false
		}
	}
	for i := range ops {
		v, ok := ops[i].Out.(string)
		if !ok || ops[i].Outcome == history.Unknown {
			continue
		}
		if _, ok := ops[i].In.(Dequeue); !ok {
			continue
		}
		n, ok := number.get(v)
		if !ok {
			return q, bad([]int{i}, "dequeue %s (%s) cannot happen: no client enqueued %s", v, who(&ops[i]), v), true
		}
		it := &q.items[n]
		if it.take >= 0 {
			return q, bad([]int{it.take, i, it.put}, "%s was dequeued twice (%s; %s), but enqueued only once",
				v, who(&ops[it.take]), who(&ops[i])), true
		}
		it.take, it.asked, it.gone = i, ops[i].Call, end(&ops[i])
		if it.gone < it.called {
			return q, bad([]int{i, it.put}, "dequeue %s (%s) cannot happen: %s was not enqueued before %s, by %s",
				v, who(&ops[i]), v, clock(ops[it.put].called()), client(&ops[it.put])), true
		}
	}
	// Count the orphans: items with no known dequeue. They stay in the queue unless a dequeue with an unknown outcome
	// removes them.
	kept := q.items[:0]
	for _, it := range q.items {
		if it.take < 0 {
			if it.ended == never {
				continue
			}
			q.orphans++
		}
		kept = append(kept, it)
	}
	q.items = kept
	q.byEnd = make([]int32, len(kept))
	for i := range q.byEnd {
		q.byEnd[i] = int32(i)
	}
	slices.SortFunc(q.byEnd, func(a, b int32) int {
		if d := kept[a].ended - kept[b].ended; d != 0 {
			return sign(d)
		}
		return int(a - b)
	})
	q.served = q.orphans > 0 && len(q.takers) > 0
	return q, Finding{Verdict: history.Pass}, true
}

// disordered returns the failure in which b was enqueued after a but dequeued before it.
func disordered(ops []Op, a, b *item, value func(*item) string) Finding {
	at := []int{a.put, b.put, b.take}
	how := "no client ever dequeued " + value(a)
	if a.take >= 0 {
		at = append(at, a.take)
		how = "the dequeue of " + value(a) + " did not start until " + clock(ops[a.take].called()) + " (" + client(&ops[a.take]) + ")"
	}
	return bad(at, "dequeue %s (%s) cannot happen: %s was enqueued (%s) before the enqueue of %s started, and %s",
		value(b), who(&ops[b.take]), value(a), who(&ops[a.put]), value(b), how)
}

// A debt records that some dequeue with an unknown outcome must have removed item a before item b. Item a has no known
// dequeue, and item b is the first dequeued item that was behind it in the queue.
type debt struct{ a, b int32 }

// owed returns a [debt] for each item that a dequeue with an unknown outcome must have removed. The debts are sorted by
// deadline, which is the end of the dequeue of debt.b.
func owed(items []item) []debt {
	// soonest[i] is the item in items[i:] whose dequeue ended first.
	soonest := make([]int32, len(items)+1)
	soonest[len(items)] = -1
	for i := len(items) - 1; i >= 0; i-- {
		soonest[i] = soonest[i+1]
		if s := soonest[i]; items[i].take >= 0 && (s < 0 || items[i].gone < items[s].gone) {
			soonest[i] = int32(i)
		}
	}
	var debts []debt
	for i := range items {
		if items[i].take >= 0 {
			continue
		}
		after := sort.Search(len(items), func(j int) bool { return items[j].called > items[i].ended })
		if b := soonest[after]; b >= 0 {
			debts = append(debts, debt{int32(i), b})
		}
	}
	slices.SortFunc(debts, func(x, y debt) int {
		if d := items[x.b].gone - items[y.b].gone; d != 0 {
			return sign(d)
		}
		return int(x.a - y.a)
	})
	return debts
}

// serve matches each [debt] with a dequeue of unknown outcome that was called by the debt's deadline. If there is no
// such matching, it returns a failure and false.
func serve(ops []Op, items []item, debts []debt, takers []int, value func(*item) string) (Finding, bool) {
	for k, d := range debts {
		if k < len(takers) && ops[takers[k]].Call <= items[d.b].gone {
			continue
		}
		f := disordered(ops, &items[d.a], &items[d.b], value)
		for _, d := range debts[:k] {
			f.Ops = append(f.Ops, items[d.a].put, items[d.b].put, items[d.b].take)
		}
		for i, x := range takers {
			if ops[x].Call <= items[d.b].gone {
				f.Ops = append(f.Ops, takers[i])
			}
		}
		slices.Sort(f.Ops)
		f.Ops = slices.Compact(f.Ops)
		if k > 0 {
			f.Reason += "; the dequeues of unknown outcome cannot explain that"
		}
		return f, false
	}
	return Finding{}, true
}
