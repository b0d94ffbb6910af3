package queue

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
	"faultlab/nodes"
	q "faultlab/nodes/queue"
)

const (
	requestDeadline = time.Second            // after which a client gives up
	gatewayWait     = 450 * time.Millisecond // after which a client tries the next gateway

	// promotionKnown is the time after a promotion in which all regions learn of it and send their requests to the new one.
	promotionKnown = 3 * time.Second
	// longestHold is the time for which generated faults can keep a request in a paused node or a clogged link.
	longestHold = 15 * time.Second
)

// bounds holds the limits that the workload and the checks derive from the knobs of a run.
type bounds struct {
	q.Tuning
	topology nodes.Topology
	regions  []string
	system   nodes.System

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

// afterHeal returns the checker of a time limit that applies after the last heal. A busy machine may excuse its failure.
func afterHeal(check checker.Func) checker.Checker {
	return checker.Func(func(h *history.History) history.Result {
		return judging.UnlessStalled(h, h.Healed, h.End, check(h))
	})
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

// outlastsExpiry explains why a schedule can delay a send until its shard has forgotten the producer, or returns "". Such
// a send may be appended twice. A request can pass from one fault that holds it to the next, so those add up.
func (b *bounds) outlastsExpiry(s nemesis.Schedule) string {
	var from, to time.Duration
	for _, f := range s {
		if !f.Is("pause") && !f.Is("clog") {
			continue
		}
		if f.At > to {
			from = f.At
		}
		if to = max(to, f.At+f.For); to-from > b.remembered-b.retryFor {
			return fmt.Sprintf("faults can delay a send by %s, which is too long for a producer expiry of %s",
				judging.Seconds(to-from), judging.Limit(b.ProducerExpiry))
		}
	}
	return ""
}

// skewed reports whether a fault changed a clock in the run.
func skewed(h *history.History) bool { return len(judging.SkewsClocks.Windows(h.Windows)) > 0 }
