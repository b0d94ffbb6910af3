package queue

import (
	"time"

	"faultlab/nodes"
	"faultlab/nodes/internal/limits"
)

// The queue's knobs. Every combination of values in range is valid, also with other values on each node. A knob that affects
// the replicated state belongs in settings.
var (
	sessionTimeout = nodes.DurationKnob("session-timeout", 3*time.Second, 1500*time.Millisecond, 6*time.Second,
		"time without a join after which a consumer loses its shards")
	assignInterval = nodes.DurationKnob("assign-interval", 300*time.Millisecond, 100*time.Millisecond, time.Second,
		"interval at which a coordinator fetches its group's cursors and reassigns shards")

	retention = nodes.DurationKnob("retention", 30*time.Second, 10*time.Second, time.Minute,
		"age at which a record is dropped, once all groups have committed it and all mirrors have it")
	clockStep = nodes.DurationKnob("clock-step", 5*time.Second, time.Second, 5*time.Second,
		"interval at which a leader advances the replicated clock that measures retention and producer expiry")
	shardRecords = nodes.IntKnob("shard-records", allLines, 16, allLines,
		"records beyond which a shard without consumer groups drops its oldest mirrored ones; the default drops none")
	dedupWindow = nodes.IntKnob("dedup-window", Window, 8, 256,
		"recent sends of a producer whose offsets a shard remembers")
	producerExpiry = nodes.DurationKnob("producer-expiry", 5*time.Minute, 25*time.Second, 10*time.Minute,
		"time without a send after which a shard forgets a producer")

	splitRate = nodes.IntKnob("split-rate", 40, 10, 200,
		"records per second above which a shard is hot")
	splitAfter = nodes.DurationKnob("split-after", 4*time.Second, 2*time.Second, 10*time.Second,
		"time after which a hot shard is split, rounded up to 2 s")
	mergeRate = nodes.IntKnob("merge-rate", 4, 1, 8,
		"records per second below which a shard is cold")
	mergeAfter = nodes.DurationKnob("merge-after", 10*time.Second, 2*time.Second, 30*time.Second,
		"time after which two cold neighbours are merged, rounded up to 2 s")
	maxShards = nodes.IntKnob("max-shards", 8, 5, 16,
		"open shards of a keyspace at which automatic splits stop")
	shardRetry = nodes.DurationKnob("shard-retry", 200*time.Millisecond, 50*time.Millisecond, 400*time.Millisecond,
		"time before a leader repeats a handover, merge or parent query to another group")

	mirrorInterval = nodes.DurationKnob("mirror-interval", 400*time.Millisecond, 100*time.Millisecond, 800*time.Millisecond,
		"time that a mirror waits after it has caught up, before it pulls again")
	mirrorHold = nodes.DurationKnob("mirror-hold", 800*time.Millisecond, 200*time.Millisecond, 1200*time.Millisecond,
		"time that the serving region holds a pull for which it has no new data")
	mirrorBatch = nodes.IntKnob("mirror-batch", 500, 50, 2000,
		"records in one part of the reply to a pull")
	takeoverTimeout = nodes.DurationKnob("takeover-timeout", 1500*time.Millisecond, time.Second, 2500*time.Millisecond,
		"time that a promotion waits for a silent serving region, before it is refused or forced")
	resendBatch = nodes.IntKnob("resend-batch", 200, 32, 1000,
		"records that one resend request appends, of those that a promotion left out")

	replyRecords = nodes.IntKnob("reply-records", 1000, 20, 2000,
		"records in the reply to a poll or read")
	replyBytes = nodes.IntKnob("reply-bytes", 256<<10, 4<<10, 256<<10,
		"bytes of keys and values in the reply to a poll or read")
)

func knobs() []nodes.Knob {
	return []nodes.Knob{
		sessionTimeout, assignInterval, retention, clockStep, shardRecords, dedupWindow, producerExpiry,
		splitRate, splitAfter, mergeRate, mergeAfter, maxShards, shardRetry, placementKnob,
		mirrorInterval, mirrorHold, mirrorBatch, takeoverTimeout, resendBatch, replyRecords, replyBytes,
		quotaKnob(),
	}
}

// quotaKnob returns the shared quota with a minimum that the backlog of a simulated run reaches.
func quotaKnob() nodes.Knob {
	k := limits.Quota
	k.Min = 400e3
	return k
}

const (
	loadWindow  = 2 * time.Second        // over which a leader measures the rate of a shard
	mirrorSlack = 400 * time.Millisecond // for a pull and its reply to travel between regions
)

// Tuning holds the parameters that the nodes use in one run. Workloads and checkers derive their bounds from it.
type Tuning struct {
	// The values of the knobs with the same names. Durations are rounded up as the nodes round them.
	SessionTimeout, AssignInterval              time.Duration
	Retention, ClockStep, ProducerExpiry        time.Duration
	SplitAfter, MergeAfter, ShardRetry          time.Duration
	MirrorInterval, MirrorHold, TakeoverTimeout time.Duration
	DedupWindow, SplitRate, MergeRate           int
	MaxShards, MirrorBatch, ResendBatch         int
	ReplyRecords, ReplyBytes                    int
	ShardRecords, QuotaBytes                    int

	Tick             time.Duration // the resolution of a leader's timers
	LoadWindow       time.Duration // over which a leader measures the rate of a shard
	Freeze           time.Duration // after which a group has a freeze revoked, unless the promotion renews it
	MirrorRetry      time.Duration // after which a pull without a reply is repeated
	MirrorLag        time.Duration // by which a mirror trails at most, beyond a round trip, while no fault is active
	PromotionTimeout time.Duration // for a promotion whose mirrors are close; one that is not requested for twice as long is abandoned

	transferBytes int
}

// TuningOf returns the parameters of the run that has topology t.
func TuningOf(t nodes.Topology) Tuning {
	timer := func(k nodes.Knob) time.Duration { return roundUp(k.Duration(t), tick) }
	u := Tuning{
		SessionTimeout: timer(sessionTimeout), AssignInterval: timer(assignInterval),
		Retention: retention.Duration(t), ClockStep: timer(clockStep), ProducerExpiry: producerExpiry.Duration(t),
		SplitAfter: roundUp(splitAfter.Duration(t), loadWindow), MergeAfter: roundUp(mergeAfter.Duration(t), loadWindow),
		ShardRetry: timer(shardRetry), TakeoverTimeout: timer(takeoverTimeout),
		MirrorInterval: timer(mirrorInterval), MirrorHold: timer(mirrorHold),
		DedupWindow: dedupWindow.Int(t), SplitRate: splitRate.Int(t), MergeRate: mergeRate.Int(t),
		MaxShards: maxShards.Int(t), MirrorBatch: mirrorBatch.Int(t), ResendBatch: resendBatch.Int(t),
		ReplyRecords: replyRecords.Int(t), ReplyBytes: replyBytes.Int(t),
		ShardRecords: shardRecords.Int(t), QuotaBytes: limits.Quota.Int(t),
		Tick: tick, LoadWindow: loadWindow, Freeze: freezeTicks * tick, transferBytes: limits.Transfer.Int(t),
	}
	u.MirrorRetry = u.MirrorHold + mirrorSlack
	// One pull is lost in a change of leader. The next brings the end of a shard, and a third the records of its child.
	u.MirrorLag = u.MirrorRetry + 2*max(u.MirrorInterval, mirrorSlack)
	u.PromotionTimeout = max(2*u.TakeoverTimeout, u.MirrorLag+time.Second)
	return u
}

func roundUp(d, unit time.Duration) time.Duration { return (d + unit - 1) / unit * unit }

// inTicks returns a duration as a number of ticks.
func inTicks(d time.Duration) int { return int(d / tick) }
