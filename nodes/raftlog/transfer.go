package raftlog

import (
	"hash/crc32"
	"slices"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"faultlab/nodes"
	"faultlab/nodes/internal/filelog"
)

// This file transfers a snapshot that exceeds Config.PartBytes. The sender announces it with an [Offer]. The receiver
// requests a window of parts, repeats lost requests, and verifies the checksum of the whole. The sender keeps no state
// for a receiver, so any member with the same snapshot can continue a transfer.

const (
	windowBytes    = 2 << 20 // of requested parts that have not arrived
	windowParts    = 256
	silentTicksMax = 20       // ticks without a part, after which a download is abandoned
	stalledTicks   = 3        // ticks without a part, after which any other offer replaces a download
	loadRate       = 16 << 10 // bytes per millisecond at which a slow member stores and loads a snapshot
)

// A download is a snapshot that this member is receiving.
type download struct {
	offer Offer
	from  nodes.ID
	done  func(nodes.Env, []byte)
	data  []byte

	awaited  []int // offsets of the requested parts that have not arrived, in ascending order
	next     int   // offset of the first part that has not been requested
	received int   // bytes
	highest  int   // offset of the furthest part that has arrived
	passed   int   // the value of highest at the last tick; awaited parts before it count as lost
	silent   int   // ticks since the last part
}

// Offer identifies this member's last snapshot. If whole is true, data is the snapshot, which fits in one message.
// Otherwise the receiver passes the offer to [Group.Fetch].
func (g *Group) Offer() (offer Offer, data []byte, whole bool) {
	data = g.storage.snapshot.Data
	if len(data) < g.saved.Size || len(data) > g.cfg.PartBytes {
		return g.saved, nil, false
	}
	return g.saved, data, true
}

// sendSnapshot sends raft's snapshot message, with an offer in place of large data.
func (g *Group) sendSnapshot(env nodes.Env, out Raft) {
	m := *out.Message
	// The network does not report whether a snapshot arrived, so assume that it did. Raft's next probe of the
	// follower detects a missing snapshot, which is then sent again.
	g.rn.ReportSnapshot(m.To, raft.SnapshotFinish)
	meta := m.Snapshot.Metadata
	if meta.Index != g.saved.Index || g.draft != nil && meta.Index < g.seated {
		return // a newer snapshot has replaced this one, or is about to add the current members
	}
	offer, data, whole := g.Offer()
	if !whole {
		out.Offer = &offer
	}
	m.Snapshot = &raftpb.Snapshot{Data: data, Metadata: meta}
	out.Message = &m
	env.Send(g.logs.peers.node(m.To), out)
	env.Reached("raft: snapshot sent")
}

// Fetch downloads the snapshot that another member has offered, and passes it to done. A member runs one download at
// a time, and abandons one that stalls. The caller therefore repeats Fetch with fresh offers until done is called.
func (g *Group) Fetch(env nodes.Env, from nodes.ID, offer Offer, done func(env nodes.Env, snapshot []byte)) {
	switch d := g.download; {
	case d != nil && d.offer == offer:
		d.from, d.done = from, done
	case d == nil, d.silent > stalledTicks, d.from == from && offer.Index > d.offer.Index:
		g.download = &download{offer: offer, from: from, done: done, data: make([]byte, offer.Size)}
		g.fillWindow(env)
		env.After(g.cfg.Election/2, g.timer+fetchTimer)
	}
}

// fetchFromLeader downloads the data that a leader's snapshot message lacks, and then passes the message to raft. The
// leader repeats the message after each probe that this member rejects.
func (g *Group) fetchFromLeader(env nodes.Env, from nodes.ID, m raftpb.Message, offer Offer) {
	g.Fetch(env, from, offer, func(_ nodes.Env, data []byte) {
		m.Snapshot = &raftpb.Snapshot{Data: data, Metadata: m.Snapshot.Metadata}
		_ = g.rn.Step(m) // the message may be obsolete by now
		g.logs.touch(g)
	})
}

func (g *Group) fillWindow(env nodes.Env) {
	d := g.download
	for d.next < len(d.data) && len(d.awaited) < windowParts && len(d.awaited)*g.cfg.PartBytes < windowBytes {
		g.requestPart(env, d.next)
		d.awaited = append(d.awaited, d.next)
		d.next += g.cfg.PartBytes
	}
}

func (g *Group) requestPart(env nodes.Env, offset int) {
	d := g.download
	size := min(g.cfg.PartBytes, len(d.data)-offset)
	env.Send(d.from, raftFetch{Group: g.cfg.Name, Offer: d.offer, Offset: offset, Bytes: size})
}

// retryParts handles a download's tick. While parts keep arriving, it repeats only the requests that later parts have
// overtaken, so that a slow link does not carry each part twice. When they stop, it repeats all requests once, and then
// only one per tick.
func (g *Group) retryParts(env nodes.Env) {
	d := g.download
	switch {
	case d == nil:
		return
	case d.silent >= silentTicksMax:
		env.Logf("%s: %s stopped sending a snapshot after %d of %d bytes", g.cfg.Name, d.from, d.received, len(d.data))
		g.download = nil
		return
	case d.silent > 1:
		g.requestPart(env, d.awaited[len(d.awaited)-1])
	default:
		for _, offset := range d.awaited {
			if d.silent == 1 || offset < d.passed {
				g.requestPart(env, offset)
			}
		}
	}
	d.silent++
	d.passed = d.highest
	env.After(g.cfg.Election/2, g.timer+fetchTimer)
}

// servePart replies to a request, unless the snapshot has been replaced.
func (g *Group) servePart(env nodes.Env, to nodes.ID, r raftFetch) {
	switch {
	case r.Offer != g.saved:
	case r.Corrupt:
		env.Logf("%s: %s received a corrupt snapshot from this node, which takes a new one", g.cfg.Name, to)
		g.snapshot(env)
	case r.Offset >= 0 && r.Bytes > 0 && r.Bytes <= g.saved.Size-r.Offset:
		g.serving = 2*g.cfg.Election + time.Duration(g.saved.Size/loadRate)*time.Millisecond
		env.Send(to, raftPart{Group: g.cfg.Name, Offer: r.Offer, Offset: r.Offset, Data: g.readPart(r.Offset, r.Bytes)})
	}
}

func (g *Group) readPart(offset, size int) []byte {
	if data := g.storage.snapshot.Data; data != nil {
		return data[offset : offset+size]
	}
	return g.disk.log.(filelog.Log).ReadSnapshot(g.disk.head+offset, size)
}

func (g *Group) receivePart(env nodes.Env, p raftPart) {
	d := g.download
	if d == nil || d.offer != p.Offer {
		return
	}
	i, awaited := slices.BinarySearch(d.awaited, p.Offset)
	if !awaited {
		return
	}
	d.awaited = slices.Delete(d.awaited, i, i+1)
	if half := len(d.data) / 2; d.received < half && d.received+len(p.Data) >= half {
		env.Reached("raft: half of a snapshot received")
	}
	d.received += copy(d.data[p.Offset:], p.Data)
	d.highest = max(d.highest, p.Offset)
	d.silent = 0
	g.fillWindow(env)
	if len(d.awaited) > 0 {
		return
	}
	g.download = nil
	if crc32.ChecksumIEEE(d.data) != d.offer.Sum {
		env.Send(d.from, raftFetch{Group: g.cfg.Name, Offer: d.offer, Corrupt: true})
		return
	}
	d.done(env, d.data)
}
