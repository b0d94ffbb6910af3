package raftlog

import (
	"faultlab/nodes"
	"faultlab/nodes/internal/founding"
)

// A standby is the state of a member with an empty log whose owner has not yet decided whether the member is new or has
// lost its disk. Such a member writes nothing and sends nothing.
type standby struct {
	// The last message is handled after the wait. Members end their waits at slightly different times, and the first
	// election would otherwise often time out.
	from nodes.ID
	last Raft
}

// bind sets the functions of c, which package founding documents.
func (g *Group) bind(c *founding.Control) {
	c.Waiting = func() bool { return g.standby != nil }
	c.Started = func() bool { return g.hard.Term > foundingTerm || returned(g.id) }
	c.Found = func(env nodes.Env) {
		g.found(env, true)
		g.endStandby(env)
	}
	c.Rejoin = func(env nodes.Env) {
		g.rejoin(env)
		g.endStandby(env)
	}
}

// waits reports whether the member's owner decides how a member with an empty log starts.
func (c *Config) waits() bool { return c.Founding != nil && c.Founding.Waits }

func (g *Group) endStandby(env nodes.Env) {
	s := g.standby
	g.standby = nil
	makeDurable(env, []*Group{g})
	if s.from != "" {
		g.step(env, s.from, s.last)
	}
	g.logs.touch(g)
}
