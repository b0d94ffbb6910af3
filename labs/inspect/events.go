package inspect

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"faultlab/internal/spelling"
	"faultlab/internal/state"
	"faultlab/labs/tools/trace"
	"faultlab/nodes"
)

// This file selects the events of a trace, and puts them into words.

// The kinds of the events that stand for the start and the end of a fault.
const (
	faultStart trace.Kind = "fault"
	faultEnd   trace.Kind = "heal"
)

// A Query selects events. Each field that is set must match.
type Query struct {
	From, To time.Duration
	Nodes    []string // the event happened on one of these lanes
	Key      string   // the event mentions it; see state.Words
	Text     string   // the event contains it, in any case
	Kinds    []trace.Kind
	// All includes the events that seldom matter: heartbeats, timers, clock reads and requests for an fsync. Without
	// Nodes, it also includes the arrival of each message that no fault has affected.
	All bool
}

// Select returns the events and faults of a trace that match q, in the order of time. A received or dropped message
// has the content of its send. Faults are included whatever the key is.
func (q Query) Select(t *trace.Trace) (all []trace.Event) {
	key, text := state.WordsOf(q.Key), strings.ToLower(q.Text)
	matches := func(e *trace.Event) bool {
		content := func() string { return Sentence(*e) + "\n" + e.Body + "\n" + strings.Join(e.Keys, "\n") }
		switch {
		case e.At < q.From || e.At > q.To, q.Kinds != nil && !slices.Contains(q.Kinds, e.Kind):
			return false
		case text != "" && !strings.Contains(strings.ToLower(content()), text):
			return false
		}
		return len(key) == 0 || e.Kind == faultStart || e.Kind == faultEnd || key.In(content())
	}
	for i := range t.Events {
		e, sent := t.Events[i], t.Content(&t.Events[i])
		e.Type, e.Text, e.Group, e.Keys, e.Routine, e.Body = sent.Type, sent.Text, sent.Group, sent.Keys, sent.Routine, sent.Body
		if (q.Nodes == nil || slices.Contains(q.Nodes, e.Node)) && !q.hides(&e) && matches(&e) {
			all = append(all, e)
		}
	}
	for _, w := range t.Faults {
		name := trace.FaultName(w)
		if len(w.Nodes) > 0 {
			name += " on " + spelling.Targets(w.Kind, w.Nodes)
		}
		if w.Kind == trace.AdminAction {
			name += " (" + w.Why + ")"
		}
		for _, e := range []trace.Event{{At: w.Start, Kind: faultStart}, {At: w.End, Kind: faultEnd}} {
			e.Op, e.Text = trace.NoOp, name
			if (e.Kind == faultStart || w.End > w.Start && w.End < t.End) && matches(&e) {
				all = append(all, e)
			}
		}
	}
	slices.SortStableFunc(all, func(a, b trace.Event) int { return cmp.Or(cmp.Compare(a.At, b.At), cmp.Compare(a.ID, b.ID)) })
	return all
}

// hides reports whether an event is one of those that need Query.All. A query for a kind or a text hides none of its kind
// or text, except for arrivals.
func (q Query) hides(e *trace.Event) bool {
	switch {
	case q.All || q.Kinds != nil:
		return false
	case e.Kind == nodes.ActionReceive && e.Detail == "" && q.Nodes == nil:
		return true
	case q.Text != "":
		return false
	}
	return e.Routine || e.Kind == nodes.ActionTimer || e.Kind == nodes.ActionSync || e.Kind == nodes.ActionClock
}

// laneName returns a lane as people read it: "a1" or "client 3".
func laneName(lane string) string {
	if name, isClient := trace.Client(lane); isClient {
		return spelling.Client(name)
	}
	return lane
}

// Content returns the type, the group and the text of an event: "MsgApp in group A1: term 2, entry 5".
func Content(e trace.Event) string {
	head := e.Type
	if e.Group != "" {
		head = strings.TrimSpace(head + " in group " + e.Group)
	}
	if head == "" || e.Text == "" {
		return head + e.Text
	}
	return head + ": " + e.Text
}

// verbs has the words between the node of an event and its peer, name or operation.
var verbs = map[trace.Kind]string{
	nodes.ActionSend: "sends to", nodes.ActionReceive: "receives from", nodes.ActionDrop: "never gets from",
	nodes.ActionConn: "connection with", nodes.ActionWrite: "writes to", nodes.ActionLost: "loses a write to",
	nodes.ActionSync: "starts an fsync", nodes.ActionSynced: "completes an fsync", nodes.ActionFile: "file",
	nodes.ActionTimer: "handles the timer", nodes.ActionBoot: "boots", nodes.ActionCrash: "goes down",
	nodes.ActionPause: "is paused", nodes.ActionResume: "resumes", nodes.ActionSkew: "has its clock set",
	nodes.ActionClock: "reads its clock", trace.Invoke: "starts operation", trace.Return: "ends operation",
	trace.Log: "logs", trace.Probe: "reaches", trace.Emit: "reports", trace.Leader: "becomes the leader",
	faultStart: "a fault starts", faultEnd: "a fault ends",
}

// Kinds returns the kinds of event that a query can select, sorted.
func Kinds() []trace.Kind { return slices.Sorted(maps.Keys(verbs)) }

// Sentence returns an event in words, without its time: "a1 sends to a2: MsgApp in A1: term 2, entry 5".
func Sentence(e trace.Event) string {
	verb := cmp.Or(verbs[e.Kind], string(e.Kind))
	switch {
	case e.Kind == trace.Invoke || e.Kind == trace.Return:
		verb += " " + strconv.Itoa(e.Op)
	case e.Peer != "":
		verb += " " + laneName(e.Peer)
	case e.Name != "":
		verb += " " + e.Name
	}
	text := strings.TrimSpace(laneName(e.Node) + " " + verb)
	if e.Detail != "" {
		text += " (" + e.Detail + ")"
	}
	if e.Kind == trace.Log {
		e.Text = cmp.Or(e.Body, e.Text)
	}
	if content := Content(e); content != "" {
		text += ": " + content
	}
	return text
}
