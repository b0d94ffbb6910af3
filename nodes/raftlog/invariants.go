package raftlog

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"math"
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
)

// This file holds the invariants of a member: its state agrees with raft's and with its disk, and it sends nothing that
// depends on an unsynced write. A violation is our bug, so it panics.

func (g *Group) broken(format string, values ...any) {
	panic(fmt.Sprintf("raftlog: group %s: ", g.cfg.Name) + fmt.Sprintf(format, values...))
}

// A shadow holds extra state that only the invariant checks read.
type shadow struct {
	proven    uint64 // the last read that a quorum has confirmed
	writes    int    // records written in this boot
	snapshots int    // snapshots taken in this boot
	diskDue   bool   // checkDisk reads the disk at the next timer
}

// synced notes that all writes of the groups are durable.
func synced(all []*Group) {
	for _, g := range all {
		g.disk.owes = false
	}
}

// checkSynced panics if the member is about to send or apply something while a write is not durable.
func (g *Group) checkSynced() {
	if g.disk.owes && !g.cfg.Unsynced {
		g.broken("about to send before record %d is synced", g.disk.last)
	}
}

// checkNext panics if an entry is skipped or applied twice.
func (g *Group) checkNext(e *raftpb.Entry) {
	if e.Index != g.applied+1 {
		g.broken("applying entry %d after entry %d", e.Index, g.applied)
	}
}

// checkIdle panics if a group still has work after a flush, or has no timer. It would stall until the next message.
func checkIdle(all []*Group) {
	for _, g := range all {
		switch {
		case g.rn.HasReady(), len(g.asking) > 0:
			g.broken("work is left after a flush")
		case g.armed == 0, g.leader && g.armed != g.cfg.Tick:
			g.broken("the timer does not fit the role: it is set to %v, and leader is %t", g.armed, g.leader)
		}
	}
}

// proves notes that a quorum has confirmed a read.
func (g *Group) proves(s *raft.ReadState) {
	g.proven = max(g.proven, binary.BigEndian.Uint64(s.RequestCtx))
}

// checkAnswers panics if a read is about to be answered before a quorum has confirmed it, or before its entry is applied.
func (g *Group) checkAnswers(r *read) {
	if r.context > g.proven || r.index > g.applied {
		g.broken("answering read %d at entry %d, but only read %d is confirmed and entry %d is applied",
			r.context, r.index, g.proven, g.applied)
	}
}

// checkLeader panics if the leader's own bookkeeping disagrees with raft's. It is called at each tick.
func (g *Group) checkLeader() {
	if term, _ := g.storage.Term(g.applied); term == g.hard.Term && !g.leading {
		g.broken("entry %d of this leader's term is applied, but the machine was not told that it leads", g.applied)
	}
	if g.rn.BasicStatus().RaftState != raft.StateLeader {
		return // it stepped down at this tick, and raft has reset the followers' progress
	}
	g.rn.WithProgress(func(id uint64, _ raft.ProgressType, p tracker.Progress) {
		for i := range g.followers {
			if f := &g.followers[i]; f.id == id && f.matched > p.Match {
				g.broken("%s is recorded with entry %d, but raft knows only of entry %d", g.logs.peers.node(id), f.matched, p.Match)
			}
		}
	})
}

// checkAgrees panics if the member's leader or hard state differs from raft's, or its log from its disk.
func (g *Group) checkAgrees() {
	if s := g.rn.BasicStatus(); s.Lead != g.lead || s.HardState != g.hard {
		g.broken("raft has leader %q and state %v, but the member has %q and %v",
			g.logs.peers.node(s.Lead), s.HardState, g.logs.peers.node(g.lead), g.hard)
	}
	if g.diskDue {
		g.diskDue = false
		g.checkDisk()
	}
}

// checkMembers panics if the member's configuration differs from raft's.
func (g *Group) checkMembers() {
	config := g.rn.Status().Config
	unknown := slices.ContainsFunc(g.conf.Voters, func(id uint64) bool {
		_, known := config.Voters[0][id]
		return !known
	})
	if unknown || len(g.conf.Voters) != len(config.Voters[0]) || len(g.conf.Learners) != len(config.Learners) {
		g.broken("raft has the members %v, but the member has %v", config, g.conf)
	}
}

// noteWrite schedules checkDisk after a few writes, since reading the whole log after each would be too slow.
func (g *Group) noteWrite() {
	g.writes++
	switch g.writes {
	case 1, 4, 16, 64: // a long log from an earlier boot is read once, by one member in three
		g.diskDue = g.diskDue || len(g.disk.marks) <= 2*g.writes || g.writes == 4 && g.id%3 == 0
	}
}

// noteSnapshot schedules [Group.checkDisk] after the second snapshot, which is the first to replace another. Only
// members whose Raft id is a multiple of 3 do this check.
func (g *Group) noteSnapshot() {
	g.snapshots++
	g.diskDue = g.diskDue || g.snapshots == 2 && g.id%3 == 0
}

// checkDisk panics if a restart would not recover the member's current state. It skips a disk that is large or
// cannot be read.
func (g *Group) checkDisk() {
	if g.cfg.Unsynced || g.cfg.UnsyncedVote || g.cfg.Reformats || g.stored() > largeBytes {
		return
	}
	if _, _, _, err := g.disk.log.Read(); err != nil {
		return
	}
	d := disk{log: g.disk.log}
	b, entries, machine, err := d.recover()
	if err == errFresh {
		return // a test's disk keeps nothing
	}
	if err != nil {
		g.broken("the disk cannot be recovered: %v", err)
	}
	if b.id != g.id || b.hard.Term != g.hard.Term || b.hard.Vote != g.hard.Vote {
		g.broken("member %d has the state %v, but its disk has member %d with %v", g.id, g.hard, b.id, b.hard)
	}
	if d.last != g.disk.last || !slices.Equal(d.marks, g.disk.marks) {
		g.broken("the disk has records %v up to %d, but the member expects %v up to %d", d.marks, d.last, g.disk.marks, g.disk.last)
	}
	first, _ := g.storage.FirstIndex()
	last, _ := g.storage.LastIndex()
	snap, _ := g.storage.Snapshot()
	kept, _ := g.storage.Entries(first, last+1, math.MaxUint64)
	meta := snap.Metadata
	onDisk := Offer{Index: b.index, Size: len(machine), Sum: crc32.ChecksumIEEE(machine)}
	switch {
	case b.tail+1 != first || len(entries) != len(kept):
		g.broken("the member has entries %d to %d, but its disk has %d entries from %d", first, last, len(entries), b.tail+1)
	case b.index != meta.Index || b.term != meta.Term || onDisk != g.saved || b.conf.Equivalent(meta.ConfState) != nil:
		g.broken("the member's snapshot at entry %d differs from the disk's at entry %d", meta.Index, b.index)
	}
	for i, e := range entries {
		if k := &kept[i]; e.Index != k.Index || e.Term != k.Term || e.Type != k.Type || !bytes.Equal(e.Data, k.Data) {
			g.broken("entry %d differs on the disk", k.Index)
		}
	}
}
