package raftlog

import (
	"fmt"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"faultlab/nodes"
	"faultlab/nodes/internal/crashtext"
	"faultlab/nodes/internal/founding"
)

// This file keeps a member out of its group if the member's log belongs to another founding, or is an outdated copy.

// refuse stops the node because of its data folder or its configuration.
func (g *Group) refuse(format string, args ...any) {
	panic(crashtext.Refusal(g.cfg.Name + ": " + fmt.Sprintf(format, args...)))
}

// identifies reports whether the group has a [founding.Identity]. The bug Reformats has none, because it would detect
// the bug.
func (c *Config) identifies() bool { return c.Founding != nil && !c.Reformats }

// identity returns the identity that this member's messages carry.
func (g *Group) identity() founding.Identity {
	if g.cfg.Founding == nil {
		return ""
	}
	return g.cfg.Founding.Identity
}

// pickToken adds this member's token to the identity, if the member is a new founder or has just been upgraded. In both cases
// no other member knows a token for its position.
func (g *Group) pickToken(env nodes.Env) {
	if !g.cfg.identifies() {
		return
	}
	c := g.cfg.Founding
	upgraded := c.Upgraded && g.hard.Term > foundingTerm
	if upgraded {
		c.Identity = founding.Legacy
	}
	if upgraded || g.hard.Term == foundingTerm {
		c.Identity = c.Identity.Merge(founding.Token(uint16(g.logs.peers.first(env.ID())), c.Random))
	}
}

// sameFounding reports whether a message may come from this member's founding, and learns the sender's tokens. It stops the
// node if another founding has a leader while this one has none.
func (g *Group) sameFounding(env nodes.Env, from nodes.ID, r Raft) bool {
	c := g.cfg.Founding
	if !g.cfg.identifies() || r.identity == c.Identity && r.identity != "" {
		return true
	}
	if _, different := c.Identity.Compare(r.identity); different {
		if beforeSync(r.Message.Type) && g.lead == raft.None {
			g.refuse("this node's folder is from another founding of the group than the log of the leader %s; "+
				"to join that leader, move the folder away and start with an empty one", from)
		}
		if g.stranger != from {
			g.stranger = from
			env.Logf("%s: ignoring %s, whose folder is from another founding of the group", g.cfg.Name, from)
		}
		return false
	}
	if !followsElection(r.Message) {
		return true
	}
	theirs := r.identity
	if theirs == "" && r.Message.Type != raftpb.MsgVoteResp { // a voter may also have lost its identity to a disk fault
		theirs = founding.Legacy
	}
	if merged := c.Identity.Merge(theirs); merged != c.Identity {
		c.Identity = merged
		g.pulse = nil
		c.Save(env)
	}
	return true
}

// followsElection reports whether a message elects a leader, or passes between a leader and a follower. Tokens are learned
// only from such messages, because a founder that loses its disk before the first election picks another token.
func followsElection(m *raftpb.Message) bool {
	switch m.Type {
	case raftpb.MsgPreVote, raftpb.MsgPreVoteResp, raftpb.MsgVote:
		return false
	case raftpb.MsgVoteResp:
		return !m.Reject
	}
	return true
}

// refuseOutdatedLog stops the node if a leader's heartbeat shows that the log is an old copy. A heartbeat's commit index is
// at most the last index that its receiver has acknowledged. Its receiver has a later Raft id only after it lost its log.
func (g *Group) refuseOutdatedLog(from nodes.ID, m *raftpb.Message) {
	if m.Type != raftpb.MsgHeartbeat || m.Term < g.hard.Term || g.cfg.Reformats || g.cfg.Unsynced {
		return
	}
	const advice = "never restore one node's folder from a backup, but start the node with an empty folder"
	switch last, _ := g.storage.LastIndex(); {
	case m.To == g.id && m.Commit > last:
		g.refuse("this node has acknowledged entry %d to %s, but its log ends at entry %d; %s", m.Commit, from, last, advice)
	case returned(m.To) && !returned(g.id) && last > 0:
		g.refuse("the leader %s knows that this node has replaced the log that its folder holds; %s", from, advice)
	}
}
