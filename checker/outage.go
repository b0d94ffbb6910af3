package checker

import (
	"cmp"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/internal/soften"
)

// outageLeast is the number of consecutive unserved operations that make an outage.
const outageLeast = 10

// LongestOutage returns the longest series of operations of which none was served, although no fault was active. A
// series has at least 10 operations, in the order of their starts; the result is nil if there is no such series. The
// length is the time from the first start to the last. Windows that did not take effect are ignored, and so are
// operations with a ClientFault.
func LongestOutage(ops []*history.Op, faults []history.Window, served func(*history.Op) bool) (
	longest []*history.Op, length time.Duration,
) {
	return LongestOutageOf(outageLeast, ops, faults, served)
}

// LongestOutageOf is like [LongestOutage] for series of at least n operations.
func LongestOutageOf(n int, ops []*history.Op, faults []history.Window, served func(*history.Op) bool) (
	longest []*history.Op, length time.Duration,
) {
	ops = slices.SortedStableFunc(slices.Values(ops), func(a, b *history.Op) int { return cmp.Compare(a.Return, b.Return) })
	faults = slices.SortedFunc(slices.Values(faults), func(a, b history.Window) int { return cmp.Compare(a.Start, b.Start) })
	var series []*history.Op
	var since time.Duration // the end of the last success or fault
	interrupt := func(until time.Duration) {
		if len(series) >= n {
			slices.SortStableFunc(series, func(a, b *history.Op) int { return cmp.Compare(a.Call, b.Call) })
			if d := series[len(series)-1].Call - series[0].Call; d > length {
				longest, length = series, d
			}
		}
		series, since = nil, max(since, until)
	}
	for _, op := range ops {
		if op.ClientFault != "" {
			continue
		}
		for ; len(faults) > 0 && faults[0].Start <= op.Return; faults = faults[1:] {
			if faults[0].Took {
				interrupt(faults[0].End)
			}
		}
		if served(op) {
			interrupt(op.Return)
		} else if op.Call >= since {
			series = append(series, op)
		}
	}
	interrupt(0)
	return longest, length
}

// betweenFaults fails if a pair or a kind of write went unserved for longer than c.Within before the last heal, while
// no fault was active. A later fault may cure such an outage.
func (c Recovery) betweenFaults(h *history.History) (r history.Result) {
	if !slices.ContainsFunc(h.Ops, func(op history.Op) bool { return op.Outcome == history.OK }) {
		return r // a system that never worked had no outage
	}
	faults := withAftereffects(h.Windows)
	var ops, unserved []*history.Op
	for i := range h.Ops {
		if op := &h.Ops[i]; op.Phase == history.Safety && op.Return <= h.Healed {
			if ops = append(ops, op); c.unserved(op) {
				unserved = append(unserved, op)
			}
		}
	}
	// Most runs have too few unserved operations for any outage, and need not group their operations.
	if _, length := LongestOutage(unserved, faults, never); length <= c.Within {
		return r
	}
	pairs := func(op *history.Op) []string {
		if c.Of != nil && !c.Of(op) {
			return nil
		}
		unexpected := func(p string) bool { return c.Expect != nil && !slices.Contains(c.Expect, p) }
		return slices.DeleteFunc(slices.Clone(c.Pairs(op)), unexpected)
	}
	for _, group := range slices.Concat(writeKinds(ops, pairs), writeKinds(ops, c.Writes)) {
		for series, length := range soften.Outages(group.ops, c.Within, func(ops []*history.Op) ([]*history.Op, time.Duration) {
			return LongestOutage(ops, faults, func(op *history.Op) bool { return !c.unserved(op) })
		}) {
			first, last := series[0], series[len(series)-1]
			r = r.Or(history.Refuted([]int{first.Index, last.Index},
				"%s: none of %s was served from %s to %s, although no fault was active; the limit is %s%s", group.name,
				plural.Count(len(series), "request"), seconds(first.Call), seconds(last.Call), seconds(c.Within),
				errorsOf(series, never)).Late(first.Call, last.Call, length-c.Within))
		}
	}
	return r
}
