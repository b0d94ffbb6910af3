package raftlog

import (
	"slices"

	"go.etcd.io/raft/v3/raftpb"

	"faultlab/nodes"
)

// start recovers the group from its log, or creates a new log. It reports whether a sync is needed.
func (g *Group) start(env nodes.Env) (sync bool) {
	g.disk = disk{log: env.Disk().Log(g.cfg.Name)}
	b, entries, machine, err := g.disk.recover()
	switch {
	case err == nil:
		if b.index > 0 {
			g.machine.Restore(b.index, machine)
		}
	case err == errFresh && (env.Boot() != nodes.Replaced || g.cfg.Reformats):
		// A member that never voted or acknowledged an entry may start with a new log, even if this is not its first
		// boot.
		b, machine = g.founding(env.ID())
		g.disk.create(b, machine)
	default:
		b, entries, machine = base{id: g.logs.peers.fresh(env.ID(), env.Rand().Uint32())}, nil, nil
		g.disk.create(b, nil)
		env.Reached("raft: rejoining without a disk")
	}
	g.id = b.id
	g.storage = &storage{hard: b.hard}
	g.storage.hard.Commit = max(b.hard.Commit, b.index) // raft panics otherwise; a commit index is never synced by itself
	g.keep(b, machine)
	g.storage.entries = entries
	for i := range entries {
		if entries[i].Index > b.index {
			g.grow(entries[i].Size())
		}
	}
	g.open()
	g.follow(env)
	if err == errFresh && env.Boot() == nodes.New && g.cfg.Voters[0] == env.ID() {
		_ = g.rn.Campaign()
	}
	return err != nil
}

// founding returns the initial content of a log. On a voter, that is a snapshot of the machine before any entry, which is the
// same on all voters. On other nodes the log is empty until a leader sends a snapshot.
func (g *Group) founding(self nodes.ID) (b base, machine []byte) {
	b.id = g.logs.peers.first(self)
	if !slices.Contains(g.cfg.Voters, self) {
		return b, nil
	}
	b.hard = raftpb.HardState{Term: 1, Commit: 1}
	b.index, b.term, b.tail, b.tailTerm = 1, 1, 1, 1
	for _, v := range g.cfg.Voters {
		b.conf.Voters = append(b.conf.Voters, g.logs.peers.first(v))
	}
	return b, g.machine.Snapshot()
}

// durable returns the hard state to write to disk.
func (g *Group) durable() raftpb.HardState {
	if g.cfg.UnsyncedVote {
		return raftpb.HardState{Term: 1, Commit: g.hard.Commit}
	}
	return g.hard
}
