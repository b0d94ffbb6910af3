package raftlog

import (
	"slices"

	"go.etcd.io/raft/v3/raftpb"
)

// Limits of a merged append. They bound the copying, and keep the append within the lowest raft-append-bytes.
const (
	maxMergedEntries = 32
	maxMergedBytes   = 16 << 10
)

// MergeOutgoing returns one message with the effect of r followed by next, if there is one. Appends merge if their
// entries are contiguous, and an acknowledgement replaces an earlier one. Neither message is modified.
func (r Raft) MergeOutgoing(next any) (merged any, ok bool) {
	later, _ := next.(Raft)
	a, b := r.Message, later.Message
	switch {
	case a == nil || b == nil || r.Group != later.Group:
		return nil, false
	case a.Type != b.Type || a.Term != b.Term || a.From != b.From || a.To != b.To:
		return nil, false
	case a.Type == raftpb.MsgAppResp && !a.Reject && !b.Reject && a.Index <= b.Index:
		return next, true
	case a.Type != raftpb.MsgApp || a.Index+uint64(len(a.Entries)) != b.Index:
		return nil, false
	}
	m := *a
	m.Commit = b.Commit
	if len(b.Entries) > 0 {
		if len(a.Entries)+len(b.Entries) > maxMergedEntries || a.Size()+b.Size() > maxMergedBytes {
			return nil, false
		}
		m.Entries = slices.Concat(a.Entries, b.Entries)
	}
	later.Message = &m
	return later, true
}
