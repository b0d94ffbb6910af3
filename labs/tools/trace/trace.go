// Package trace records and stores what happened inside a cluster during one run: messages, timers, disk writes, crashes
// and log lines, each with its cause. It does not judge or interpret them; package explain does.
package trace

import (
	"cmp"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/nodes"
)

// A Trace is the record of one run.
type Trace struct {
	Source  Source           `json:"source"`
	Nodes   []string         `json:"nodes"`   // members in the order of the topology, then services and other sources
	Clients []string         `json:"clients"` // without the suffix of a retired identity: c3, never c3.1
	Faults  []history.Window `json:"faults"`  // the faults that took effect; see also AdminAction
	End     time.Duration    `json:"end_ns"`
	Notes   []string         `json:"notes,omitempty"` // what the trace lacks, a sentence each
	Gaps    []Gap            `json:"gaps,omitempty"`  // the times for which it lacks messages, writes or operations

	// Events are in the order of time. The event with id n is Events[n-1].
	Events []Event `json:"-"`
}

// AdminAction is the kind of the windows in Trace.Faults that stand for admin actions of the workload. Form is the kind
// of action, Why describes it, and Nodes has the node that got the request.
const AdminAction = "admin"

// A Gap is a time in which events happened that the trace does not have. The absence of an event in a gap proves nothing.
type Gap struct {
	From time.Duration `json:"from_ns"`
	To   time.Duration `json:"to_ns"`
}

// A Source is the kind of runtime that a trace comes from. It determines which events the trace has.
type Source string

const (
	// Simulator traces have every message, timer and write, with exact causes.
	Simulator Source = "simulator"
	// GoPrograms traces have connections, the bytes on them, file operations and log lines. A node's cause is the last
	// input before the event, which is a guess in a program with many goroutines.
	GoPrograms Source = "go"
	// Processes traces have messages and log lines. Causes are guesses, as for GoPrograms.
	Processes Source = "processes"
	// Containers traces have faults, operations and log lines.
	Containers Source = "containers"
)

// An ID identifies an event of a trace. 0 means no event.
type ID = nodes.ActionID

// A Kind says what an event is. Runtimes report the kinds in package nodes, and a run adds those below.
type Kind = nodes.ActionKind

const (
	Invoke Kind = "invoke" // a client starts an operation
	Return Kind = "return" // the operation ends; Detail is its outcome, and Ref is its Invoke
	Log    Kind = "log"    // Text is a line of the node's log
	Probe  Kind = "probe"  // Text is a probe that the node reached
	Emit   Kind = "event"  // the node emits an event for the checkers
	Leader Kind = "leader" // Node becomes the leader of Group
)

// NoOp is the value of Event.Op for an event that is not part of a client's operation.
const NoOp = -1

// An Event is a recorded [nodes.Action] with its body in readable form. Its texts come from nodes, and must be
// escaped for display.
//
// At is on the clock of the history, and Peer is the other end of a message. Cause and Ref are ids of earlier events.
// Detail says why a message was dropped or late, how a node crashed, or how an operation ended.
type Event struct {
	ID   ID            `json:"id"`
	At   time.Duration `json:"at_ns"`
	Kind Kind          `json:"kind"`
	Node string        `json:"node"`           // a lane; see [Lane]
	Peer string        `json:"peer,omitempty"` // a lane

	Cause ID `json:"cause,omitempty"`
	// Ref is as in [nodes.Action]. For a send that waited for an fsync, it is that fsync.
	Ref ID `json:"ref,omitempty"`
	// Left is the time at which a message left the node, if it had to wait for an fsync. It is 0 for other events.
	Left time.Duration `json:"left_ns,omitempty"`
	// Op is the index of the operation in the history, or NoOp. It is set on Invoke and Return, and on the messages
	// between a client and a node.
	Op int `json:"op"`

	Name   string `json:"name,omitempty"` // of the timer, log or file
	Detail string `json:"detail,omitempty"`

	// These fields are as in [nodes.Description]. A receive, a drop and a lost write have none of them; see [Trace.Content].
	Type    string   `json:"type,omitempty"`
	Text    string   `json:"text,omitempty"` // at most MaxText bytes
	Group   string   `json:"group,omitempty"`
	Keys    []string `json:"keys,omitempty"`
	Routine bool     `json:"routine,omitempty"`
	Body    string   `json:"body,omitempty"` // JSON or plain text; a longer one than MaxBody bytes is cut

	// Site is the call stack in the node's code, innermost first, for the built-in designs. Events share these slices.
	Site []Frame `json:"site,omitempty"`
}

// Limits of the texts of one event, in bytes.
const (
	MaxText = 400
	MaxBody = 4096
)

// IsCut reports whether the trace has only a part of the event's body, or of its text if it has no body.
func (e *Event) IsCut() bool { return strings.Contains(cmp.Or(e.Body, e.Text), "…") }

// A Frame is a line of source code.
type Frame struct {
	Function string `json:"function"` // "multimaster.(*machine).leased"
	File     string `json:"file"`     // relative to the module: "nodes/designs/multimaster/leader.go"
	Line     int    `json:"line"`
}

// Event returns the event with that id, or nil if there is none.
func (t *Trace) Event(id ID) *Event {
	if id == 0 || int(id) > len(t.Events) {
		return nil
	}
	return &t.Events[id-1]
}

// Content returns the event that holds the type, text and body of e. For a received or dropped message, that is the
// send event. For a lost write, it is the write event. Otherwise it is e itself.
func (t *Trace) Content(e *Event) *Event {
	if e.Kind == nodes.ActionReceive || e.Kind == nodes.ActionDrop || e.Kind == nodes.ActionLost {
		if origin := t.Event(e.Cause); origin != nil {
			return origin
		}
	}
	return e
}

// clientLane is the prefix of the name of a client's lane (its timeline in the trace). No node has a colon in its name,
// so client c1 and node c1 get different lanes.
const clientLane = "client:"

// Lane returns the name of a client's lane (its timeline in the trace). A node's lane has the name of the node.
func Lane(client string) string { return clientLane + client }

// Client returns the name of the client or node that a lane belongs to, and reports whether it is a client.
func Client(lane string) (name string, ok bool) { return strings.CutPrefix(lane, clientLane) }
