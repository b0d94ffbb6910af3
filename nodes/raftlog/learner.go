package raftlog

import (
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"

	"faultlab/internal/spelling"
	"faultlab/nodes"
)

// This file decides when a learner becomes a voter: its log must keep up with the leader's, and its machine must have
// the data that snapshots leave out. The learner reports the latter in its replies to appends and heartbeats. Those
// replies wait for its disk, unlike its log lines.

// A copyingMachine is a [Machine] that copies some of its data from other members after Restore.
type copyingMachine interface{ Complete() bool }

// A report says whether a member's machine lacks data. The index orders reports, because a machine that was complete
// lacks data again after a snapshot. The zero value is no report.
type report struct {
	Applied uint64 `json:"applied,omitempty"`
	Lacks   bool   `json:"lacks,omitempty"`
}

// report returns the report for a reply to the leader.
func (g *Group) report() report {
	m, copies := g.machine.(copyingMachine)
	switch {
	case !copies:
	case !raft.IsEmptySnap(g.rd.Snapshot): // the reply precedes Restore
		return report{Applied: g.rd.Snapshot.Metadata.Index, Lacks: true}
	case !m.Complete():
		return report{Applied: g.applied, Lacks: true}
	case g.unannounced || !slices.Contains(g.conf.Voters, g.id):
		return report{Applied: g.applied}
	}
	return report{}
}

// noteReport records a member's report at the leader.
func (g *Group) noteReport(from uint64, r report) {
	if !g.leader || r == (report{}) {
		return
	}
	if f := g.follower(from); r.Applied >= f.report.Applied {
		f.report = r
	}
}

// promotable reports whether a learner may become a voter. In a busy group, a distant learner always lacks more than
// Config.CatchUpEntries. It then suffices to reach a recent commit index (Ongaro's thesis, section 4.2.1).
func (g *Group) promotable(id uint64, p tracker.Progress) bool {
	f := g.follower(id)
	keepsUp := p.State == tracker.StateReplicate && f.goal > 0 && p.Match >= f.goal
	return !f.report.Lacks && (keepsUp || g.near(p))
}

// settle proposes an empty entry after a returned member's promotion. A member applies a promotion only once it knows
// that the promotion is committed. Until then it requests votes from the earlier voters alone, so it cannot win if one
// of two has lost its disk. If it has the longest log, no other member can win either.
//
// The empty entry is stored together with a commit index that includes the promotion. Once the entry is committed, the
// member with the longest log therefore knows of the promotion. A new leader's first entry has the same effect.
func (g *Group) settle() {
	last, _ := g.storage.LastIndex()
	g.settling = last + 1
	g.proposals = append(g.proposals, raftpb.Entry{})
	g.logs.touch(g)
}

// unsettled reports whether a leader considers it too early to replace another disk after that of a member.
func (g *Group) unsettled(id uint64) bool {
	if !returned(id) {
		return false
	}
	promoted := g.leading && g.applied >= g.settling && slices.Contains(g.conf.Voters, id)
	return !promoted || id != g.id && g.follower(id).report.Lacks
}

// announceVote logs that a member that lost its disk is a voter again. Operators then replace the next disk, so it is
// called only if the leader does not report [Group.unsettled]. The member checks its own state too, because the leader
// may have sent another snapshot since.
func (g *Group) announceVote(env nodes.Env) {
	if g.unannounced && slices.Contains(g.conf.Voters, g.id) && !g.report().Lacks {
		g.unannounced = false
		env.Logf("%s: this node is a voter again", g.cfg.Name)
		awaited := func(other *Group) bool {
			return (other.unannounced || other.standby != nil) && slices.Contains(other.cfg.Voters, env.ID())
		}
		if !slices.ContainsFunc(g.logs.groups, awaited) {
			env.Reached(spelling.Rejoined)
		}
	}
}
