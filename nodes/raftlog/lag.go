package raftlog

import (
	"slices"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"faultlab/nodes"
	"faultlab/nodes/internal/synctime"
)

// This file extends a group's timeouts while disks are slow. A node's messages wait for up to two fsyncs: the running one
// and the next. With fixed timeouts, a candidate would abandon each election before the votes arrive, and a leader would
// step down before the replies do.
//
// A member's lag is the duration of its fsyncs. Candidates and leaders allow for their own lag, and for the lag that the
// other members report in their messages. A follower allows only for its own, so fast followers replace a slow leader.
// On busy disks, an election and its first commit take up to 12 fsyncs.

const (
	minLag = 20 * time.Millisecond // the configured timeouts allow for shorter fsyncs
	// maxPeerLag limits a reported lag, because the member may have failed since.
	maxPeerLag = 2 * time.Second
)

// lags holds the state for extending timeouts.
type lags struct {
	reported  map[uint64]time.Duration // by member, since this member last campaigned or heard from a leader; no zeros
	stretched time.Duration            // by how much a leader has delayed raft's next tick

	withdrawnIn uint64 // the last term of an election from which this member has withdrawn; see yield
	deciding    bool   // it has voted, and has not timed out since; see ignores
}

// ownLag returns the lag of this member, or 0 if its disk is fast.
func ownLag(env nodes.Env) time.Duration {
	if lag := synctime.Of(env.Disk()); lag >= minLag {
		return lag.Truncate(time.Millisecond)
	}
	return 0
}

// noteLag records the lag that a voter has reported. During an election the highest report counts: the messages that waited
// for one fsync arrive in any order, and the earliest of them was written before that fsync proved slow.
func (g *Group) noteLag(member uint64, lag time.Duration) {
	if !g.leader {
		lag = max(lag, g.reported[member])
	}
	if lag <= 0 || slices.Contains(g.conf.Learners, member) {
		delete(g.reported, member)
		return
	}
	if g.reported == nil {
		g.reported = map[uint64]time.Duration{}
	}
	g.reported[member] = min(lag, maxPeerLag)
}

// roundTripLag returns the longest time that fsyncs add to a request and its reply. It assumes that the other members are
// at least as slow as this one, because a member with an idle disk has nothing to report.
func (g *Group) roundTripLag(env nodes.Env) time.Duration {
	own := ownLag(env)
	peer := own
	for _, lag := range g.reported {
		peer = max(peer, lag)
	}
	return 2*own + 2*peer
}

// tick advances a leader's clock. While disks are slow, it replaces some of raft's ticks by heartbeats alone, which extends
// Config.QuorumTimeout by roundTripLag.
func (g *Group) tick(env nodes.Env) {
	for i := range g.followers {
		f := &g.followers[i]
		overdue := time.Duration(g.ticks-f.answered-g.cfg.quorumTicks()) * g.cfg.Tick
		if overdue > 2*g.reported[f.id] {
			delete(g.reported, f.id) // its disk does not explain its silence
		}
	}
	if g.stretched < g.roundTripLag(env)/time.Duration(g.cfg.quorumTicks()) {
		g.stretched += g.cfg.Tick
		_ = g.rn.Step(raftpb.Message{Type: raftpb.MsgBeat, From: raft.LocalAppendThread}) // raft requires a local sender
		return
	}
	g.stretched = 0
	g.rn.Tick()
}
