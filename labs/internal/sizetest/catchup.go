//go:build linux

package sizetest

import (
	"time"

	"faultlab/nodes"
)

// Probes of package raftlog.
const (
	offered      = "raft: snapshot sent"
	halfReceived = "raft: half of a snapshot received"
	installed    = "raft: snapshot installed"
)

// CatchUp starts a follower that is down, and interrupts the transfer of its snapshot twice at the halfway point: first
// it kills the follower, and then the group's leader. It returns the time from the second kill until the follower has
// installed a snapshot. Both nodes are then up again. The caller checks the follower's data.
//
// Every other member must have compacted the entries that the follower lacks. Probes do not name a group, so the
// follower must need a snapshot of no other group. Half of the snapshot must exceed the bytes that may be in flight.
func (c *Cluster) CatchUp(group string, follower nodes.ID) time.Duration {
	c.tb.Helper()
	installs := c.Reached(follower, installed)
	interrupt := func(victim nodes.ID) {
		c.tb.Helper()
		c.startAndKillHalfway(follower, victim)
		if c.Reached(follower, installed) > installs {
			c.tb.Fatalf("%s installed a snapshot before %s was killed", follower, victim)
		}
	}
	interrupt(follower)
	leader := c.Leader(group)
	interrupt(leader)

	began := time.Now()
	offers := map[nodes.ID]int{}
	for _, id := range c.Running() {
		offers[id] = c.Reached(id, offered)
	}
	c.Await(follower, installed, installs+1)
	took := time.Since(began)
	if next := c.Leader(group); c.Reached(next, offered) == offers[next] {
		c.tb.Fatalf("%s had sent the whole snapshot before it was killed: %s offered none", leader, next)
	}
	c.Start(leader)
	return took
}

// startAndKillHalfway starts the follower, and kills the victim as soon as the follower has half of a snapshot.
func (c *Cluster) startAndKillHalfway(follower, victim nodes.ID) {
	c.tb.Helper()
	halves := c.Reached(follower, halfReceived)
	c.mu.Lock()
	c.nodes[follower].traps[halfReceived] = func() { c.nodes[victim].process.signal() }
	c.mu.Unlock()
	c.Start(follower)
	c.Await(follower, halfReceived, halves+1)
	c.Kill(victim)
}
