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

// addSettings puts the values of a leader with this tuning into a command. A retention period extends the default
// idempotency window: a receipt is found by its key, so the key must last as long as the entry.
func (t *Tuning) addSettings(c *command) {
	period := t.KeyWindow
	if period == Retention {
		period = max(period, t.RetentionPeriod)
	}
	c.KeyPeriod = int64(period)
	c.KeptSegments = t.KeptSegments
}

// unlogged returns the settings for the commands of earlier versions, if a node with this tuning wrote them.
func (t Tuning) unlogged() settings { return settings{t.KeyWindow, int(t.KeptSegments)} }

// useSettings switches to the settings of a command.
func (m *machine) useSettings(c *command) {
	m.keyPeriod = cmp.Or(time.Duration(c.KeyPeriod), m.first.keyPeriod)
	m.keptSegments = cmp.Or(int(c.KeptSegments), m.first.keptSegments)
	m.trimMarks()
}
