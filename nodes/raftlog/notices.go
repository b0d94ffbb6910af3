package raftlog

import (
	"go.etcd.io/raft/v3"

	"faultlab/nodes"
)

// This file logs elections, snapshots and changes of members for the operator of a real node.

// An operatorLog is an Env of a real node. The simulator's Env is not one, because its trace has the same facts.
type operatorLog interface {
	Noticef(format string, args ...any)
}

// logRole logs a change of the leader or of this member's role. Call it before the group records the change.
func (g *Group) logRole(env nodes.Env, s *raft.SoftState) {
	log, ok := env.(operatorLog)
	switch {
	case !ok:
	case s.RaftState == raft.StateLeader:
		log.Noticef("%s: this node was elected leader in term %d", g.cfg.Name, g.hard.Term)
	case s.Lead != raft.None:
		log.Noticef("%s: %s is the leader in term %d", g.cfg.Name, g.logs.peers.node(s.Lead), g.hard.Term)
	case g.leader:
		log.Noticef("%s: this node stepped down as leader", g.cfg.Name)
	case s.RaftState == raft.StateCandidate:
		log.Noticef("%s: this node started an election for term %d", g.cfg.Name, g.hard.Term)
	case g.lead != raft.None:
		log.Noticef("%s: lost the leader %s", g.cfg.Name, g.logs.peers.node(g.lead))
	}
}

// logSnapshot logs the snapshot that this member has just stored. verb is "took" or "installed".
func (g *Group) logSnapshot(env nodes.Env, verb string) {
	if log, ok := env.(operatorLog); ok {
		snap, _ := g.storage.Snapshot()
		log.Noticef("%s: %s a snapshot at entry %d", g.cfg.Name, verb, snap.Metadata.Index)
	}
}

func (g *Group) logMembers(env nodes.Env) {
	if log, ok := env.(operatorLog); ok {
		log.Noticef("%s: members changed at entry %d: voters %v, learners %v", g.cfg.Name, g.seated, g.Voters(), g.Learners())
	}
}
