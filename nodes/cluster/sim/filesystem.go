package sim

import (
	"slices"

	"faultlab/nodes"
)

// This file has the methods of a disk for a node that keeps a file system in a log, and models the loss of unsynced
// data itself. Package guest finds them through an interface.

// Outages returns how often the disk has lost power.
func (d *disk) Outages() uint64 { return d.outages }

// CutOnlyBefore makes a power loss cut the named log only before a record that matches.
func (d *disk) CutOnlyBefore(name string, match func(record []byte) bool) {
	d.Log(name).(*log).cutBefore = match
}

// FailsFsync reports whether the disk has the fault nodes.FailedFsync.
func (d *disk) FailsFsync() bool { return slices.Contains(d.failing, nodes.FailedFsync) }

// Stop stops the node as a failed Sync does. Healing the fault boots the node; if the fault is over, it boots now.
func (d *disk) Stop() {
	m := d.m
	m.stop(nodes.FailedFsync)
	if len(d.failing) == 0 {
		m.c.push(m.c.now, event{kind: bootEvent, node: m.index, gen: m.life})
	}
}
