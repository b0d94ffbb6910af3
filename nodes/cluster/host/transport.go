package host

import (
	"context"

	"faultlab/nodes"
	"faultlab/nodes/wire"
)

// A Transport carries a host's messages. ListenTCP and NewStdio create one.
type Transport interface {
	// Open starts passing incoming messages to the inbox. It is called once, before the other methods. When no more
	// messages can arrive, the transport calls the function fail, which stops the host.
	Open(in Inbox, fail func(error))
	// Join sets this node's identity and the addresses of all members. Nothing is sent before it. It may be called again with
	// other addresses.
	Join(group Group) error
	// Send sends a body to another member, and may lose it. It never blocks.
	Send(to nodes.ID, body []byte)
	// Harm replaces the set of network faults that apply to messages sent to other members.
	Harm([]Harm) error
	// Close stops the transport. It first sends the data given to Send or Write, unless ctx is done earlier.
	Close(ctx context.Context)
}

// A Group describes the cluster to a transport.
type Group struct {
	Self      nodes.ID
	System    string
	Version   string // of the messages between nodes
	Members   []nodes.ID
	Addresses map[nodes.ID]string
	Watched   bool // the node wants membership notifications
	Seed      uint64
	Latency   func(to nodes.ID) int64 // the one-way latency in the topology, in nanoseconds
}

// An Inbox receives a transport's input, from any goroutine. Its methods block while the node cannot keep up.
type Inbox interface {
	// Message receives one line of the message protocol. Replies to the sender are written to the given Line. Unless the
	// sender is trusted, it may send only the requests of clients.
	Message(m wire.Message, back Line, trusted bool)
	// Body receives a body from another member.
	Body(from nodes.ID, body []byte)
	// Member receives a change of a member's state.
	Member(id nodes.ID, state nodes.MemberState)
	// Logf receives a log line about the transport itself.
	Logf(format string, args ...any)
}

// A Line is the return path to the sender of a message. Two Line values for the same path are always equal.
type Line interface {
	// Write sends a line, which includes its line break, and never blocks. It returns false if the receiver is gone.
	Write(line []byte) bool
}
