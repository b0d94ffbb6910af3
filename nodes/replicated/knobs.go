package replicated

import (
	"time"

	"faultlab/nodes"
)

// Knobs that every design has. A design may choose its own default for the heartbeat and the snapshot interval, so read
// those two from [Design.HeartbeatKnob] and [Design.SnapshotKnob] where the default matters.
var (
	// ElectionTimeout is the election timeout of a group within one region. Every group's timeout scales with it.
	ElectionTimeout = nodes.DurationKnob("raft-election-timeout", 500*time.Millisecond, 300*time.Millisecond, time.Second,
		"time without a leader before a follower campaigns; groups that span regions scale with it")
	// Heartbeat is the interval between a leader's heartbeats.
	Heartbeat = nodes.DurationKnob("raft-heartbeat", 100*time.Millisecond, 25*time.Millisecond, 100*time.Millisecond,
		"interval between a leader's heartbeats")
	// SnapshotEntries is the number of log entries between snapshots.
	SnapshotEntries = nodes.IntKnob("raft-snapshot-entries", 200, 20, 5000, "log entries between snapshots")
)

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
	return append([]nodes.Knob{ElectionTimeout, d.HeartbeatKnob(), d.SnapshotKnob()}, d.Knobs...)
}

// scaledElection returns a group's election timeout under [ElectionTimeout], given its timeout at the knob's default.
func scaledElection(t nodes.Topology, usual time.Duration) time.Duration {
	permille := ElectionTimeout.Duration(t) * 1000 / time.Duration(ElectionTimeout.Default)
	return usual * permille / 1000
}
