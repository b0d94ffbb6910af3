// Package synctime lets a runtime report how slow a node's disk is, so that the node can extend its timeouts.
package synctime

import (
	"time"

	"faultlab/nodes"
)

// memory is how long a completed fsync counts if no other follows it. An idle disk may have recovered meanwhile. On a
// real node, a pause during an fsync looks like a slow fsync, and so counts for this long after the pause.
const memory = 3 * time.Second

// A Reporter is a [nodes.Disk] that times its fsyncs with a [Meter].
type Reporter interface{ SyncTime() time.Duration }

// Of returns how long the fsyncs of a disk currently take, or 0 if the disk does not report it.
func Of(d nodes.Disk) time.Duration {
	if r, ok := d.(Reporter); ok {
		return r.SyncTime()
	}
	return 0
}

// A Meter times fsyncs, of which one runs at a time. Its parameters now are readings of one monotonic clock.
type Meter struct{ started, ended, took time.Duration }

// Start records the start of an fsync.
func (m *Meter) Start(now time.Duration) { m.started = now }

// End records the completion of an fsync.
func (m *Meter) End(now time.Duration) {
	m.ended = now
	m.took = now - m.started
}

// Recent returns the duration of the last fsync, unless it is too old, or the age of the running fsync if that is longer.
func (m *Meter) Recent(now time.Duration, running bool) (d time.Duration) {
	if now-m.ended <= memory {
		d = m.took
	}
	if running {
		d = max(d, now-m.started)
	}
	return d
}
