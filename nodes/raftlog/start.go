package raftlog

import (
	"slices"

	"go.etcd.io/raft/v3/raftpb"

	"faultlab/internal/spelling"
	"faultlab/nodes"
)

// foundingTerm is the term of the initial members. They leave it only after a majority has granted a pre-vote.
const foundingTerm = 1

// start recovers the group from its log, or creates a new log. It reports whether a sync is needed.
func (g *Group) start(env nodes.Env) (sync bool) {
	g.disk = disk{log: env.Disk().Log(g.cfg.Name)}
	b, entries, machine, err := g.disk.recover()
	switch boot := env.Boot(); {
	case err == nil:
		if g.logs.peers.node(b.id) != env.ID() {
			g.refuse("the list of nodes is fixed for the life of a cluster: this node's log has it at position %d, "+
				"but the topology at position %d", b.id&(1<<placeBits-1), g.logs.peers.first(env.ID()))
		}
		g.identifyOldLog(env, b.hard.Term)
		if b.index > 0 {
			g.machine.Restore(b.index, machine)
		}
		g.load(env, b, entries, machine)
		return false
	case err != errFresh, boot == nodes.Replaced && !g.cfg.Reformats:
		g.rejoin(env)
	case g.cfg.waits() && boot != nodes.New && !g.cfg.Reformats:
		g.standby = new(standby)
		g.load(env, base{id: g.logs.peers.first(env.ID())}, nil, nil)
		return false
	default:
		// A member that never voted or acknowledged an entry may start with a new log, even if this is not its first
		// boot.
		g.found(env, boot == nodes.New)
	}
	return true
}

// found creates the log of an initial member. If campaign is true, the first voter campaigns immediately.
func (g *Group) found(env nodes.Env, campaign bool) {
	b, machine := g.founding(env.ID())
	g.identifyNewLog(env, b.hard.Term == foundingTerm)
	g.disk.create(b, machine)
	g.load(env, b, nil, machine)
	if campaign && g.cfg.Voters[0] == env.ID() {
		_ = g.rn.Campaign()
	}
}

// rejoin creates the log of a member that takes a new Raft id. See [peers].
func (g *Group) rejoin(env nodes.Env) {
	b := base{id: g.logs.peers.fresh(env.ID(), env.Rand().Uint32())}
	g.identifyNewLog(env, false)
	g.disk.create(b, nil)
	env.Reached(spelling.Rejoining)
	g.load(env, b, nil, nil)
}

// load starts the member as a follower with the given log.
func (g *Group) load(env nodes.Env, b base, entries []raftpb.Entry, machine []byte) {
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
}

// founding returns the initial content of a log. On a voter, that is a snapshot of the machine before any entry, which is the
// same on all voters. On other nodes the log is empty until a leader sends a snapshot.
func (g *Group) founding(self nodes.ID) (b base, machine []byte) {
	b.id = g.logs.peers.first(self)
	if !slices.Contains(g.cfg.Voters, self) {
		return b, nil
	}
	b.hard = raftpb.HardState{Term: foundingTerm, Commit: 1}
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
