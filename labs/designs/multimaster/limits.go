package multimaster

import (
	"slices"
	"time"

	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	mm "faultlab/nodes/designs/multimaster"
)

// limits holds the bounds that follow from a run's knobs. The workload and the checks both read them.
type limits struct {
	failover time.Duration // from a fault until the groups that it touched have leaders again
	settle   time.Duration // from the last heal until single requests must be fast
	admin    time.Duration // for an admin request to complete without faults
	lock     time.Duration // for a lock to be released while its coordinator is reachable
	release  time.Duration // the part of lock that remains after a participant's timeout
	stale    time.Duration // for an acknowledged write to reach the analytics replicas

	hotRate      int           // requests per second that definitely make a range hot
	splitAfter   time.Duration // the earliest split of a hot range; its first hot second may have started earlier
	splitWithin  time.Duration // the latest split of a hot range
	spreadWithin time.Duration // from that split until another group owns the upper part

	heartbeat, pull time.Duration
	snapshotEntries int
}

// newLimits reads the knobs of t. A knob that speeds the nodes up does not tighten a bound that also covers round trips.
func newLimits(t nodes.Topology) limits {
	knobs := mm.System().Knobs
	knob := func(name string) nodes.Knob {
		return knobs[slices.IndexFunc(knobs, func(k nodes.Knob) bool { return k.Name == name })]
	}
	resend, pull := knob("txn-resend-interval").Duration(t), knob("analytics-pull-interval").Duration(t)
	hotFor := time.Duration(knob("split-hot-seconds").Int(t)) * time.Second
	release := max(time.Second, 3*resend)
	return limits{
		failover: judging.Failover(t),
		settle:   judging.Elections(t, restBefore),
		admin:    judging.Elections(t, 3*time.Second),
		lock:     knob("txn-resolve-timeout").Duration(t) + release,
		release:  release,
		stale:    max(3*time.Second, 12*pull),

		hotRate:      knob("split-threshold").Int(t) * 11 / 10,
		splitAfter:   hotFor - time.Second,
		splitWithin:  hotFor + 1200*time.Millisecond,
		spreadWithin: max(time.Second, 3*resend),

		heartbeat:       knob("raft-heartbeat").Duration(t),
		pull:            pull,
		snapshotEntries: knob("raft-snapshot-entries").Int(t),
	}
}

// faultFree is the time in which no fault is active and the store has recovered from the last one.
var faultFree = judging.FaultFree{Of: judging.Any, Grace: judging.Recovery}
