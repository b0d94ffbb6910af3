package tracing

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim/internal/payload"
)

// A Message is a write to a TCP connection, or a UDP datagram.
type Message struct {
	ID       nodes.ActionID
	From, To nodes.ID // lanes

	receiver *Machine
	sentAt   time.Duration
	routine  bool
	end      int64 // the offset after its last byte in a TCP stream
	resent   bool
	received bool
}

// send records a message to another machine. receiver is the node or client that the trace shows. send returns nil
// if the tracer does not keep the message.
func (m *Machine) send(to *Machine, receiver caller, name string, s payload.Summary, size int) *Message {
	c, lane := m.cluster, receiver.lane
	routine := s.Control || m.routine || receiver.routine
	if !routine && !m.client && !to.client && size <= maxRoutineSize {
		routine = c.rhythms.beat(rhythmKey{m, to, s.Type, s.Shape}, c.now())
	}
	a := nodes.Action{Kind: nodes.ActionSend, Peer: lane, Name: name, Body: c.describe(s, routine)}
	if !routine && !m.client {
		a.Cause = m.input
	}
	id := m.record(a)
	if id == 0 {
		return nil
	}
	return &Message{ID: id, From: m.lane, To: lane, receiver: to, sentAt: c.now(), routine: routine}
}

// Datagram records a UDP datagram. It returns nil if the tracer does not keep it.
func (m *Machine) Datagram(to *Machine, fromPort, toPort uint16, data []byte) *Message {
	return m.send(to, caller{to.lane, to.routine}, fmt.Sprintf("UDP %d to %d", fromPort, toPort), payload.Datagram(data), len(data))
}

// Received records that the receiver's program has read the whole message.
func (g *Message) Received() {
	a := nodes.Action{Kind: nodes.ActionReceive, Node: g.To, Peer: g.From, Cause: g.ID}
	switch {
	case g.received:
		a.Detail = "duplicate"
	case g.receiver.resumedAt > g.sentAt:
		a.Detail = "delayed by a pause"
	case g.resent:
		a.Detail = "delayed by retransmission"
	}
	g.received = true
	if id := g.receiver.cluster.record(a); !g.routine {
		g.receiver.input = id
	}
}

// Dropped records that the receiving program will never read the message. The given reason is used if that program is
// running; otherwise the reason comes from [Machine.Absence].
func (g *Message) Dropped(why string) { g.drop(g.receiver.Absence(why)) }

func (g *Message) drop(why string) {
	g.receiver.cluster.record(nodes.Action{Kind: nodes.ActionDrop, Node: g.To, Peer: g.From, Cause: g.ID, Detail: why})
}

// An End is one end of a TCP connection between two machines.
type End struct {
	Peer *End

	machine *Machine
	dialer  bool
	name    string   // "TCP 40312 to 2379"
	lane    nodes.ID // of the machine at its last write, so that a late reply belongs to its own request
	routine bool     // likewise
	decoder *payload.Connection
	out     stream

	established, closed bool
}

// A stream is the data that one end writes.
type stream struct {
	written, arrived, read int64 // bytes
	unread                 []*Message
	broken                 string // why the sender has stopped sending
	refused                string // why the receiver reads no more
}

// Dial returns the dialing end of a new connection.
func (m *Machine) Dial(to *Machine, fromPort, toPort uint16) *End {
	decoder := payload.NewConnection(toPort)
	e := &End{machine: m, dialer: true, name: fmt.Sprintf("TCP %d to %d", fromPort, toPort), lane: m.lane, decoder: decoder}
	e.routine = m.routine
	e.Peer = &End{Peer: e, machine: to, name: fmt.Sprintf("TCP %d to %d", toPort, fromPort), lane: to.lane, decoder: decoder}
	return e
}

// caller returns the request to which the traffic for this end belongs.
func (e *End) caller() caller {
	if e.machine.callers != nil {
		return caller{e.lane, e.routine}
	}
	return caller{e.lane, e.machine.routine}
}

func (e *End) report(what string, cause nodes.ActionID) {
	m := e.machine
	if m.off || e.caller().routine || e.Peer.caller().routine {
		return
	}
	a := nodes.Action{Kind: nodes.ActionConn, Node: m.lane, Peer: e.Peer.lane, Name: e.name, Detail: what, Cause: cause}
	if m.callers != nil { // another session may have run last
		a.Node = e.lane
	}
	m.cluster.record(a)
}

// Established records the end of the handshake.
func (e *End) Established() {
	if e.established = true; e.dialer {
		e.report("connected", 0)
	}
}

// Wrote records a write of the program.
func (e *End) Wrote(data []byte) {
	if len(data) == 0 {
		return
	}
	m, s := e.machine, &e.out
	e.lane, s.written = m.lane, s.written+int64(len(data))
	e.routine = m.routine
	g := m.send(e.Peer.machine, e.Peer.caller(), e.name, e.decoder.Write(e.dialer, data), len(data))
	switch {
	case g == nil:
	case s.refused != "":
		g.Dropped(s.refused)
	default:
		g.end, s.unread = s.written, append(s.unread, g)
		m.cluster.waiting[s] = struct{}{}
	}
}

// Resent notes the retransmission of a segment. The parameter "later" is the number of bytes that the program wrote
// after that segment. If the segment has not arrived, it delays all following segments.
func (e *End) Resent(later int) {
	if s := &e.out; s.written-int64(later) > s.arrived {
		for i := len(s.unread) - 1; i >= 0 && s.unread[i].end > s.arrived && !s.unread[i].resent; i-- {
			s.unread[i].resent = true
		}
	}
}

// Arrived notes that the next bytes of the peer are in the receive buffer.
func (e *End) Arrived(n int) { e.Peer.out.arrived += int64(n) }

// Read records that the program has read the next bytes.
func (e *End) Read(n int) {
	s := &e.Peer.out
	for s.read += int64(n); len(s.unread) > 0 && s.unread[0].end <= s.read; s.unread = s.unread[1:] {
		s.unread[0].Received()
	}
	if len(s.unread) == 0 {
		delete(e.machine.cluster.waiting, s)
	}
}

// Intercepted records that a fault has hit the peer's request. If dropped is true, the program never reads the request.
func (e *End) Intercepted(how string, dropped bool) {
	e.report(how, 0)
	if dropped {
		e.refuse(how)
	}
}

// Closed records that the program has closed its socket, or has ended.
func (e *End) Closed(connected bool) {
	if connected {
		e.report("closed", e.machine.crashCause())
	}
	e.closed = true
	e.refuse(e.machine.Absence(cmp.Or(e.Peer.out.broken, "the receiver had closed the connection")))
}

// Ended records that the kernel has ended the connection. failure is "refused", "reset", "timed out", or "" for none.
func (e *End) Ended(failure string) {
	if !e.dialer && !e.established {
		return
	}
	if failure != "" && !e.closed {
		e.report(failure, e.Peer.machine.crashCause())
	}
	switch {
	case e.machine.off:
		e.out.broken = "the sender lost power"
	case failure == "timed out":
		e.out.broken = "the connection timed out"
	case e.out.arrived < e.out.written:
		e.out.broken = "the connection was reset"
	}
	if !e.Peer.established {
		e.Peer.refuse(e.Peer.machine.Absence("the connection was never accepted"))
	}
}

// refuse drops the messages that this end has not read, and all later ones.
func (e *End) refuse(why string) {
	s := &e.Peer.out
	for _, g := range s.unread {
		g.drop(why)
	}
	s.unread, s.refused = nil, "the receiver no longer had the connection"
	delete(e.machine.cluster.waiting, s)
}

// dropStuck drops the messages that a fault still keeps from their receivers at the end of the run.
func (c *Cluster) dropStuck() {
	inOrder := func(a, b *stream) int { return cmp.Compare(a.unread[0].ID, b.unread[0].ID) }
	for _, s := range slices.SortedFunc(maps.Keys(c.waiting), inOrder) {
		for _, g := range s.unread {
			if g.end > s.arrived && (g.resent || s.broken != "") {
				g.drop(cmp.Or(s.broken, "it was still being retransmitted when the run ended"))
			}
		}
	}
	clear(c.waiting)
}
