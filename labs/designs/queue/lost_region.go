package queue

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/nemesis"
	"faultlab/nodes"
	q "faultlab/nodes/designs/queue"
)

// This file follows the README's procedure for a lost region. It also finds the times from which Q20 and Q29 apply
// in a run that has lost nodes permanently, and so has no recovery phase.

// Lost makes the next region's operator remove a region whose nodes are all lost.
func (w *workload) Lost(ids []nodes.ID) {
	region := w.regionAmong(func(id nodes.ID) bool { return slices.Contains(ids, id) })
	for _, o := range w.operators {
		if o.region == region {
			o.lost = true
		} else if o.region == w.after(region) {
			o.todo = w.removal(region)
		}
	}
}

// removal returns the requests that move a lost region's keyspaces to the next region, and then remove the lost region.
func (w *workload) removal(region string) (requests []any) {
	for _, home := range w.regions {
		if home == region || w.latest[home].Served == region {
			requests = append(requests, q.Promote{Home: home, To: w.after(region), Force: true})
		}
	}
	return append(requests, q.RemoveRegion{Region: region})
}

// regionAmong returns the first region whose nodes are all lost, or "".
func (b *bounds) regionAmong(lost func(nodes.ID) bool) string {
	for _, region := range b.regions {
		if !slices.ContainsFunc(b.topology.In(region), func(id nodes.ID) bool { return !lost(id) }) {
			return region
		}
	}
	return ""
}

// A loss describes the end of a run's faults, if they may include a permanent one.
type loss struct {
	region  string        // the region that is lost as a whole, or ""
	since   time.Duration // from then on, the loss is the only fault
	settled time.Duration // from then on, retention waits for no lost node; History.Healed in a run without a loss
}

// lossOf returns the loss of a run. A loss that costs a group outside the lost region its quorum never settles.
func (b *bounds) lossOf(h *history.History) loss {
	l := loss{since: h.Healed, settled: h.Healed}
	first := slices.IndexFunc(h.Windows, func(w history.Window) bool { return len(w.Permanent) > 0 })
	if first < 0 {
		return l
	}
	gone := h.Windows[first].Permanent
	lost := func(id nodes.ID) bool { return slices.Contains(gone, string(id)) }
	region := b.regionAmong(lost)
	for _, g := range q.NewLayout(b.topology).Groups {
		removable := region != "" && g.Region == region
		if left := slices.DeleteFunc(slices.Clone(g.Voters), lost); !removable && 2*len(left) <= len(g.Voters) {
			return l
		}
	}
	l.region, l.since = region, h.Windows[first].Start
	for i, w := range h.Windows {
		if i != first && w.Kind != nemesis.Client {
			l.since = max(l.since, w.End)
		}
	}
	removed := slices.IndexFunc(h.Ops, func(op history.Op) bool {
		return op.In == any(q.RemoveRegion{Region: region}) && op.Outcome == history.OK
	})
	if region == "" {
		l.settled = l.since
	} else if removed >= 0 {
		l.settled = max(l.since, h.Ops[removed].Return)
	}
	return l
}

// remedies reports whether an operation is a step of the procedure for the lost region, and meets no other fault.
func (l loss) remedies(op *history.Op) bool {
	if l.region == "" || op.Region == l.region || op.Call < l.since {
		return false
	}
	promotion, promotes := op.In.(q.Promote)
	return promotes && promotion.To != l.region || op.In == any(q.RemoveRegion{Region: l.region})
}
