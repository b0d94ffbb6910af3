package raftlog

import (
	"fmt"
	"strings"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"faultlab/internal/plural"
	"faultlab/nodes"
	"faultlab/nodes/internal/describe"
)

// A Describer presents the messages, events and disk records of this package in a trace. Its functions decode the
// entries and snapshots of a [Machine], and may panic on invalid data.
type Describer struct {
	Entry    func(group string, data []byte) nodes.Description // of which Text, Keys, Routine and Body are used
	Snapshot func(group string, data []byte) string            // says in a few words what the state holds
}

// Describe describes a message or an event of this package, or a [nodes.LogRecord] of a group's log.
func (x Describer) Describe(v any) (d nodes.Description, ok bool) {
	switch v := v.(type) {
	case Raft:
		if v.Message == nil {
			return d, false
		}
		if o := v.Offer; o != nil {
			text := fmt.Sprintf("term %d, offers a snapshot up to entry %d, of %d bytes", v.Message.Term, o.Index, o.Size)
			return nodes.Description{Type: v.Sort(), Text: text, Group: v.Group, Body: o}, true
		}
		return x.message(v.Group, v.Message), true
	case raftFetch:
		text := "requests " + v.Offer.partText(v.Offset, v.Bytes)
		if v.Corrupt {
			text = fmt.Sprintf("the snapshot up to entry %d has the wrong checksum", v.Offer.Index)
		}
		return nodes.Description{Type: "raft_fetch", Text: text, Group: v.Group}, true
	case raftPart:
		text := v.Offer.partText(v.Offset, len(v.Data))
		return nodes.Description{Type: "raft_part", Text: text, Group: v.Group, Body: v.Offer}, true
	case nodes.LogRecord:
		if v.Snapshot {
			return x.base(v)
		}
		return x.record(v)
	case Rejoin:
		return nodes.Description{Type: "rejoin", Text: "has lost its disk, and asks to rejoin as a learner", Group: v.Group}, true
	case Seats:
		text := fmt.Sprintf("from entry %d the voters are %v", v.Index, v.Voters)
		text += describe.If(len(v.Learners) > 0, fmt.Sprintf(" and the learners are %v", v.Learners))
		return nodes.Description{Type: "seats", Text: text, Group: v.Group}, true
	}
	return d, false
}

func (o Offer) partText(offset, size int) string {
	return fmt.Sprintf("bytes %d to %d of the snapshot up to entry %d", offset, offset+size, o.Index)
}

// shown is the body of a message or a disk record in a trace.
type shown struct {
	Term      uint64       `json:"term"`
	Vote      string       `json:"vote,omitempty"`
	Index     uint64       `json:"index,omitempty"`
	LogTerm   uint64       `json:"log_term,omitempty"`
	Commit    uint64       `json:"commit,omitempty"`
	Rejected  bool         `json:"rejected,omitempty"`
	LastIndex uint64       `json:"last_index,omitempty"`
	Read      string       `json:"read,omitempty"` // identifies the read that a heartbeat confirms
	State     string       `json:"state,omitempty"`
	Entries   []shownEntry `json:"entries,omitempty"`
}

type shownEntry struct {
	Index    uint64 `json:"index"`
	Term     uint64 `json:"term"`
	Requests any    `json:"requests,omitempty"`

	text string
}

func (x Describer) message(group string, m *raftpb.Message) nodes.Description {
	d := nodes.Description{Type: m.Type.String(), Group: group}
	body := &shown{Term: m.Term, Index: m.Index, LogTerm: m.LogTerm, Commit: m.Commit, Rejected: m.Reject, LastIndex: m.RejectHint}
	var text string
	switch m.Type {
	case raftpb.MsgApp, raftpb.MsgProp:
		if text = x.entries(&d, body, m.Entries, peers{}); text == "" {
			text = fmt.Sprintf("no entries after %d", m.Index)
		}
		text += fmt.Sprintf(", commit %d", m.Commit)
	case raftpb.MsgAppResp:
		if text = fmt.Sprintf("has entry %d", m.Index); m.Reject {
			text = fmt.Sprintf("rejected: entry %d does not match, the log may match up to %d", m.Index, m.RejectHint)
		}
	case raftpb.MsgHeartbeat, raftpb.MsgHeartbeatResp:
		if text = "follows the leader"; m.Type == raftpb.MsgHeartbeat {
			text = fmt.Sprintf("commit %d", m.Commit)
		}
		if d.Routine = len(m.Context) == 0; !d.Routine {
			text, body.Read = "confirms a read, "+text, fmt.Sprintf("%x", m.Context)
		}
	case raftpb.MsgVote, raftpb.MsgPreVote:
		text = fmt.Sprintf("asks for a %s, last entry %d of term %d", ballot(m.Type), m.Index, m.LogTerm)
	case raftpb.MsgVoteResp, raftpb.MsgPreVoteResp:
		if text = ballot(m.Type) + " granted"; m.Reject {
			text = ballot(m.Type) + " rejected"
		}
	case raftpb.MsgSnap:
		if text = "snapshot"; m.Snapshot != nil {
			body.Index = m.Snapshot.Metadata.Index
			text = x.snapshot(group, body, m.Snapshot.Data)
		}
	case raftpb.MsgTimeoutNow:
		text = "hands over leadership: campaign now"
	default:
		text = d.Type
	}
	d.Text, d.Body = fmt.Sprintf("term %d, %s", m.Term, text), body
	return d
}

func ballot(t raftpb.MessageType) string {
	if t == raftpb.MsgPreVote || t == raftpb.MsgPreVoteResp {
		return "pre-vote"
	}
	return "vote"
}

// entries adds the log entries to body and their keys to d, and returns their text. It marks d as routine if every
// entry is routine.
func (x Describer) entries(d *nodes.Description, body *shown, entries []raftpb.Entry, p peers) string {
	d.Routine = true
	for _, e := range entries {
		inner := x.entry(d.Group, e, p)
		d.Keys, d.Routine = describe.AddKeys(d.Keys, inner.Keys...), d.Routine && inner.Routine
		body.Entries = append(body.Entries, shownEntry{e.Index, e.Term, inner.Body, inner.Text})
	}
	return describe.Join(body.Entries, nodes.BatchSeparator, func(e shownEntry) string { return fmt.Sprintf("entry %d: %s", e.Index, e.text) })
}

func (x Describer) entry(group string, e raftpb.Entry, p peers) (d nodes.Description) {
	var change raftpb.ConfChangeV2
	switch {
	case e.Type == raftpb.EntryConfChangeV2 && change.Unmarshal(e.Data) == nil:
		d.Text = "membership change: " + p.changeText(change)
	case len(e.Data) == 0:
		d.Text = "empty (the first entry of a new leader)"
	case x.Entry == nil || !describe.Try(func() { d = x.Entry(group, e.Data) }):
		d.Text = describe.Bytes(e.Data)
	}
	return d
}

func (p peers) changeText(change raftpb.ConfChangeV2) string {
	var parts []string
	for _, c := range change.Changes {
		verb := "add voter "
		switch c.Type {
		case raftpb.ConfChangeAddLearnerNode:
			verb = "add learner "
		case raftpb.ConfChangeRemoveNode:
			verb = "remove "
		}
		parts = append(parts, verb+p.text(c.NodeID))
	}
	if parts == nil {
		return "leave the joint configuration"
	}
	return strings.Join(parts, ", ")
}

// text returns the name of the node with the given Raft id or, if the name is unknown, the node's position in the
// topology.
func (p peers) text(id uint64) string {
	if node := p.node(id); node != "" {
		return string(node)
	}
	return fmt.Sprintf("member %d", id&(1<<placeBits-1))
}

// snapshot adds the state machine's state to body, and returns a text that describes the snapshot. body must already
// hold the snapshot's index.
func (x Describer) snapshot(group string, body *shown, data []byte) string {
	if body.Index == 0 {
		return "empty log, waits for a snapshot from the leader"
	}
	if x.Snapshot == nil || !describe.Try(func() { body.State = x.Snapshot(group, data) }) || body.State == "" {
		body.State = plural.Count(len(data), "byte")
	}
	return fmt.Sprintf("snapshot up to entry %d: %s", body.Index, body.State)
}

// record describes a record in the format of disk.append.
func (x Describer) record(rec nodes.LogRecord) (d nodes.Description, ok bool) {
	r, p := reader{rest: rec.Data}, peers{ids: rec.Members}
	hard := r.hard()
	var entries []raftpb.Entry
	for len(r.rest) > 0 {
		var e raftpb.Entry
		if data := r.bytes(); r.bad || e.Unmarshal(data) != nil || e.Index == 0 {
			return d, false
		}
		entries = append(entries, e)
	}
	body := &shown{Term: hard.Term, Commit: hard.Commit}
	if hard.Vote != raft.None {
		body.Vote = p.text(hard.Vote)
	}
	d = nodes.Description{Type: "raft.state", Group: rec.Log, Body: body, Text: fmt.Sprintf("term %d, ", hard.Term)}
	switch {
	case len(entries) > 0:
		d.Type, d.Text = "raft.entries", d.Text+x.entries(&d, body, entries, p)
	case hard.Term == 0:
		d.Text = "starts a new log"
	case hard.Vote == raft.None:
		d.Text += "no vote"
	default:
		d.Text += "voted for " + body.Vote
	}
	return d, !r.bad
}

// base describes a snapshot in the format of disk.snapshot.
func (x Describer) base(rec nodes.LogRecord) (d nodes.Description, ok bool) {
	b, machine, ok := readBase(rec.Data)
	if !ok {
		return d, false
	}
	body := &shown{Term: b.hard.Term, Index: b.index, LogTerm: b.term, Commit: b.hard.Commit}
	return nodes.Description{Type: "raft.snapshot", Group: rec.Log, Text: x.snapshot(rec.Log, body, machine), Body: body}, true
}
