package raftstages

import (
	"hash/crc32"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/nodes"
)

// monitorName is the address of the monitor.
const monitorName = "monitor"

const monitorProtocol = `## Reports

Nodes send reports to the address "monitor". The supplied code does this, so you need this section only for a node in
another language. A report gets no reply, and no fault affects it. Its msg_id is any number, and "node" is its sender.
lab compares the reports with the replies to clients and with the messages between the nodes.

The saved Raft state, after each change and before any message that depends on the change:

    {"type":"state","msg_id":1,"node":"n1","term":2,"vote":"n2","leader":"n2",
     "last_index":9,"last_term":2,"commit_index":8,"commit_term":2}

The values that the node has applied since its last such report, and the position of the first one:

    {"type":"applied","msg_id":1,"node":"n1","first":3,"values":[7,5]}

In stage 4, that report may also have the list "paddings", with the padding of each value.

In stage 4, the length of the list before and after the node restored a snapshot:

    {"type":"restored","msg_id":1,"node":"n1","from":4,"to":31}

In stage 4, once per second, the total size of the node's files. This report is optional and only helps with debugging,
because lab measures the files itself:

    {"type":"stored","msg_id":1,"node":"n1","bytes":2048}
`

// State reports the saved Raft state of a node.
type State struct {
	Node        string `json:"node"`
	Term        int    `json:"term"`
	Vote        string `json:"vote"`   // in Term; "" if none
	Leader      string `json:"leader"` // of Term; "" if unknown
	LastIndex   int    `json:"last_index"`
	LastTerm    int    `json:"last_term"`
	CommitIndex int    `json:"commit_index"`
	CommitTerm  int    `json:"commit_term"`
}

// Applied reports consecutive values that a node added to its list.
type Applied struct {
	Node   string `json:"node"`
	First  int    `json:"first"` // the position of Values[0]
	Values []int  `json:"values"`
	// A node may report the padding of each value. The monitor records only their checksums.
	Paddings  []string `json:"paddings,omitempty"`
	Checksums []uint32 `json:"checksums,omitempty"`
}

func checksum(padding string) uint32 { return crc32.ChecksumIEEE([]byte(padding)) }

// Restored reports that a snapshot changed the length of a node's list.
type Restored struct {
	Node string `json:"node"`
	From int    `json:"from"`
	To   int    `json:"to"`
}

// Stored reports the total size of a node's files.
type Stored struct {
	Node  string `json:"node"`
	Bytes int    `json:"bytes"`
}

// monitor is the service that records reports as events. Unlike a reply to a poll, a report survives a crash that
// follows it at once.
type monitor struct{}

func (monitor) Start(nodes.Env)        {}
func (monitor) Wake(nodes.Env, string) {}

// Receive records a report under the name of its sender, so that no node can report for another.
func (monitor) Receive(env nodes.Env, m nodes.Message) {
	sender, _, _ := m.From.Request()
	switch r := m.Body.(type) {
	case State:
		r.Node = string(sender)
		env.Emit(r)
	case Applied:
		event := Applied{Node: string(sender), First: r.First, Values: r.Values}
		for _, padding := range r.Paddings {
			event.Checksums = append(event.Checksums, checksum(padding))
		}
		env.Emit(event)
	case Restored:
		env.Emit(Restored{string(sender), r.From, r.To})
	case Stored:
		env.Emit(Stored{string(sender), r.Bytes})
	}
}

// reportDelay is how much later than a reply to a client the reports that explain the reply may arrive.
const reportDelay = time.Second

// settled returns the successful operations whose reports had time to arrive before the end of the run, in call order.
func settled(h *history.History) []*history.Op {
	return slices.DeleteFunc(answered(h), func(op *history.Op) bool { return op.Return+reportDelay > h.End })
}

// A report is a message to the monitor, with its time of arrival.
type report[T any] struct {
	at   time.Duration
	body T
}

// when returns the time of the report, for a reason. Its key leads lab explain to the monitor's event.
func (r report[T]) when() history.Phrase {
	p := history.Seconds(r.at)
	p.Keys = []string{monitorName}
	return p
}

// reports returns the reports of one type, in time order.
func reports[T any](h *history.History) []report[T] {
	var all []report[T]
	for _, e := range h.Events {
		if body, ok := e.Event.(T); ok {
			all = append(all, report[T]{e.At, body})
		}
	}
	return all
}

// A change is a State report, with the previous State of the same node. A restart may lie between the two.
type change struct {
	report[State]
	old State
}

func changes(h *history.History) []change {
	var all []change
	last := map[string]State{}
	for _, r := range reports[State](h) {
		all = append(all, change{r, last[r.body.Node]})
		last[r.body.Node] = r.body
	}
	return all
}
