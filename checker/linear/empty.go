package linear

import (
	"slices"
	"sort"
	"time"

	"faultlab/checker/history"
)

// A stretch is an open interval throughout which a queue was definitely not empty.
type stretch struct{ from, to time.Duration }

// stretches merges the intervals in which the items were definitely in the queue. byEnd orders the items by the end of
// their enqueues. Items with no known dequeue count only if the parameter orphans is true, since dequeues with unknown
// outcomes may have removed them.
func stretches(items []item, byEnd []int32, orphans bool) []stretch {
	var all []stretch
	for _, x := range byEnd {
		it := &items[x]
		if it.ended >= it.asked || (it.take < 0 && !orphans) {
			continue
		}
		if n := len(all); n > 0 && it.ended < all[n-1].to {
			all[n-1].to = max(all[n-1].to, it.asked)
		} else {
			all = append(all, stretch{it.ended, it.asked})
		}
	}
	return all
}

// emptyWork is the number of comparisons after which checkEmpty gives up without a verdict.
const emptyWork = 100_000_000

// checkEmpty checks the dequeues that found the queue empty. Each needs an instant at which no value was definitely in the
// queue.
//
// If unknown dequeues may have removed orphans, an instant t qualifies if every orphan enqueued before t can be matched with
// an unknown dequeue called by t, in addition to the dequeues that the debts need. By Hall's theorem, such a matching exists
// if, for every time u >= t, the orphans that must be gone by u (those enqueued before t, and the debts due by u) do not
// outnumber the unknown dequeues called by u.
//
// Of two such instants, the later one requires more at every later time, so each empty dequeue can be checked independently
// of the others. Between the ends of two consecutive orphan enqueues, a later instant requires less, so only a few instants
// need to be tested.
func checkEmpty(ops []Op, q queued, debts []debt) (Finding, bool) {
	items, byEnd, takers, served := q.items, q.byEnd, q.takers, q.served
	all := stretches(items, byEnd, !served)
	var orphans []time.Duration // when their enqueues ended
	if served {
		for _, x := range byEnd {
			if items[x].take < 0 {
				orphans = append(orphans, items[x].ended)
			}
		}
	}
	work := 0
	calledBy := func(t time.Duration) int {
		return sort.Search(len(takers), func(i int) bool { return ops[takers[i]].Call > t })
	}
	possible := func(t time.Duration) bool {
		gone := sort.Search(len(orphans), func(i int) bool { return orphans[i] >= t })
		if gone > calledBy(t) {
			return false
		}
		work += len(debts) + 1
		for i, d := range debts {
			if items[d.a].ended >= t {
				gone++
			}
			due := items[d.b].gone
			if i+1 < len(debts) && items[debts[i+1].b].gone == due {
				continue
			}
			if gone > calledBy(max(due, t)) {
				return false
			}
		}
		return true
	}
	for _, e := range q.empties {
		o := &ops[e]
		from, over := o.Call, end(o)
		found := false
		for i := sort.Search(len(all), func(i int) bool { return all[i].to > o.Call }); !found && from <= over; i++ {
			to := over
			if i < len(all) {
				to = min(to, all[i].from)
			}
			if from <= to { // from..to holds no value that has a known dequeue
				found = !served || possible(to)
				first := sort.Search(len(orphans), func(k int) bool { return orphans[k] >= from })
				for k := first; !found && k < len(orphans) && orphans[k] <= to; k++ {
					found = possible(orphans[k])
				}
			}
			if i == len(all) {
				break
			}
			from = all[i].to
		}
		if work > emptyWork {
			return Finding{}, false
		}
		if found {
			continue
		}
		f := bad(nil, "dequeue (%s) cannot have found the queue empty: the queue held a value throughout the call", who(o))
		if served {
			f.Reason += ", whichever values the dequeues of unknown outcome removed"
			f.until, f.cut = over, true
		} else {
			f.Ops = cover(ops, items, byEnd, e)
		}
		return f, true
	}
	return Finding{Verdict: history.Pass}, true
}

// cover returns an empty dequeue, and the operations of a chain of values that keep the queue non-empty throughout it. Each
// value was enqueued before the dequeue of the previous value was called.
func cover(ops []Op, items []item, byEnd []int32, empty int) []int {
	chain := []int{empty}
	covered := ops[empty].Call
	best := int32(-1)
	for i := 0; covered <= end(&ops[empty]); covered = items[best].asked {
		before := best
		for ; i < len(byEnd) && items[byEnd[i]].ended < covered; i++ {
			if best < 0 || items[byEnd[i]].asked > items[best].asked {
				best = byEnd[i]
			}
		}
		if best == before {
			break
		}
		chain = append(chain, items[best].put)
		if items[best].take >= 0 {
			chain = append(chain, items[best].take)
		}
	}
	slices.Sort(chain)
	return chain
}
