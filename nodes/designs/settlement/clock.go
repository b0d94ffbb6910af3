package settlement

import (
	"faultlab/nodes"
	"faultlab/nodes/internal/monotonic"
	"faultlab/nodes/pack"
)

// This file keeps the two times of a shard, which the section "Ledger time" of doc.go describes.

// offsets relate a ledger time to the shard's uptime and to the leader's wall clock. Commands and snapshots of earlier
// versions have no offsets, and then the three times are the same.
type offsets struct {
	Downtime int64 // ledger time minus uptime, in nanoseconds: the time that only wall clocks have measured
	Skew     int64 // ledger time minus the leader's wall clock, in nanoseconds
}

func (o *offsets) pack(p *pack.Pack) {
	p.Signed(&o.Downtime)
	p.Signed(&o.Skew)
}

// uptime returns the shard's uptime at its last command. No jump of a clock advances the uptime.
func (m *machine) uptime() int64 { return m.now - m.offsets.Downtime }

// elapsed reads the node's monotonic clock, in nanoseconds.
func elapsed(env nodes.Env) int64 { return int64(monotonic.Now(env)) }

// startClock continues the ledger time of the previous leader. Only the two leaders' wall clocks show how much time has
// passed since the last command, so that time counts as downtime.
func (l *leader) startClock(env nodes.Env) {
	start := max(l.now, env.Now().UnixNano()+l.offsets.Skew)
	l.origin = start - elapsed(env)
	if l.now != 0 && l.bug != wallClockPeriods {
		l.downtime = start - l.uptime()
	}
}

// ledgerTime returns the current ledger time.
func (l *leader) ledgerTime(env nodes.Env) int64 {
	if l.bug == wallClockPeriods {
		return max(l.now, env.Now().UnixNano())
	}
	return max(l.now, l.origin+elapsed(env))
}

// stamp sets the times and the settings of a command.
func (l *leader) stamp(env nodes.Env, c *command) {
	c.Now = l.ledgerTime(env)
	l.tuning.addSettings(c)
	if l.bug != wallClockPeriods {
		c.Offsets = &offsets{Downtime: l.downtime, Skew: c.Now - env.Now().UnixNano()}
	}
}
