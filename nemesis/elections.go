package nemesis

import (
	"slices"

	"faultlab/nodes"
)

// This file tracks the leaders of a system that reports its elections, for a schedule with cues.

// An election is the last that a consensus group reported.
type election struct {
	leader nodes.ID
	term   uint64
}

// Elected reports that a node has become the leader of a consensus group. Reports may arrive in any order. They replace
// the inference of new leaders from messages, which mistakes the leaders of several groups for successors.
func (p *Player) Elected(group string, id nodes.ID, term uint64) {
	if term <= p.elections[group].term {
		return
	}
	_, replaces := p.elections[group]
	p.elections[group] = election{id, term}
	if c := p.cued; c != nil && replaces {
		c.traffic.leader = id
		c.count(c.waiting, cueNewLeader, id)
	}
}

// AwaitsElection reports whether a schedule with cues keeps the reported leader of some group down, paused or cut off.
// Other groups may make progress meanwhile, which must not be mistaken for a failover.
func (p *Player) AwaitsElection() bool {
	if p.cued == nil {
		return false
	}
	absent := p.cued.cutOff()
	for _, e := range p.elections {
		if slices.Contains(absent, e.leader) {
			return true
		}
	}
	return false
}
