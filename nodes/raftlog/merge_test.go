package raftlog

import (
	"reflect"
	"testing"

	"go.etcd.io/raft/v3/raftpb"
)

// appendOf returns an append of the entries from first to last.
func appendOf(first, last, commit uint64) Raft {
	m := &raftpb.Message{Type: raftpb.MsgApp, Term: 9, Index: first - 1, LogTerm: first - 1, Commit: commit}
	for i := first; i <= last; i++ {
		m.Entries = append(m.Entries, raftpb.Entry{Index: i, Term: i})
	}
	return Raft{Message: m, Seq: last + commit}
}

func TestMergeCombinesOnlyContiguousAppendsAndRisingAcks(t *testing.T) {
	ack := func(index uint64, reject bool) Raft {
		return Raft{Message: &raftpb.Message{Type: raftpb.MsgAppResp, Term: 9, Index: index, Reject: reject}}
	}
	changed := func(change func(*Raft)) Raft {
		r := appendOf(4, 5, 2)
		change(&r)
		return r
	}
	first, beat := appendOf(2, 3, 1), Raft{Message: &raftpb.Message{Type: raftpb.MsgHeartbeat}}
	for name, c := range map[string]struct {
		a       Raft
		b, want any
	}{
		"contiguous":     {first, appendOf(4, 5, 2), appendOf(2, 5, 2)},
		"commit only":    {first, appendOf(4, 3, 3), appendOf(2, 3, 3)},
		"gap":            {first, appendOf(5, 5, 2), nil},
		"overlap":        {first, appendOf(3, 5, 2), nil},
		"too many":       {first, appendOf(4, 40, 2), nil},
		"too large":      {first, changed(func(r *Raft) { r.Message.Entries[0].Data = make([]byte, maxMergedBytes) }), nil},
		"other term":     {first, changed(func(r *Raft) { r.Message.Term++ }), nil},
		"other member":   {first, changed(func(r *Raft) { r.Message.To++ }), nil},
		"other group":    {first, changed(func(r *Raft) { r.Group = "B" }), nil},
		"other type":     {first, ack(3, false), nil},
		"other body":     {first, Rejoin{}, nil},
		"heartbeats":     {beat, beat, nil},
		"rising acks":    {ack(3, false), ack(5, false), ack(5, false)},
		"falling acks":   {ack(5, false), ack(3, false), nil},
		"then rejected":  {ack(3, false), ack(5, true), nil},
		"first rejected": {ack(3, true), ack(5, false), nil},
	} {
		if got, ok := c.a.MergeOutgoing(c.b); ok != (c.want != nil) || !reflect.DeepEqual(got, c.want) {
			t.Errorf("%s: got %v, %v, want %v", name, got, ok, c.want)
		}
	}
	if !reflect.DeepEqual(first, appendOf(2, 3, 1)) {
		t.Errorf("MergeOutgoing modified its receiver: %v", first)
	}
}
