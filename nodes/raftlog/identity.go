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

// pickToken adds a token for this member's position to the identity.
func (g *Group) pickToken(env nodes.Env) {
	c := g.cfg.Founding
	c.Identity = c.Identity.Merge(founding.Token(uint16(g.logs.peers.first(env.ID())), c.Random))
}

// identifyNewLog saves the identity before a log is created, with a token if the member is a founder. A power loss could
// otherwise leave a log without an identity, which looks like the log of an earlier release.
func (g *Group) identifyNewLog(env nodes.Env, founder bool) {
	if !g.cfg.identifies() {
		return
	}
	if founder {
		g.pickToken(env)
	}
	g.cfg.Founding.Save(env)
}

// identifyOldLog gives a token to a member whose log an earlier release wrote.
func (g *Group) identifyOldLog(env nodes.Env, term uint64) {
	if !g.cfg.identifies() || !g.cfg.Founding.Upgraded || term < foundingTerm {
		return
	}
	if term > foundingTerm {
		g.cfg.Founding.Identity = founding.Legacy
	}
	g.pickToken(env)
}

// sameFounding reports whether a message may come from this member's founding, and learns the sender's tokens.
func (g *Group) sameFounding(env nodes.Env, from nodes.ID, r Raft) bool {
	c := g.cfg.Founding
	if !g.cfg.identifies() || r.identity == c.Identity {
		return true
	}
	own := c.Identity
	if _, different := own.Compare(r.identity); different {
		if last, _ := g.storage.LastIndex(); last > 0 {
			g.rejectStranger(env, from, r.Message)
			return false
		}
		own = "" // an empty member has only heard of that founding from other nodes
	}
	if !followsElection(r.Message) {
		return true
	}
	if merged := own.Merge(r.identity); merged != c.Identity {
		c.Identity = merged
		g.pulse = nil
		c.Save(env)
	}
	return true
}

// rejectStranger handles a message from another founding. It stops the node if that founding has a leader while this
// member has none.
func (g *Group) rejectStranger(env nodes.Env, from nodes.ID, m *raftpb.Message) {
	if beforeSync(m.Type) && g.lead == raft.None {
		g.refuse("this node's folder is from another founding of the group than the log of the leader %s; "+
			"to join that leader, move the folder away and %s", from, g.cfg.startEmpty())
	}
	if g.stranger != from {
		g.stranger = from
		env.Logf("%s: ignoring %s, whose folder is from another founding of the group", g.cfg.Name, from)
	}
}

// startEmpty tells an operator how to make the member rejoin its group.
func (c *Config) startEmpty() string {
	if c.waits() {
		return "start the node with an empty folder"
	}
	return `start the node with an empty folder, and with "boot":"replaced" in its init message`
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
	const advice = "never restore one node's folder from a backup, but"
	switch last, _ := g.storage.LastIndex(); {
	case m.To == g.id && m.Commit > last:
		g.refuse("this node has acknowledged entry %d to %s, but its log ends at entry %d; %s %s",
			m.Commit, from, last, advice, g.cfg.startEmpty())
	case returned(m.To) && !returned(g.id) && last > 0:
		g.refuse("the leader %s knows that this node has replaced the log that its folder holds; %s %s",
			from, advice, g.cfg.startEmpty())
	}
}
