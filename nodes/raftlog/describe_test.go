package raftlog

import (
	"testing"

	"go.etcd.io/raft/v3/raftpb"

	"faultlab/nodes"
)

func TestDescribeSummarizesRaftMessagesAndRecords(t *testing.T) {
	x := Describer{Entry: func(_ string, data []byte) nodes.Description {
		return nodes.Description{Text: "put " + string(data[:2])} // panics on a shorter entry
	}}
	message := func(m raftpb.Message) Raft {
		m.Term = 2
		return Raft{Group: "A", Message: &m}
	}
	entry := func(data []byte) []raftpb.Entry { return []raftpb.Entry{{Index: 57, Term: 2, Data: data}} }
	vote := nodes.LogRecord{Log: "A", Members: []nodes.ID{"a1", "a2"}, Data: appendHard(nil, raftpb.HardState{Term: 3, Vote: 2})}
	for _, c := range []struct {
		value     any
		typ, text string
		routine   bool
	}{
		{message(raftpb.Message{Type: raftpb.MsgApp, Commit: 56, Entries: entry([]byte("k1"))}),
			"MsgApp", "term 2, entry 57: put k1, commit 56", false},
		{message(raftpb.Message{Type: raftpb.MsgApp, Entries: entry([]byte{0})}),
			"MsgApp", "term 2, entry 57: <1 byte>, commit 0", false},
		{message(raftpb.Message{Type: raftpb.MsgApp, Index: 57, Commit: 57}),
			"MsgApp", "term 2, no entries after 57, commit 57", true},
		{message(raftpb.Message{Type: raftpb.MsgAppResp, Index: 57}), "MsgAppResp", "term 2, has entry 57", false},
		{message(raftpb.Message{Type: raftpb.MsgVoteResp, Reject: true}), "MsgVoteResp", "term 2, vote rejected", false},
		{message(raftpb.Message{Type: raftpb.MsgHeartbeat, Commit: 5}), "MsgHeartbeat", "term 2, commit 5", true},
		{message(raftpb.Message{Type: raftpb.MsgHeartbeat, Context: []byte{1}}),
			"MsgHeartbeat", "term 2, confirms a read, commit 0", false},
		{vote, "raft.state", "term 3, voted for a2", false},
	} {
		if d, ok := x.Describe(c.value); !ok || d.Type != c.typ || d.Text != c.text || d.Routine != c.routine || d.Group != "A" {
			t.Errorf("got %+v, want type %s, text %q and routine %t", d, c.typ, c.text, c.routine)
		}
	}
}
