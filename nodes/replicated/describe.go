package replicated

import (
	"cmp"
	"encoding/json"
	"fmt"

	"github.com/fxamacker/cbor/v2"

	"faultlab/internal/plural"
	"faultlab/nodes"
	"faultlab/nodes/internal/describe"
	"faultlab/nodes/internal/nodelog"
	"faultlab/nodes/raftlog"
)

// A SavedState is a snapshot that a [Saver] wrote. It is passed to [Design.Describe], which summarizes the snapshot's
// content as text.
type SavedState struct {
	Group string
	Data  []byte
}

// A describer presents the messages, events and disk records of one design in a trace.
type describer struct {
	d     *Design
	words *vocabulary
}

// describe is [nodes.System.Describe].
func (x describer) describe(v any) (d nodes.Description, ok bool) {
	describe.Try(func() { d, ok = x.decode(v) })
	if r, isRecord := v.(nodes.LogRecord); isRecord && !ok {
		return describe.Opaque(r, "record"), true
	}
	return d, ok
}

// decode describes v. It may panic if v contains invalid encoded data.
func (x describer) decode(v any) (d nodes.Description, ok bool) {
	r, isRecord := v.(nodes.LogRecord)
	if isRecord && r.Log == nodelog.Name {
		return nodes.Description{Type: "node.record", Text: "the cluster's nodes, fixed knobs and started groups", Routine: true}, true
	}
	if isRecord && x.d.Describe != nil {
		if d = x.d.Describe(r); d.Type != "" {
			return d, d.Text != ""
		}
	}
	if d, ok = (raftlog.Describer{Entry: x.entry, Snapshot: x.snapshot}).Describe(v); ok {
		return d, true
	}
	switch v := v.(type) {
	case nodes.LogRecord, nodes.Describer, json.RawMessage:
		return d, false
	case Relay:
		return x.relay(v), true
	case Relayed:
		return x.relayed(v), true
	}
	return x.body(v), true
}

// body describes a value that is neither a [Relay] or its reply, nor a type of package raftlog.
func (x describer) body(v any) (d nodes.Description) {
	switch v := v.(type) {
	case digestEvent:
		t := v.Told()
		d.Text, d.Group, d.Routine = fmt.Sprintf("state checksum %s after entry %d", describe.Sum(t.Sum), t.Index), t.Group, true
	case Agreed:
		d.Text, d.Routine = fmt.Sprintf("state checksum %s after entry %d", describe.Sum(v.Sum), v.Index), true
	case Diverged:
		d.Group = v.Group
		d.Text = fmt.Sprintf("state checksum %s after entry %d, but the majority has %s",
			describe.Sum(v.Sum), v.Index, describe.Sum(v.Others))
	case GiveState:
		d.Text, d.Group = fmt.Sprintf("asks for a copy of the state after entry %d or later", v.After), v.Group
	case GivenState:
		holds := "offered in parts"
		if v.Offer == nil {
			holds = x.snapshot(v.Group, v.State)
		}
		d.Text, d.Group = fmt.Sprintf("state after entry %d: %s", v.Index, holds), v.Group
		d.Body = map[string]any{"group": v.Group, "index": v.Index, "state": holds}
	case findLeader:
		d.Text, d.Group = "asks whether the receiver leads", v.Group
	case rollCall:
		d.Text = "asks which groups have started"
	case rollAnswer:
		d.Text = fmt.Sprintf("%s had started before that boot", plural.Count(len(v.Before), "group"))
	case HandOver:
		d.Text, d.Group = fmt.Sprintf("leadership to %s", v.Node), v.Group
	case Reseat:
		d.Group = v.Group
	case Snapshot:
		d.Text, d.Group = "snapshot the state now", v.Group
	case Refused:
		d.Text = v.Why
	case NotNow:
		d.Text = v.Why
	case NotYet:
		d.Text = v.Why
	default:
		if x.d.Describe != nil {
			d = x.d.Describe(v)
		}
		for _, groupOf := range [...]func(any) string{x.d.Group, x.d.Leader} {
			if d.Group == "" && groupOf != nil {
				d.Group = groupOf(v)
			}
		}
	}
	return describe.Complete(d, v)
}

// carried is the body of a [Relay] or a [Relayed] in a trace.
type carried struct {
	Relay   uint64          `json:"relay"` // the asking node's number for the request
	Try     uint64          `json:"try"`
	Term    uint64          `json:"term,omitempty"`
	Leader  nodes.ID        `json:"leader,omitempty"`
	Perhaps bool            `json:"perhaps,omitempty"`
	Held    bool            `json:"held,omitempty"`
	Request json.RawMessage `json:"request,omitempty"`
	Answer  json.RawMessage `json:"answer,omitempty"`
}

func (x describer) relay(r Relay) nodes.Description {
	request := x.words.open(r.Body)
	d := x.body(request)
	d.Body = carried{Relay: r.Number, Try: r.Try, Term: r.Term, Request: describe.Body(d, request)}
	d.Type, d.Text, d.Group = "relay."+d.Type, d.Text+tryText(r.Try), r.Group
	return d
}

func (x describer) relayed(r Relayed) nodes.Description {
	body := carried{Relay: r.Number, Try: r.Try, Term: r.Term, Leader: r.Leader, Perhaps: r.Perhaps, Held: r.Held}
	d := nodes.Description{Type: "redirect"}
	switch {
	case !r.Body.empty():
		answer := x.words.open(r.Body)
		d = x.body(answer)
		body.Answer = describe.Body(d, answer)
	case r.Held:
		d = nodes.Description{Type: "held", Text: "the request waits at the leader", Routine: true}
	case r.Leader != "":
		d.Text = fmt.Sprintf("not the leader, ask %s", r.Leader)
	default:
		d.Text = "not the leader, and knows no leader"
	}
	d.Text += describe.If(r.Perhaps, "; the request was proposed and may still commit") + tryText(r.Try)
	d.Type, d.Group, d.Body = "relayed."+d.Type, cmp.Or(r.Group, d.Group), body
	return d
}

func tryText(try uint64) string {
	if try <= 1 {
		return ""
	}
	return fmt.Sprintf(", try %d", try)
}

// entry describes the requests of one entry of a group's log.
func (x describer) entry(_ string, data []byte) nodes.Description {
	decode := x.words.entry
	if x.d.Entries != nil {
		decode = x.d.Entries.Decode
	}
	all := nodes.Description{Routine: true}
	var parts []nodes.Description
	var bodies []json.RawMessage
	for _, request := range decode(data) {
		d := x.body(request)
		all.Keys, all.Routine = describe.AddKeys(all.Keys, d.Keys...), all.Routine && d.Routine
		parts, bodies = append(parts, d), append(bodies, describe.Body(d, request))
	}
	all.Text, all.Body = describe.Join(parts, " | ", describe.Line), bodies
	return all
}

// snapshot returns a summary of the content of a group's snapshot.
func (x describer) snapshot(group string, data []byte) string {
	size := plural.Count(len(data), "byte")
	var s struct {
		State    cbor.RawMessage
		Sessions map[string]cbor.RawMessage
	}
	if decoder.Unmarshal(data, &s) == nil && s.State != nil {
		return size + ", " + plural.Count(len(s.Sessions), "client session")
	}
	var holds string
	if x.d.Describe != nil {
		describe.Try(func() { holds = x.d.Describe(SavedState{group, data}).Text })
	}
	return size + describe.If(holds != "", ", "+holds)
}
