package raftlog

import (
	"slices"

	"faultlab/nodes"
)

// A Seeker tracks the leaders of Raft groups, and chooses the next member to try if a leader is unknown. This node need
// not belong to the groups. The results are only hints, so a member that gets a request and is not the leader must say
// so.
type Seeker struct {
	hints map[string]nodes.ID // the last known leader, or the next member to try
	fresh map[string]bool     // the hint came from a member of the group and has not been tried
}

// NewSeeker returns a Seeker without hints.
func NewSeeker() *Seeker { return &Seeker{hints: map[string]nodes.ID{}, fresh: map[string]bool{}} }

// Heard records the leader of a group.
func (s *Seeker) Heard(group string, leader nodes.ID) {
	s.hints[group] = leader
	s.fresh[group] = true
}

// Leader returns the most likely leader of a group. g is this node's membership in the group, or nil if it has none.
func (s *Seeker) Leader(name string, g *Group, voters []nodes.ID) nodes.ID {
	if g != nil && g.Leader() != "" {
		return g.Leader()
	}
	if id := s.hints[name]; id != "" {
		return id
	}
	return voters[0]
}

// Rotate makes the next voter the presumed leader, after a request has timed out. If the presumed leader has not been
// tried yet, it stays unchanged.
func (s *Seeker) Rotate(name string, g *Group, voters []nodes.ID) {
	was, fresh := s.Leader(name, g, voters), s.fresh[name]
	delete(s.fresh, name)
	if !fresh {
		s.hints[name] = voters[(slices.Index(voters, was)+1)%len(voters)]
	}
}
