package raftlog

import (
	"go.etcd.io/raft/v3/raftpb"

	"faultlab/nodes"
)

// This file shows a member's log to a person who inspects a run.

// Name returns the name of the group.
func (g *Group) Name() string { return g.cfg.Name }

// Committed returns the index of the last entry that this member knows to be committed.
func (g *Group) Committed() uint64 { return g.hard.Commit }

// LastIndex returns the index of the last entry in this member's log. It returns 0 before Start.
func (g *Group) LastIndex() uint64 {
	if g.storage == nil {
		return 0
	}
	return g.storage.last()
}

// Entry returns one entry of the log as a record that [Describer] can describe. ok is false if the log lacks the entry,
// as after a snapshot.
func (g *Group) Entry(index uint64) (record nodes.LogRecord, ok bool) {
	if index > g.LastIndex() || index == 0 || index <= g.storage.tail {
		return record, false
	}
	e := g.storage.entries[index-g.storage.tail-1]
	data := g.encode(raftpb.HardState{Term: e.Term}, []raftpb.Entry{e})
	return nodes.LogRecord{Log: g.cfg.Name, Data: data, Members: g.logs.peers.ids}, true
}
