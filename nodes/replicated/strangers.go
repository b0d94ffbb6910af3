package replicated

import (
	"fmt"
	"hash/crc32"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/raftlog"
)

// This file separates nodes that do not belong to one cluster. Two nodes are strangers if the roll call shows that they have
// different fixed knobs, different lists of nodes, or folders of different clusters.
//
// Strangers do not count each other's answers, and drop each other's messages. A node stops if it has not yet stored its
// record and a stranger has, or if a majority of all nodes are strangers.

// A stranger is a node whose last call did not fit this cluster.
type stranger struct {
	why    string
	remedy string // for a node that has stored its record, and yields to such strangers
	stored bool   // the stranger's disk has a record
	folder bool   // the nodes have the same configuration, but folders of different clusters
}

// listChecksum returns a checksum of this boot's list of nodes.
func (r *recorder) listChecksum() uint32 {
	var sum uint32
	for _, node := range r.list {
		sum = crc32.Update(sum, crc32.IEEETable, []byte(node+"\n"))
	}
	return sum
}

// strangerOf reports whether a call comes from a stranger, and why.
func (n *Node) strangerOf(env nodes.Env, from nodes.ID, call rollCall) (s stranger, is bool) {
	s.stored = call.Stored
	switch k, otherKnob := n.record.differingKnob(call.Fixed); {
	case otherKnob:
		s.why = fmt.Sprintf("%s is fixed for the life of a cluster: node %s has %s, but this node has %s",
			k.Name, from, k.Format(call.Fixed[k.Name]), k.Format(n.record.Knobs[k.Name]))
		s.remedy = "to join, the node needs that value and an empty data folder"
	case call.List != n.record.listChecksum():
		s.why = fmt.Sprintf("%s: node %s has another list than this node, which has %v", listIsFixed, from, n.record.list)
		s.remedy = "start all nodes with the list of the cluster's first start"
	case n.ofAnotherCluster(env.ID(), from, call):
		s.why = fmt.Sprintf("the folders of this node and of node %s are from different clusters", from)
		s.remedy = "to join the other nodes, move this node's folder away and start with an empty one"
		s.folder = true
	}
	return s, s.why != ""
}

// ofAnotherCluster reports whether two nodes agree on the founding of no group, and each differs on a group in which it has no
// seat. A node's own groups do not count. They may have started again within one cluster, and package raftlog separates their
// members.
func (n *Node) ofAnotherCluster(self, from nodes.ID, call rollCall) bool {
	var beyondSelf, beyondCaller bool
	for _, p := range n.places {
		same, different := n.record.Foundings[p.Name].Compare(call.Foundings[p.Name])
		if same {
			return false
		}
		beyondSelf = beyondSelf || different && !slices.Contains(p.seats, self)
		beyondCaller = beyondCaller || different && !slices.Contains(p.seats, from)
	}
	return beyondSelf && beyondCaller
}

// noteStranger reports whether a call comes from a stranger. It stops this node if this node must yield.
func (n *Node) noteStranger(env nodes.Env, from nodes.ID, call rollCall) bool {
	s, is := n.strangerOf(env, from, call)
	if !is {
		delete(n.roll.strangers, from)
		return false
	}
	if _, known := n.roll.strangers[from]; !known {
		env.Logf("%s", s.why)
		env.After(roundInterval, rollTimer) // the call may be a delayed one, from a boot before the mistake was corrected
	}
	n.roll.strangers[from] = s
	delete(n.roll.answered, from)
	against := 0
	for _, other := range n.roll.strangers {
		if other.stored || !n.record.stored { // nodes without data never outvote a node with data
			against++
		}
	}
	switch outvoted := 2*against > len(n.nodes); {
	case outvoted && n.record.stored:
		refuse("%s; %s", s.why, s.remedy)
	case outvoted, s.stored && !n.record.stored:
		refuse("%s", s.why)
	}
	return true
}

// fromStranger reports whether a message must be dropped because a stranger sent it. Raft's messages identify their
// founding themselves, and stop a member with the wrong folder even if most nodes are down.
func (n *Node) fromStranger(m nodes.Message) bool {
	s, is := n.roll.strangers[m.From]
	_, identified := m.Body.(raftlog.Raft)
	return is && !(s.folder && identified)
}
