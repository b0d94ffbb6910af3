package raftstages

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strconv"

	"faultlab/checker/history"
	"faultlab/nodes"
	"faultlab/nodes/wire"
)

// This file measures the messages of a run. It knows nothing of their format, which students choose.

// headerBytes is the size of the part of a message that does not count as payload. It is more than an AppendEntries
// without entries needs.
const headerBytes = 300

// Traffic is the last event of a run. It describes the messages that lab carried.
type Traffic struct {
	Messages  int              `json:"messages"`  // that nodes sent to other nodes
	Payload   int              `json:"payload"`   // the bytes of those messages beyond headerBytes each
	Elections []Election       `json:"elections"` // in the order in which the nodes reported that they lead
	Values    map[string][]int `json:"values"`    // by node, the sorted values of the appends whose padding reached it
}

// An Election is a node's first report that it leads a term.
type Election struct {
	Node  string `json:"node"`
	Term  int    `json:"term"`
	Heard int    `json:"heard"` // the other nodes whose messages reached it while it reported itself as a candidate
}

// trafficOf returns the measurements of a run. ok is false if the run has none, as when it is unfinished.
func trafficOf(h *history.History) (t Traffic, ok bool) {
	for _, e := range slices.Backward(h.Events) {
		if t, ok := e.Event.(Traffic); ok {
			return t, true
		}
	}
	return Traffic{}, false
}

// A meter measures the traffic of one run.
type meter struct {
	traffic Traffic
	members map[nodes.ID]*metered
	senders map[message]nodes.ID // the real sender of each message whose src names another node
}

// A message identifies a line between two nodes by the fields that its sender wrote.
type message struct {
	src, dest nodes.ID
	body      string
}

// metered is the meter's record of one node.
type metered struct {
	state  State             // its last report
	led    int               // the last term for which it has an Election
	heard  map[nodes.ID]bool // in state.Term; see Election.Heard
	values map[int]bool
}

// newMeter is the labs.Lab.Internal.Tap of all stages.
func newMeter(t nodes.Topology) (nodes.Tap, func() any) {
	m := &meter{members: map[nodes.ID]*metered{}, senders: map[message]nodes.ID{}}
	for _, id := range t.IDs() {
		m.members[id] = &metered{heard: map[nodes.ID]bool{}, values: map[int]bool{}}
	}
	tap := func(node nodes.ID, written bool, line []byte) {
		if written {
			m.sent(node, line)
		} else {
			m.received(node, line)
		}
	}
	return tap, m.summary
}

func (m *meter) sent(from nodes.ID, line []byte) {
	e, _ := wire.ReadEnvelope(line) // the runtime rejects an invalid line
	if m.members[e.Dest] != nil && e.Dest != from {
		m.traffic.Messages++
		m.traffic.Payload += max(0, len(line)-headerBytes)
	}
	if m.members[e.Dest] != nil && m.members[e.Src] != nil && e.Src != from {
		m.senders[message{e.Src, e.Dest, string(e.Body)}] = from
	}
	var report struct {
		Type string
		State
	}
	if e.Dest != monitorName || json.Unmarshal(e.Body, &report) != nil || report.Type != "state" {
		return
	}
	n := m.members[from]
	if report.Term != n.state.Term {
		clear(n.heard)
	}
	n.state = report.State
	if report.Leader == string(from) && report.Term != n.led {
		n.led = report.Term
		m.traffic.Elections = append(m.traffic.Elections, Election{string(from), report.Term, len(n.heard)})
	}
}

func (m *meter) received(to nodes.ID, line []byte) {
	n := m.members[to]
	if n.state.Vote == string(to) && n.state.Leader == "" {
		e, _ := wire.ReadEnvelope(line)
		from := cmp.Or(m.senders[message{e.Src, to, string(e.Body)}], e.Src)
		if m.members[from] != nil && from != to {
			n.heard[from] = true
		}
	}
	for {
		_, rest, found := bytes.Cut(line, []byte(paddingMark))
		if !found {
			return
		}
		line = bytes.TrimLeft(rest, "0123456789")
		if value, err := strconv.Atoi(string(rest[:len(rest)-len(line)])); err == nil {
			n.values[value] = true
		}
	}
}

func (m *meter) summary() any {
	t := m.traffic
	t.Values = map[string][]int{}
	for id, n := range m.members {
		if len(n.values) > 0 {
			t.Values[string(id)] = slices.Sorted(maps.Keys(n.values))
		}
	}
	return t
}
