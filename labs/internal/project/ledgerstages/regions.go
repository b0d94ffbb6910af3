package ledgerstages

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
)

// Bounds of guarantee L17, which limits how many payments between regions may expire.
const (
	expiredPerMille = 100
	beforeFault     = 2 * time.Second
	afterFault      = 4 * time.Second

	stallPerExpiry = 100 * time.Millisecond // a stall of this length delays about one payment between regions
)

// atomic checks guarantee L2: a payment between regions is posted in both journals or in neither, and a local payment is
// decided at once.
func (b *book) atomic() history.Result {
	payments := 0
	for j, r := range b.rows {
		involved := b.journalsOf(r.Legs)
		if !slices.Contains(involved, j) {
			return b.refutedEntry(j, r.Entry, "has no leg in group %s; each group keeps its own journal", j.group)
		}
		if len(involved) == 1 && (r.State == reserved || r.State == expired) {
			return b.refutedEntry(j, r.Entry, "has all its legs in one group; only a payment between regions may be %s", r.State)
		}
		if r.State != posted || len(involved) == 1 {
			continue
		}
		for _, other := range involved {
			switch final := other.final[r.Key]; {
			case final == nil:
				return b.refutedEntry(j, r.Entry, "is posted, but group %s never posted its legs", other.group)
			case final.State != posted || !slices.Equal(final.Legs, r.Legs):
				return b.refutedEntry(j, r.Entry, "disagrees with %s", other.name(final.Entry))
			}
		}
		if j.isHome(r.Entry) {
			payments++
		}
	}
	r := history.Passed("both groups posted each of %s between regions", plural.Count(payments, "payment"))
	return judging.Enough(r, payments, 5, "payments between regions were posted")
}

// finished checks guarantee L13: every payment that reserved funds has a final entry by the end of the run.
func (b *book) finished() history.Result {
	reserves := 0
	for j, r := range b.rows {
		if r.State != reserved {
			continue
		}
		reserves++
		if final := j.final[r.Key]; final == nil || final.Index < r.Index {
			return b.refutedEntry(j, r.Entry, "is never followed by a final entry; nodes must finish a payment even if its client does not retry")
		}
	}
	return history.Passed("every reserved entry is followed by a final entry (%s)", plural.Count(reserves, "reserve"))
}

// rarelyExpires checks guarantee L17: few payments between regions expire in fault-free periods.
func (b *book) rarelyExpires() history.Result {
	payments := 0
	var expiries []int
	for j, r := range b.rows {
		requests := b.requests(r.Entry)
		if r.State == reserved || !j.isHome(r.Entry) || len(requests) == 0 {
			continue
		}
		if len(groupsOf(r.Legs)) == 1 || slices.ContainsFunc(requests, b.nearFault) {
			continue
		}
		payments++
		if r.State == expired {
			expiries = append(expiries, requests[0].Index)
		}
	}
	// In a small sample, a single expiry says nothing about the share.
	if len(expiries) > 1 && len(expiries)*1000 > payments*expiredPerMille {
		first, last := &b.h.Ops[slices.Min(expiries)], &b.h.Ops[slices.Max(expiries)]
		excess := len(expiries) - max(1, payments*expiredPerMille/1000)
		return history.Refuted(expiries[:min(5, len(expiries))], "%d of %d payments between regions expired while no fault was active; the limit is %s",
			len(expiries), payments, judging.Percent(expiredPerMille)).
			Late(first.Call-afterFault, last.Call+beforeFault, time.Duration(excess)*stallPerExpiry)
	}
	r := history.Passed("%d of %d payments between regions expired while no fault was active", len(expiries), payments)
	return judging.EnoughFaultFree(b.h, r, payments, 3, "payments between regions ended while no fault was active")
}

// unearned returns a test for the payments that expired on their first request, unless a group may still have been
// recovering. A retry only reports an earlier outcome. L8 and L12 require a cause for the other failures.
func unearned(h *history.History) func(*history.Op) bool {
	first := map[string]time.Duration{} // by key
	for _, op := range slices.Backward(h.Ops) {
		if pay, ok := op.In.(Pay); ok && sum(pay.Legs) == 0 {
			first[pay.Key] = op.Call
		}
	}
	return func(op *history.Op) bool {
		pay, ok := op.In.(Pay)
		justHealed := func(w history.Window) bool { return w.End <= op.Return && op.Call <= w.End+afterFault }
		return ok && endsAs(expired)(op) && first[pay.Key] == op.Call && !slices.ContainsFunc(h.Windows, justHealed)
	}
}

// nearFault reports whether an operation was sent close to a fault or to the start of the run.
func (b *book) nearFault(op *history.Op) bool {
	near := func(start, end time.Duration) bool { return start-beforeFault <= op.Call && op.Call <= end+afterFault }
	return near(0, 0) ||
		slices.ContainsFunc(b.h.Windows, func(w history.Window) bool { return near(w.Start, w.End) })
}
