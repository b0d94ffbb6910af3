package host

import (
	"encoding/json"

	"faultlab/nodes"
	"faultlab/nodes/wire"
)

// This file defines the control messages between a host and the lab. Each is the body of a wire.Message. The lab's messages
// have src "lab", and the host's have dest "lab". The first Init may also come from any other sender.

// Lab is the name of the lab process in the "src" and "dest" fields of a message.
const Lab nodes.ID = "lab"

// Protocol returns the codec of the control messages.
func Protocol() *wire.Codec { return protocol }

var protocol = wire.Must(Init{}, InitOK{}, Ctl{}, CtlOK{}, Event{}, Reached{}, Log{}, wire.Error{})

// Init gives a node its identity. The node sends nothing before its reply, InitOK. Only NodeID and NodeIDs are part of
// Maelstrom's protocol.
type Init struct {
	NodeID    nodes.ID            `json:"node_id"`
	NodeIDs   []nodes.ID          `json:"node_ids"`
	Topology  *nodes.Topology     `json:"topology,omitempty"`  // if nil, all nodes are in one zone; see Config.Complete
	Addresses map[nodes.ID]string `json:"addresses,omitempty"` // host:port of each node
	Seed      uint64              `json:"seed,omitempty"`
	Bug       string              `json:"bug,omitempty"`
	Boot      string              `json:"boot,omitempty"` // "new", "restart" or "replaced"; if empty the data folder decides
}

// InitOK is the reply to Init, and the node's first message.
type InitOK struct{}

// Ctl injects or heals faults inside a node. It may come before Init, so that a node boots with the faults that it had before
// it died. An absent field changes nothing.
type Ctl struct {
	Skew    *Skew       `json:"skew,omitempty"`
	Frames  []Harm      `json:"frames,omitzero"` // replaces the previous list; an empty non-nil list heals
	Disk    *DiskFaults `json:"disk,omitempty"`  // replaces the previous faults; the zero value heals
	Members []Hint      `json:"members,omitempty"`
}

// CtlOK is the reply to Ctl, sent once it has taken effect.
type CtlOK struct{}

// A Skew makes the node's clock wrong, as described in nemesis.Clocks. Since is when the drift started, in Unix nanoseconds
// of true time. 0 means now.
type Skew struct {
	Offset   int64 `json:"offset_ns"`
	DriftPPM int64 `json:"drift_ppm"`
	Since    int64 `json:"since_ns,omitempty"`
}

// A Harm is a network fault on the packets that this node sends to another node.
type Harm struct {
	To      nodes.ID `json:"to"`
	Quality Quality  `json:"quality"`
}

// A Quality extends nodes.Quality with real corruption, which needs the lab's own transport. Of every 1000 packets,
// CorruptPerMille have a bit flipped, and the receiver detects the corruption.
type Quality struct {
	nodes.Quality
	CorruptPerMille int `json:"corrupt_per_mille,omitempty"`
}

// DiskFaults are the faults of a running node's disk. The first three stop the node when it next encounters them.
type DiskFaults struct {
	FailSync bool  `json:"fail_sync,omitempty"` // the next fsync fails
	Full     bool  `json:"full,omitempty"`      // the next write finds no room
	IOError  bool  `json:"io_error,omitempty"`  // the next read or write fails
	Slow     int64 `json:"slow_ns,omitempty"`   // added to each fsync
}

// A Hint reports whether a member is alive. The lab sends it in runtimes in which nodes do not gossip.
type Hint struct {
	ID    nodes.ID `json:"id"`
	State string   `json:"state"` // "alive", "suspect" or "gone"
}

// Event carries an event that the node emitted for the checkers. At is the time without clock skew, in Unix
// nanoseconds.
type Event struct {
	At    int64           `json:"at_ns"`
	Event json.RawMessage `json:"event"` // one of the system's bodies, with its type
}

// Reached reports that the node's code has reached a probe.
type Reached struct {
	Probe string `json:"probe"`
}

// Log carries one line of the node's log output.
type Log struct {
	At   int64  `json:"at_ns"`
	Line string `json:"line"`
}
