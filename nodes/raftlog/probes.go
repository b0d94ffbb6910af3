package raftlog

import "faultlab/internal/spelling"

// Probes returns all probes that a member of a group can reach, for [nodes.System].
func Probes() []string {
	return []string{
		"raft: conflicting suffix overwritten",
		"raft: half of a snapshot received",
		"raft: members changed",
		"raft: new leader",
		spelling.Rejoining,
		"raft: snapshot installed",
		"raft: snapshot sent",
		"raft: snapshot taken",
		"raft: stepped down",
		spelling.Rejoined,
	}
}
