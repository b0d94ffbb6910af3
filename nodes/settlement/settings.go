package settlement

import (
	"cmp"
	"time"
)

// This file puts the knobs that affect a shard's state into its commands. A log therefore leads to the same state on all
// replicas and in every replay, whatever their own knobs are. Applying a command must not read machine.tuning.

// settings holds the values with which a command is applied.
type settings struct {
	keyPeriod    time.Duration // for which the payments that end in the command are kept
	keptSegments int
}

// periodUnit is the resolution of the period in command.KeyPeriod, in nanoseconds. The remainder of that field holds
// kept-segments, and is 0 in the logs of earlier versions. Those versions cannot decode a command with a further field,
// so this encoding lets a cluster be upgraded one node at a time.
const periodUnit = 8

// logged returns the command.KeyPeriod of a leader with this tuning. A retention period extends the default idempotency
// window: a receipt is found by its key, so the key must last as long as the entry.
func (t *Tuning) logged() int64 {
	period := t.KeyWindow
	if period == Retention {
		period = max(period, t.RetentionPeriod)
	}
	return (int64(period)+periodUnit-1)/periodUnit*periodUnit + int64(t.KeptSegments)
}

// unlogged returns the settings for the commands of earlier versions, if a node with this tuning wrote them.
func (t Tuning) unlogged() settings { return settings{t.KeyWindow, int(t.KeptSegments)} }

// useSettings switches to the settings of a command.
func (m *machine) useSettings(c *command) {
	m.keyPeriod = cmp.Or(time.Duration(c.KeyPeriod), m.first.keyPeriod)
	m.keptSegments = cmp.Or(int(c.KeyPeriod%periodUnit), m.first.keptSegments)
	m.trimMarks()
}
