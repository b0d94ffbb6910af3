package checker

import (
	"fmt"
	"sort"
	"time"

	"faultlab/checker/history"
)

// Latency checks a latency guarantee under faults. Of the operations that succeed while the faults are active, PerMille per
// 1,000 must take at most Bound. If Slack is set, that percentile may also exceed the same percentile of fault-free time by
// at most Slack.
//
// Slow operations that overlap a stall of the host prove nothing. The intervals are those of Availability, and an operation
// counts if it lies entirely in one. The share is tested with [BelowShare].
type Latency struct {
	Class string // for the reason: "sends inside a region"

	When func(f Faults) bool                 // whether the guarantee applies under these faults
	Of   func(op *history.Op, f Faults) bool // whether an operation is in the class
	Took func(op *history.Op) time.Duration  // nil: from call to return

	PerMille int           // the share that must meet the bound; 0: 990
	Bound    time.Duration // 0: none
	Slack    time.Duration // allowed excess over fault-free latency; 0: no comparison
	Grace    time.Duration // how long a healed fault may still have an effect; 0: 3 s
	AtLeast  int           // operations needed, also in fault-free time if Slack is set; 0: 50
	Least    time.Duration // qualifying time that a verdict needs; 0: 5 s
}

// Check judges the safety phase, the part of the run in which faults are injected.
func (c Latency) Check(h *history.History) history.Result {
	c.PerMille, c.AtLeast = or(c.PerMille, 990), or(c.AtLeast, 50)
	if c.Took == nil {
		c.Took = func(op *history.Op) time.Duration { return op.Return - op.Call }
	}
	all := func(*history.Op) bool { return true }
	return excused(h, all, c.check)
}

func (c Latency) check(h *history.History) history.Result {
	a := Availability{When: c.When, Of: c.Of, Grace: or(c.Grace, 3*time.Second), Served: func(op *history.Op) bool { return op.Outcome == history.OK }}
	least := or(c.Least, 5*time.Second)
	from, to := safety(h)
	planned := a.intervals(spans(h.Windows, from, to, 0, a.Grace, func(history.Window) bool { return true }))
	if a.time(planned) < least {
		return history.Skipped(conditionTooShort, seconds(a.time(planned)), seconds(least))
	}
	slow := c.gather(h, a)
	a.When = Faults.None
	calm := c.gather(h, a)
	class := or(c.Class, "operations")
	evidence := map[string]any{"operations": len(slow), "in_calm": len(calm)}
	result := func(r history.Result) history.Result {
		r.Evidence = evidence
		if c.Bound > 0 {
			what := fmt.Sprintf("%s took at most %s", class, millis(c.Bound))
			r.Shares = []history.Share{{What: what, Good: c.within(slow, c.Bound), Total: len(slow), PerMille: c.PerMille}}
		}
		return r
	}
	if len(slow) < c.AtLeast {
		return result(history.Scarce(tooFewInCondition, class, len(slow), c.AtLeast))
	}
	worst, rank := c.at(slow), fmt.Sprintf("p%g", float64(c.PerMille)/10)
	evidence["us"] = c.Took(worst).Microseconds()
	if c.Bound > 0 && c.exceeds(slow, c.Bound) {
		return result(history.Refuted([]int{worst.Index}, "the %s latency of %s was %s, in %s; the limit is %s",
			rank, class, millis(c.Took(worst)), name(worst), millis(c.Bound)))
	}
	if c.Slack > 0 {
		if len(calm) < c.AtLeast {
			return result(history.Scarce("too few fault-free %s for a baseline (%d; the minimum is %d)", class, len(calm), c.AtLeast))
		}
		usual := c.Took(c.at(calm))
		evidence["calm_us"] = usual.Microseconds()
		if c.exceeds(slow, usual+c.Slack) {
			return result(history.Refuted([]int{worst.Index}, "the %s latency of %s was %s, in %s; without faults it is %s, and it may rise by at most %s",
				rank, class, millis(c.Took(worst)), name(worst), millis(usual), millis(c.Slack)))
		}
	}
	return result(history.Passed("the %s latency of %d %s was %s", rank, len(slow), class, millis(c.Took(worst))))
}

// gather returns the operations that succeeded in the intervals that the given Availability selects, the fastest first.
func (c Latency) gather(h *history.History, a Availability) []*history.Op {
	from, to := safety(h)
	list := spans(withAftereffects(h.Windows), from, to, 0, a.Grace, func(w history.Window) bool { return w.Took })
	intervals := a.intervals(list)
	a.Refuse = true // to count operations to their return, not to a deadline
	a.collect(h, list, intervals)
	var ops []*history.Op
	for _, in := range intervals {
		for _, op := range in.asked {
			if a.Served(op) && op.ClientFault == "" {
				ops = append(ops, op)
			}
		}
	}
	sortBy(ops, c.Took)
	return ops
}

// exceeds reports whether too many operations took longer than limit. ops is sorted, the fastest first.
func (c Latency) exceeds(ops []*history.Op, limit time.Duration) bool {
	return BelowShare(c.within(ops, limit), len(ops), c.PerMille)
}

// within returns the number of operations that took at most limit. ops is sorted, the fastest first.
func (c Latency) within(ops []*history.Op, limit time.Duration) int {
	return sort.Search(len(ops), func(i int) bool { return c.Took(ops[i]) > limit })
}

// at returns the operation at the checked percentile.
func (c Latency) at(ops []*history.Op) *history.Op {
	return ops[min(len(ops)-1, (len(ops)*c.PerMille+999)/1000-1)]
}
