package raftlog

import "faultlab/nodes"

// A standby is the state of a member with an empty log whose owner has not yet decided whether the member is new or has
// lost its disk. Such a member writes nothing and sends nothing.
type standby struct {
	leader nodes.ID // the last node that sent a leader's message

	// The last message is handled after the wait. Members end their waits at slightly different times, and the first
	// election would otherwise often time out.
	from nodes.ID
	last Raft
}

func (s *standby) keep(from nodes.ID, r Raft) {
	s.from, s.last = from, r
	if beforeSync(r.Message.Type) {
		s.leader = from
	}
}

// Waiting reports whether this member waits for [Group.Found] or [Group.Rejoin].
func (g *Group) Waiting() bool { return g.standby != nil }

// IgnoredLeader returns the last leader that sent a message to this member while it waits, or "".
func (g *Group) IgnoredLeader() nodes.ID {
	if g.standby == nil {
		return ""
	}
	return g.standby.leader
}

// Started reports whether this member has seen an election, or has lost a log that may have recorded one.
func (g *Group) Started() bool { return g.hard.Term > foundingTerm || returned(g.id) }

// Found makes a waiting member an initial member. No earlier member on this node may have voted or acknowledged an entry.
func (g *Group) Found(env nodes.Env) {
	g.found(env, true)
	g.endStandby(env)
}

// Rejoin makes a waiting member rejoin its group as a learner, with a new Raft id.
func (g *Group) Rejoin(env nodes.Env) {
	g.rejoin(env)
	g.endStandby(env)
}

func (g *Group) endStandby(env nodes.Env) {
	s := g.standby
	g.standby = nil
	makeDurable(env, []*Group{g})
	if s.from != "" {
		g.step(env, s.from, s.last)
	}
	g.logs.touch(g)
}
