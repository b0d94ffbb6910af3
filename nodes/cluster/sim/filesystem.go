package sim

import (
	"slices"

	"faultlab/nodes"
)

// This file has extra disk methods for nodes that store a whole file system in one log. Such nodes model the loss of
// unsynced data themselves. Package guest calls the methods through an interface.

// Outages returns how often the disk has lost power.
func (d *disk) Outages() uint64 { return d.outages }

// DroppedAllSince reports whether a power loss after the first n had to drop all unsynced data.
func (d *disk) DroppedAllSince(n uint64) bool { return d.lastDropAll > n }

// Discarded records that the last power loss discarded data.
func (d *disk) Discarded() {
	if d.lastDiscard != d.outages {
		d.lastDiscard = d.outages
		d.discards++
	}
}

// CutOnlyBefore restricts where a power loss may truncate the named log: only just before a record for which match
// returns true.
func (d *disk) CutOnlyBefore(name string, match func(record []byte) bool) {
	d.Log(name).(*log).cutBefore = match
}

// FailsFsync reports whether the disk has the fault nodes.FailedFsync.
func (d *disk) FailsFsync() bool { return slices.Contains(d.failing, nodes.FailedFsync) }

// Stop stops the node, as a failed Sync does. The node restarts when the disk fault is healed, or immediately if it
// already has been.
func (d *disk) Stop() {
	m := d.m
	m.stop(nodes.FailedFsync)
	if len(d.failing) == 0 {
		m.c.push(m.c.now, event{kind: bootEvent, node: m.index, gen: m.life})
	}
}
