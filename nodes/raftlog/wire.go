package raftlog

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"faultlab/nodes"
	"faultlab/nodes/internal/founding"
	"faultlab/nodes/pack"
)

// Bodies returns a zero value of each message body and event, for [nodes.System].
func Bodies() []any { return []any{Raft{}, raftFetch{}, raftPart{}, Rejoin{}, Leads{}, Seats{}} }

// A Raft is a message between members of a group. In JSON, the message is its protocol buffer in base64.
type Raft struct {
	Group   string
	Message *raftpb.Message // must not be modified once sent

	// Seq numbers a leader's appends, heartbeats and snapshots within its term, from 1. It is 0 in other messages.
	Seq uint64
	// Offer, unless it is nil, replaces the data of a snapshot in Message.
	Offer *Offer

	identity founding.Identity // as far as the sender knows it
	report   report            // in a reply to an append or a heartbeat
	lag      time.Duration     // how long the fsyncs of a follower or candidate take, if they are slow; see lag.go

	unsettled bool // in a heartbeat; see [Group.unsettled]
}

// String shows a message as raft's own tests do, with ids instead of names.
func (r Raft) String() string {
	if r.Message == nil {
		return r.Group
	}
	return r.Group + " " + strings.TrimSpace(raft.DescribeMessage(*r.Message, nil))
}

// Sort returns raft's name for the type of the message.
func (r Raft) Sort() string { return r.Message.Type.String() }

// Sorts returns the types of message that members send each other.
func (Raft) Sorts() (all []string) {
	for _, t := range []raftpb.MessageType{
		raftpb.MsgProp, raftpb.MsgApp, raftpb.MsgAppResp, raftpb.MsgVote, raftpb.MsgVoteResp, raftpb.MsgPreVote, raftpb.MsgPreVoteResp,
		raftpb.MsgSnap, raftpb.MsgHeartbeat, raftpb.MsgHeartbeatResp, raftpb.MsgReadIndex, raftpb.MsgReadIndexResp, raftpb.MsgTransferLeader, raftpb.MsgTimeoutNow,
	} {
		all = append(all, t.String())
	}
	return all
}

type raftJSON struct {
	Group     string            `json:"group"`
	Message   []byte            `json:"message"`
	Seq       uint64            `json:"seq,omitempty"`
	Offer     *Offer            `json:"offer,omitempty"`
	Identity  founding.Identity `json:"founding,omitempty"`
	LagMS     int64             `json:"lag_ms,omitempty"`
	Unsettled bool              `json:"unsettled,omitempty"`
	report
}

// MarshalJSON implements json.Marshaler.
func (r Raft) MarshalJSON() ([]byte, error) {
	j := raftJSON{Group: r.Group, Seq: r.Seq, Offer: r.Offer, Identity: r.identity, report: r.report}
	j.LagMS = r.lag.Milliseconds()
	j.Unsettled = r.unsettled
	if r.Message != nil {
		var err error
		if j.Message, err = r.Message.Marshal(); err != nil {
			return nil, fmt.Errorf("raftlog: encode a message of group %s: %w", r.Group, err)
		}
	}
	return json.Marshal(j)
}

// UnmarshalJSON implements json.Unmarshaler.
func (r *Raft) UnmarshalJSON(data []byte) error {
	var j raftJSON
	if err := json.Unmarshal(data, &j); err != nil {
		return fmt.Errorf("raftlog: decode a message: %w", err)
	}
	m := new(raftpb.Message)
	if err := m.Unmarshal(j.Message); err != nil {
		return fmt.Errorf("raftlog: decode a message of group %s: %w", j.Group, err)
	}
	*r = Raft{Group: j.Group, Message: m, Seq: j.Seq, Offer: j.Offer, identity: j.Identity, report: j.report}
	r.lag = time.Duration(j.LagMS) * time.Millisecond
	r.unsettled = j.Unsettled
	return nil
}

// PackMessage lists the fields for package wire.
func (r *Raft) PackMessage(p *pack.Pack) {
	p.Text(&r.Group)
	pack.Optional(p, &r.Message, packProto)
	p.Number(&r.Seq)
	pack.Optional(p, &r.Offer, (*Offer).pack)
	pack.Name(p, &r.identity)
	p.Number(&r.report.Applied)
	p.Flag(&r.report.Lacks)
	pack.Int(p, &r.lag)
	p.Flag(&r.unsettled)
}

func packProto(m *raftpb.Message, p *pack.Pack) {
	var data []byte
	if !p.Reading() {
		data, _ = m.Marshal() // it never fails
	}
	p.Slice(&data)
	if p.Reading() && m.Unmarshal(data) != nil {
		panic("raftlog: a message is not a protocol buffer")
	}
}

// An Offer identifies a snapshot that is transferred in parts.
type Offer struct {
	Index uint64 `json:"index"` // of its last entry
	Size  int    `json:"size"`  // in bytes
	Sum   uint32 `json:"sum"`   // CRC-32
}

func (o *Offer) pack(p *pack.Pack) {
	p.Number(&o.Index)
	pack.Int(p, &o.Size)
	pack.Int(p, &o.Sum)
}

// A raftFetch requests a part of a snapshot, or reports that the assembled parts had the wrong checksum.
type raftFetch struct {
	Group   string `json:"group"`
	Offer   Offer  `json:"offer"`
	Offset  int    `json:"offset"`
	Bytes   int    `json:"bytes"`
	Corrupt bool   `json:"corrupt,omitempty"`
}

// A raftPart is the reply to a [raftFetch].
type raftPart struct {
	Group  string `json:"group"`
	Offer  Offer  `json:"offer"`
	Offset int    `json:"offset"`
	Data   []byte `json:"data"`
}

// PackMessage lists the fields for package wire.
func (r *raftPart) PackMessage(p *pack.Pack) {
	p.Text(&r.Group)
	r.Offer.pack(p)
	pack.Int(p, &r.Offset)
	p.Slice(&r.Data)
}

// A Rejoin notifies a leader that a member has lost its disk. The Raft field holds the member's new Raft id.
type Rejoin struct {
	Group string `json:"group"`
	Raft  uint64 `json:"raft"`
}

// Leads is the event that a node emits when it wins an election.
type Leads struct {
	Group string   `json:"group"`
	Node  nodes.ID `json:"node"`
	Term  uint64   `json:"term"`
}

// Seats is the event that a member emits when it applies a membership change. It lists the voters and the learners as of that
// log entry.
type Seats struct {
	Group    string     `json:"group"`
	Index    uint64     `json:"index"`
	Voters   []nodes.ID `json:"voters"`
	Learners []nodes.ID `json:"learners,omitempty"`
}

// Describe implements nodes.Describer.
func (l Leads) Describe() nodes.Description {
	return nodes.Description{Type: "leads", Text: fmt.Sprintf("term %d", l.Term), Group: l.Group, Leader: l.Node}
}
