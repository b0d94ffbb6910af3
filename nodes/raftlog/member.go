package raftlog

import (
	"fmt"
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"

	"faultlab/nodes"
)

// peers translates between nodes and Raft ids. The low 16 bits of an id are the node's position in the topology, from 1. The
// higher bits are the member's incarnation: 0 for the first, and a random number for a member that came back without its
// disk.
//
// Such a member has forgotten its votes and acknowledgements, so its old id must never be used again. It drops messages for
// the old id, and asks a leader that sends them to replace that id with the new one, as a learner ([Rejoin]). The leader
// makes it a voter once it has caught up.
type peers struct {
	ids    []nodes.ID
	places map[nodes.ID]uint64
}

const placeBits = 16

func newPeers(t nodes.Topology) peers {
	p := peers{ids: t.IDs(), places: map[nodes.ID]uint64{}}
	for i, id := range p.ids {
		p.places[id] = uint64(i) + 1
	}
	return p
}

// node returns the node that an id belongs to, or "".
func (p peers) node(id uint64) nodes.ID {
	if place := id & (1<<placeBits - 1); 0 < place && place <= uint64(len(p.ids)) {
		return p.ids[place-1]
	}
	return ""
}

// first returns the Raft id that a node has until it loses its disk.
func (p peers) first(id nodes.ID) uint64 {
	place, ok := p.places[id]
	if !ok {
		panic(fmt.Sprintf("raftlog: %s is not in the topology", id))
	}
	return place
}

// fresh returns a new Raft id for a node that has lost its disk. The id is derived from the given random number.
func (p peers) fresh(id nodes.ID, random uint32) uint64 {
	return (1+uint64(random))<<placeBits | p.first(id)
}

func returned(id uint64) bool { return id>>placeBits > 0 }

// member returns the id among ids that belongs to a node, or raft.None if there is none.
func (g *Group) member(ids []uint64, node nodes.ID) uint64 {
	for _, id := range ids {
		if g.logs.peers.node(id) == node {
			return id
		}
	}
	return raft.None
}

// Voters returns the voting members as of the last applied change, in the order of the topology.
func (g *Group) Voters() []nodes.ID { return g.names(g.conf.Voters) }

// Learners returns the members that receive the log but have no vote, in the order of the topology.
func (g *Group) Learners() []nodes.ID { return g.names(g.conf.Learners) }

// Rejoining reports whether a node is a learner that has lost its disk. It becomes a voter once it has caught up.
func (g *Group) Rejoining(node nodes.ID) bool { return returned(g.member(g.conf.Learners, node)) }

// Seated returns an index after which no membership change has been applied. It is the index of the last change, or of the
// snapshot that this member started from. It is 1 in a group that still has its initial members.
func (g *Group) Seated() uint64 { return g.seated }

func (g *Group) names(ids []uint64) []nodes.ID {
	names := make([]nodes.ID, len(ids))
	for i, id := range ids {
		names[i] = g.logs.peers.node(id)
	}
	slices.SortFunc(names, func(a, b nodes.ID) int { return int(g.logs.peers.places[a]) - int(g.logs.peers.places[b]) })
	return names
}

// AddLearner proposes to add a node of the topology as a learner, which receives the log but does not vote. The node must
// have the group in its Logs. Like any proposal, a change may be lost, and it is always lost while an earlier change is in
// progress. Learners and Voters show the result.
func (g *Group) AddLearner(env nodes.Env, node nodes.ID) error {
	if g.member(g.conf.Voters, node) != raft.None || g.member(g.conf.Learners, node) != raft.None {
		return fmt.Errorf(ErrorPrefix+"group %s: %s is a member already", g.cfg.Name, node)
	}
	return g.change(raftpb.ConfChangeSingle{Type: raftpb.ConfChangeAddLearnerNode, NodeID: g.logs.peers.first(node)})
}

// Promote proposes to make a learner a voter. Callers should wait until it has caught up.
func (g *Group) Promote(env nodes.Env, node nodes.ID) error {
	id := g.member(g.conf.Learners, node)
	if id == raft.None {
		return fmt.Errorf(ErrorPrefix+"group %s: %s is not a learner", g.cfg.Name, node)
	}
	return g.change(raftpb.ConfChangeSingle{Type: raftpb.ConfChangeAddNode, NodeID: id})
}

// Remove proposes to remove a node from the group. A leader that removes itself steps down.
func (g *Group) Remove(env nodes.Env, node nodes.ID) error {
	id := g.member(g.conf.Voters, node)
	if id == raft.None {
		id = g.member(g.conf.Learners, node)
	}
	switch {
	case id == raft.None:
		return fmt.Errorf(ErrorPrefix+"group %s: %s is not a member", g.cfg.Name, node)
	case slices.Equal(g.conf.Voters, []uint64{id}):
		return fmt.Errorf(ErrorPrefix+"group %s: %s is the last voter", g.cfg.Name, node)
	}
	return g.change(raftpb.ConfChangeSingle{Type: raftpb.ConfChangeRemoveNode, NodeID: id})
}

func (g *Group) change(changes ...raftpb.ConfChangeSingle) error {
	if !g.leader {
		return ErrNotLeader
	}
	g.logs.touch(g)
	if err := g.rn.ProposeConfChange(raftpb.ConfChangeV2{Changes: changes}); err != nil {
		return fmt.Errorf(ErrorPrefix+"group %s: changing members: %w", g.cfg.Name, err)
	}
	return nil
}

// reconfigure applies a membership change.
func (g *Group) reconfigure(env nodes.Env, e *raftpb.Entry) {
	var change raftpb.ConfChangeV2
	if e.Type == raftpb.EntryConfChange {
		panic(fmt.Sprintf("raftlog: group %s: entry %d is a ConfChange, but only ConfChangeV2 is supported",
			g.cfg.Name, e.Index))
	}
	if err := change.Unmarshal(e.Data); err != nil {
		panic(fmt.Sprintf("raftlog: group %s: entry %d: %v", g.cfg.Name, e.Index, err))
	}
	g.changed = true
	g.setMembers(*g.rn.ApplyConfChange(change), e.Index)
	g.followers = slices.DeleteFunc(g.followers, func(f follower) bool { // raft probes a new or returning member again
		return slices.ContainsFunc(change.Changes, func(c raftpb.ConfChangeSingle) bool { return c.NodeID == f.id && c.Type != raftpb.ConfChangeAddNode })
	})
	if g.leader && slices.ContainsFunc(change.Changes, promotesReturned) {
		g.settle()
	}
	env.Reached("raft: members changed")
	g.logMembers(env)
	env.Emit(Seats{Group: g.cfg.Name, Index: e.Index, Voters: g.Voters(), Learners: g.Learners()})
}

func promotesReturned(c raftpb.ConfChangeSingle) bool {
	return c.Type == raftpb.ConfChangeAddNode && returned(c.NodeID)
}

// setMembers records the members as of an applied entry or an installed snapshot.
func (g *Group) setMembers(conf raftpb.ConfState, index uint64) {
	g.conf, g.seated = conf, index
	g.checkMembers()
}

// mistaken replies to a leader that still uses the Raft id that this member had before it lost its disk. See [peers].
func (g *Group) mistaken(env nodes.Env, leader nodes.ID, m *raftpb.Message) {
	if returned(g.id) && beforeSync(m.Type) {
		env.Send(leader, Rejoin{Group: g.cfg.Name, Raft: g.id})
	}
}

// join replaces a member's old Raft ids with a new one. A node that is not a member must be added to the group first.
// If [Rejoin] messages are reordered, the result is corrected when the leader next sends to the wrong id. On a
// follower, join does nothing.
//
// join waits for its previous proposal. Raft turns a change into an empty entry while another is in progress, and sends
// that entry to the old id, which would cause the next Rejoin.
func (g *Group) join(node nodes.ID, id uint64) {
	if g.applied < g.joining {
		return
	}
	var changes []raftpb.ConfChangeSingle
	for _, old := range slices.Concat(g.conf.Voters, g.conf.Learners) {
		if old == id {
			return
		}
		if g.logs.peers.node(old) == node {
			changes = append(changes, raftpb.ConfChangeSingle{Type: raftpb.ConfChangeRemoveNode, NodeID: old})
		}
	}
	if len(changes) == 0 {
		return
	}
	changes = append(changes, raftpb.ConfChangeSingle{Type: raftpb.ConfChangeAddLearnerNode, NodeID: id})
	if err := g.change(changes...); err == nil {
		last, _ := g.storage.LastIndex()
		g.joining = last + 1
	}
}

// CaughtUp reports whether a member lacks at most Config.CatchUpEntries committed entries. A learner may lack more
// if it keeps up with the log, but its [Machine] must be complete. CaughtUp returns false unless this member is the leader.
func (g *Group) CaughtUp(node nodes.ID) (near bool) {
	if g.leader {
		g.rn.WithProgress(func(id uint64, typ raft.ProgressType, p tracker.Progress) {
			switch {
			case near || g.logs.peers.node(id) != node:
			case typ == raft.ProgressTypeLearner:
				near = g.promotable(id, p)
			default:
				near = g.near(p)
			}
		})
	}
	return near
}

func (g *Group) near(p tracker.Progress) bool {
	return p.State == tracker.StateReplicate && p.Match+uint64(g.cfg.CatchUpEntries) >= g.hard.Commit
}

// promoteReturned makes a member that came back without its disk a voter again, once it is promotable. It also renews
// the learners' goals. A leader calls it at each tick.
func (g *Group) promoteReturned() {
	if len(g.conf.Learners) == 0 {
		return
	}
	ready := raft.None
	g.rn.WithProgress(func(id uint64, typ raft.ProgressType, p tracker.Progress) {
		if typ != raft.ProgressTypeLearner {
			return
		}
		if returned(id) && g.promotable(id, p) {
			ready = id
		}
		if g.ticks%max(1, int(g.cfg.Election/g.cfg.Tick)) == 0 {
			g.follower(id).goal = g.hard.Commit
		}
	})
	if ready != raft.None {
		_ = g.change(raftpb.ConfChangeSingle{Type: raftpb.ConfChangeAddNode, NodeID: ready})
	}
}
