package raftlog

import (
	"bytes"
	"hash/crc32"
	"io"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/internal/filelog"
)

// This file writes a snapshot in the background, while the member continues to apply entries. A real node encodes the
// state in another goroutine. The simulator encodes it after a delay, so that faults and entries fall in between too.

// draftPoll is the interval at which a member checks whether a draft has been written.
const draftPoll = 10 * time.Millisecond

// A freezer is a [Machine] whose snapshots can be written in the background.
type freezer interface {
	Freeze() (write func(io.Writer), saved func(nodes.Env))
}

// A draft is a snapshot that is being written.
type draft struct {
	base     base
	upTo     uint64 // the last record that it replaces
	logBytes int    // the group's growth when it started
	write    func(io.Writer)
	saved    func(nodes.Env)
	offer    Offer // the writing goroutine owns this field until the draft is committed
}

// Write adds bytes of the state to the draft's size and checksum.
func (d *draft) Write(p []byte) (int, error) {
	d.offer.Size += len(p)
	d.offer.Sum = crc32.Update(d.offer.Sum, crc32.IEEETable, p)
	return len(p), nil
}

// startDraft starts a snapshot in the background. It returns false if the machine does not support that.
func (g *Group) startDraft(env nodes.Env, b base) bool {
	m, ok := g.machine.(freezer)
	if !ok {
		return false
	}
	write, saved := m.Freeze()
	if write == nil {
		return false
	}
	d := &draft{b, g.disk.replaceable(b), g.bytes, write, saved, Offer{Index: b.index}}
	if log, ok := g.disk.log.(filelog.Log); ok {
		head := b.encode()
		log.PrepareSnapshot(d.upTo, func(w io.Writer) {
			_, _ = w.Write(head) // the log records errors
			write(io.MultiWriter(d, w))
		})
	}
	g.draft = d
	env.After(draftPoll, g.timer+draftTimer)
	return true
}

func (g *Group) pollDraft(env nodes.Env) {
	if log, ok := g.disk.log.(filelog.Log); ok && g.draft != nil && !log.SnapshotPrepared() {
		env.After(draftPoll, g.timer+draftTimer)
		return
	}
	g.commitDraft(env)
	g.snapshotIfDue(env)
}

// commitDraft waits for the draft, if there is one, and makes it the member's snapshot.
func (g *Group) commitDraft(env nodes.Env) {
	d := g.draft
	if d == nil {
		return
	}
	g.draft = nil
	if log, ok := g.disk.log.(filelog.Log); ok {
		log.CommitSnapshot()
		g.disk.replaced(d.upTo, len(d.base.encode()))
		g.storage.compact(d.base, nil)
		g.saved = d.offer
	} else {
		var machine bytes.Buffer
		machine.Grow(g.saved.Size + g.saved.Size/8) // the state is usually about as large as in the last snapshot
		d.write(&machine)
		g.keep(d.base, g.disk.snapshot(d.base, d.upTo, machine.Bytes()))
	}
	d.saved(env)
	g.snapshotTaken(env, d.logBytes)
}
