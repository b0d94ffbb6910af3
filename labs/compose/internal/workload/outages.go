package workload

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/internal/soften"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// A gap is an interval in which clients tried to write and no node acknowledged a write.
type gap struct {
	from, to time.Duration
	open     bool // no acknowledgement ended it
}

// gaps returns the intervals in which clients tried to write and no write was acknowledged, in time order. In a healthy
// system, each interval is the latency of one write. A refused acquire counts as acknowledged, because clients hold
// the lock for seconds.
func (d definition) gaps(h *history.History) (all []gap) {
	var attempts []*history.Op
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.ClientFault != "" {
			continue
		}
		_, acquires := op.In.(acquire)
		if _, no := op.Out.(refused); (!no || acquires) && d.class(op.In) == writes {
			attempts = append(attempts, op)
		}
	}
	slices.SortStableFunc(attempts, func(a, b *history.Op) int { return cmp.Compare(a.Return, b.Return) })
	// firstCall[i] is the earliest start of the attempts from i on, which include those still waiting for a reply.
	firstCall := make([]time.Duration, len(attempts)+1)
	firstCall[len(attempts)] = math.MaxInt64
	for i, op := range slices.Backward(attempts) {
		firstCall[i] = min(op.Call, firstCall[i+1])
	}
	var lastAck time.Duration
	next := 0 // the first attempt that ended after lastAck
	for i, op := range attempts {
		if op.Outcome == history.OK {
			all = append(all, gap{from: max(lastAck, firstCall[next]), to: op.Return})
			lastAck, next = op.Return, i+1
		}
	}
	// A run may end with a rejection by a replica, which is not an outage.
	if n := len(attempts); next < n && (lastAck <= h.Healed || attempts[n-1].Call-lastAck >= noticeableGap) {
		all = append(all, gap{max(lastAck, firstCall[next]), attempts[n-1].Return, true})
	}
	return all
}

// faults returns the faults that took effect, in the order of time.
func faults(h *history.History) []history.Window {
	return slices.DeleteFunc(slices.Clone(h.Windows), func(w history.Window) bool { return !w.Took })
}

// outages returns, for each fault, the longest interval without an acknowledged write, counted from the start of the
// fault at the earliest. An interval that starts after the fault has ended counts only until the next fault starts.
func (d definition) outages(h *history.History) (all []labs.Outage) {
	gaps, windows := d.gaps(h), faults(h)
	for _, w := range windows {
		limit := h.End
		if i := slices.IndexFunc(windows, func(v history.Window) bool { return v.Start > w.End }); i >= 0 {
			limit = windows[i].Start
		}
		o := labs.Outage{Fault: describe(w), At: w.Start}
		first, _ := slices.BinarySearchFunc(gaps, w.Start, func(g gap, t time.Duration) int { return cmp.Compare(g.to, t) })
		for _, g := range gaps[first:] {
			if g.from >= limit {
				break
			}
			if g.from > w.End && g.to > limit {
				g.to, g.open = limit, false
			}
			if length := g.to - max(g.from, w.Start); length > o.Unavailable {
				o.Unavailable, o.Unrecovered, o.End = length, g.open, g.to
			}
		}
		all = append(all, o)
	}
	return all
}

// describe names a fault and its targets: "kill of n1".
func describe(w history.Window) string {
	name := w.Kind
	if w.Kind == nemesis.Custom {
		name = w.Form
	}
	switch links := slices.Concat(w.Cuts, w.Hurts); {
	case len(w.Nodes) > 0:
		return name + " of " + judging.List(w.Nodes)
	case len(links) == 1:
		return name + " of the link from " + links[0].From + " to " + links[0].To
	case len(links) > 1:
		return name + " of " + plural.Count(len(links), "link")
	}
	return name
}

// nearestFault relates a time to the nearest fault: "0.2 s before kill of n1". It returns "" if the run had no fault.
func nearestFault(h *history.History, at time.Duration) (text string) {
	nearest := time.Duration(math.MaxInt64)
	for _, w := range h.Windows {
		distance := max(w.Start-at, at-w.End, 0)
		if !w.Took || distance > nearest {
			continue
		}
		switch nearest = distance; {
		case at < w.Start:
			text = fmt.Sprintf("%.2f s before %s", distance.Seconds(), describe(w))
		case at > w.End:
			text = fmt.Sprintf("%.2f s after %s ended", distance.Seconds(), describe(w))
		default:
			text = "during " + describe(w)
		}
	}
	return text
}

// noticeableGap is the shortest time without an acknowledged write that counts as downtime for --availability.
const noticeableGap = time.Second

// available returns the guarantee for --availability. It measures the share of time instead of the share of requests,
// because the [router] sends few requests during an outage. Periods with idle writers are not part of the total.
func (d definition) available(t nodes.Topology, share float64) labs.Guarantee {
	statement := fmt.Sprintf("Writes are available %.4g%% of the time. "+
		"A period of %s or more without an acknowledged write counts as unavailable.",
		share*100, judging.Limit(noticeableGap))
	return liveness("D1", "availability", statement, checker.Func(func(h *history.History) history.Result {
		gaps := d.gaps(h)
		if len(gaps) == 0 || gaps[len(gaps)-1].to == gaps[0].from {
			return history.Doubted("no write was attempted")
		}
		var down time.Duration
		for _, g := range gaps {
			if g.to >= soften.Deadline(h, g.from, noticeableGap) {
				down += soften.Running(h, g.from, g.to)
			}
		}
		var written []*history.Op
		for i := range h.Ops {
			if op := &h.Ops[i]; d.class(op.In) == writes && op.ClientFault == "" {
				written = append(written, op)
			}
		}
		idle := findIdlePeriods(t, writes, written)
		for i := range idle { // the rest of a longer pause is the clients' usual pace
			idle[i].End = idle[i].Start + idleLength(t, writes)
		}
		total := idle.busy(gaps[0].from, gaps[len(gaps)-1].to)
		up := 1 - down.Seconds()/total.Seconds()
		reason := fmt.Sprintf("writes were available %.2f%% of the time (unavailable for %s of %s)",
			100*up, judging.Seconds(down), judging.Seconds(total))
		if up >= share {
			return history.Passed("%s", reason)
		}
		failedWrite := func(op *history.Op) bool { return d.class(op.In) == writes && !answered(op) }
		return history.Refuted(nil, "%s%s", reason, commonErrors(h, failedWrite))
	}))
}
