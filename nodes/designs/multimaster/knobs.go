package multimaster

import (
	"time"

	"faultlab/nodes"
	"faultlab/nodes/internal/limits"
)

// The knobs of the store. Clients give up after 1 s, and a transaction across the farthest regions takes 250 ms. Those two
// figures limit the ranges of the timeouts.
var (
	resolveTimeout = nodes.DurationKnob("txn-resolve-timeout", ResolveAfter, 450*time.Millisecond, 700*time.Millisecond,
		"time after which a coordinator stops waiting for votes, and a participant forces the outcome")
	resendInterval = nodes.DurationKnob("txn-resend-interval", 300*time.Millisecond, 150*time.Millisecond, 400*time.Millisecond,
		"interval between retries of an unanswered message of two-phase commit")
	retryWindow = nodes.DurationKnob("txn-retry-window", time.Second, 700*time.Millisecond, 3*time.Second,
		"time for which a transaction that meets conflicts is retried")
	pullInterval = nodes.DurationKnob("analytics-pull-interval", 250*time.Millisecond, 100*time.Millisecond, 400*time.Millisecond,
		"interval at which an analytics replica pulls the changes of each range")
	feedRetention = nodes.IntKnob("feed-retention", 1024, 32, 4096,
		"changes that a range keeps for an analytics replica that has stopped pulling; 256 times as many otherwise")
	splitThreshold = nodes.IntKnob("split-threshold", 1000, 15, 2000,
		"requests per second that make a range hot")
	splitHotSeconds = nodes.IntKnob("split-hot-seconds", 3, 1, 5,
		"consecutive seconds at split-threshold after which a range is split")
	drainTimeout = nodes.DurationKnob("split-drain-timeout", time.Second, 500*time.Millisecond, 2*time.Second,
		"time for which a range grants no new locks while it waits to be split")

	knobs = []nodes.Knob{
		resolveTimeout, resendInterval, retryWindow, pullInterval, feedRetention, splitThreshold, splitHotSeconds, drainTimeout,
		limits.Quota,
	}
)

// tuning holds the values of the knobs in the units that a node counts in.
type tuning struct {
	resolveTicks, resendTicks, retryTicks, drainTicks int

	pullEvery   time.Duration
	keptChanges int
	hotRate     int // requests per second
	hotFor      int // seconds

	partBytes, windowParts int // see budget.go
	quota                  int
}

func newTuning(t nodes.Topology) tuning {
	ticks := func(k nodes.Knob) int { return periods(k.Duration(t), tick) }
	part := limits.Transfer.Int(t)
	return tuning{
		resolveTicks: ticks(resolveTimeout), resendTicks: ticks(resendInterval),
		retryTicks: ticks(retryWindow), drainTicks: ticks(drainTimeout),
		pullEvery: pullInterval.Duration(t), keptChanges: feedRetention.Int(t),
		hotRate: splitThreshold.Int(t), hotFor: splitHotSeconds.Int(t),
		partBytes: part, windowParts: min(max(windowBytes/part, 1), windowPartsMax),
		quota: limits.Quota.Int(t),
	}
}

// periods returns how many periods it takes to cover d.
func periods(d, period time.Duration) int { return int((d + period - 1) / period) }
