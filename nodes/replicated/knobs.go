package replicated

import (
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/internal/founding"
	"faultlab/nodes/internal/limits"
)

// Tuning parameters (knobs) that every design has. A design may choose its own default for the heartbeat and the
// snapshot interval. Where the default matters, read those two from [Design.HeartbeatKnob] and [Design.SnapshotKnob].
var (
	// ElectionTimeout is the election timeout of a group within one region. Every group's timeout scales with it.
	ElectionTimeout = nodes.DurationKnob("raft-election-timeout", 500*time.Millisecond, 300*time.Millisecond, time.Second,
		"time without a leader before a follower campaigns; groups that span regions scale with it")
	// Heartbeat is the interval between a leader's heartbeats.
	Heartbeat = nodes.DurationKnob("raft-heartbeat", 100*time.Millisecond, 25*time.Millisecond, 100*time.Millisecond,
		"interval between a leader's heartbeats")
	// SnapshotEntries is the number of log entries between snapshots.
	SnapshotEntries = nodes.IntKnob("raft-snapshot-entries", 200, 20, 5000, "log entries between snapshots")
	// TransferBytes is the size of one part of a bulk transfer, such as a snapshot.
	TransferBytes = limits.Transfer
	// GatewayRetry is the time without a reply after which a gateway tries another member of a group within its region. It
	// is rounded down to 50 ms. It has no effect on requests for which [Design.Patience] gives a time.
	GatewayRetry = nodes.DurationKnob("gateway-retry", 200*time.Millisecond, 150*time.Millisecond, 300*time.Millisecond,
		"time without a reply, plus two round trips, before a node forwards a request to another replica")
)

// Knobs of flow control. Their ranges leave a group enough throughput for the labs' workloads across regions.
var (
	appendBytes = nodes.IntKnob("raft-append-bytes", 256<<10, 16<<10, 1<<20,
		"bytes of entries in one append message")
	appendsInFlight = nodes.IntKnob("raft-appends-in-flight", 256, 32, 1024,
		"unacknowledged append messages to one follower")
	catchUpEntries = nodes.IntKnob("raft-catch-up-entries", 64, 16, 256,
		"committed entries that a replica may lack to become a voter or the leader")
	entriesInFlight = nodes.IntKnob("raft-entries-in-flight", 8, 4, 64,
		"uncommitted entries after which a leader collects requests into a batch")
	batchRequests = nodes.IntKnob("raft-batch-requests", 64, 16, 256,
		"requests in one log entry")
)

// batchKnob returns batchRequests with the design's default.
func (d Design) batchKnob() nodes.Knob { return withDefault(batchRequests, int64(d.Batch)) }

// HeartbeatKnob returns [Heartbeat] with the design's default.
func (d Design) HeartbeatKnob() nodes.Knob { return withDefault(Heartbeat, int64(d.Heartbeat)) }

// SnapshotKnob returns [SnapshotEntries] with the design's default.
func (d Design) SnapshotKnob() nodes.Knob {
	return withDefault(SnapshotEntries, int64(d.SnapshotEvery))
}

// withDefault returns k with another default, and with a range that includes it. A value of 0 or less changes nothing.
func withDefault(k nodes.Knob, value int64) nodes.Knob {
	if value > 0 {
		k.Default, k.Min, k.Max = value, min(k.Min, value), max(k.Max, value)
	}
	return k
}

// knobs returns the shared knobs, followed by the design's own.
func (d Design) knobs() []nodes.Knob {
	all := []nodes.Knob{ElectionTimeout, d.HeartbeatKnob(), d.SnapshotKnob(), appendBytes, appendsInFlight, catchUpEntries}
	all = append(all, TransferBytes)
	if d.Batch != 1 {
		all = append(all, entriesInFlight, d.batchKnob())
	}
	all = append(all, GatewayRetry)
	if d.DetectsLostDisk {
		all = append(all, founding.FirstBoot)
	}
	return slices.Concat(all, d.Knobs)
}

// scaledElection returns a group's election timeout, scaled by the [ElectionTimeout] setting. usual is the timeout at
// the default setting, and far is the longest round-trip time. A lower setting does not shorten the part of the timeout
// that covers round trips, because candidates would then split the vote.
func scaledElection(t nodes.Topology, usual, far time.Duration) time.Duration {
	local := ElectionTimeout.Duration(t)
	permille := local * 1000 / time.Duration(ElectionTimeout.Default)
	return max(usual*permille/1000, min(usual, local+4*far))
}
