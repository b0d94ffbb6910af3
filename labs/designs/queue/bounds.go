package queue

import (
	"cmp"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	q "faultlab/nodes/designs/queue"
)

const (
	requestDeadline = time.Second            // after which a client gives up
	gatewayWait     = 450 * time.Millisecond // after which a client tries the next gateway

	// promotionKnown is the time after a promotion in which all regions learn of it and send their requests to the new one.
	promotionKnown = 3 * time.Second
	// largestDriftPPM is the largest generated drift. It stands for one that an earlier release did not record.
	largestDriftPPM = 102_400
	// longestHold is the time for which generated faults can keep a request in a paused node or a clogged link.
	longestHold = 15 * time.Second
)

// bounds holds the limits that the workload and the checks derive from the knobs of a run.
type bounds struct {
	q.Tuning
	topology nodes.Topology
	regions  []string
	system   nodes.System

	perRegion int // Raft groups

	failover   time.Duration // after a fault, until every group has a leader again
	roundTrip  time.Duration // between the two most distant regions
	lagBound   time.Duration // by which a mirror trails at most while no fault is active
	healthy    time.Duration // after a fault, until mirrors have caught up
	aloneAfter time.Duration // after the last heal, until each client uses one gateway only

	// A shard remembers a producer for at least remembered. A client repeats a send for retryFor, and leaves the rest of
	// that time for faults that delay the request.
	remembered, retryFor time.Duration

	// steady is the time that no fault disturbs, not even through an election that follows it.
	steady judging.FaultFree
}

func newBounds(t nodes.Topology) bounds {
	b := bounds{Tuning: q.TuningOf(t), topology: t, regions: t.Regions(), system: q.System(), failover: judging.Failover(t)}
	for _, g := range q.NewLayout(t).Groups {
		b.perRegion = max(b.perRegion, g.Number)
	}
	for _, region := range b.regions {
		b.roundTrip = max(b.roundTrip, b.farthest(region))
	}
	b.lagBound = b.MirrorLag + b.roundTrip
	b.healthy = b.failover + b.MirrorLag
	b.aloneAfter = max(7*time.Second, b.healthy)
	b.remembered = b.ProducerExpiry - b.ClockStep
	b.retryFor = b.remembered - max(longestHold, b.ProducerExpiry/2)
	b.steady = judging.FaultFree{Of: judging.Any, Grace: b.failover}
	return b
}

// own returns a shared knob with the queue's default.
func (b *bounds) own(shared nodes.Knob) nodes.Knob {
	all := b.system.Knobs
	return all[slices.IndexFunc(all, func(k nodes.Knob) bool { return k.Name == shared.Name })]
}

// way returns the round trip between two regions.
func (b *bounds) way(from, to string) time.Duration {
	if from == to || from == "" || to == "" {
		return 0
	}
	return b.topology.RoundTrip(nodes.Member{Region: from}, nodes.Member{Region: to})
}

// farthest returns the longest round trip from a region.
func (b *bounds) farthest(region string) (way time.Duration) {
	for _, r := range b.regions {
		way = max(way, b.way(region, r))
	}
	return way
}

// timerError returns upper bounds on the time that the nodes' timers lose and gain between from and to. Timers follow the
// drift of a clock but not its jumps, and the queue measures every expiry with timers.
func timerError(h *history.History, from, to time.Duration) (lost, gained time.Duration) {
	var drifts history.History
	for i := range h.Windows {
		w := &h.Windows[i]
		if w.End < from || w.Start > to || w.ClockDriftPPM == 0 && w.Form != "drift" {
			continue
		}
		drift := *w
		drift.Start, drift.ClockOffset = max(w.Start, from), 0
		drift.ClockDriftPPM = cmp.Or(w.ClockDriftPPM, largestDriftPPM)
		drifts.Windows = append(drifts.Windows, drift)
	}
	return judging.ClockError(&drifts, from, to)
}

// withoutClocks returns the faults of a run other than those of clocks.
func withoutClocks(h *history.History) []history.Window {
	return (judging.Any &^ judging.SkewsClocks).Windows(h.Windows)
}
