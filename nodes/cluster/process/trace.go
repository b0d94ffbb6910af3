package process

import (
	"fmt"
	"strings"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/internal/envelope"
)

// This file reports the cluster's actions to Spec.Tracer. The code runs in the event loop, in real time, so it passes
// message bodies on without processing them.

// TraceSource names the kind of trace that the cluster records.
func (c *Cluster) TraceSource() string { return "processes" }

// trace records an action at the current time. It does nothing if there is no tracer or the cluster is being closed.
func (c *Cluster) trace(a nodes.Action) nodes.ActionID {
	if c.spec.Tracer == nil || c.closed {
		return 0
	}
	a.At = c.Now()
	return c.spec.Tracer.Record(a)
}

// A tracedMessage is a message whose send has been recorded. The methods of a nil one do nothing.
type tracedMessage struct {
	c        *Cluster
	id       nodes.ActionID
	from, to nodes.ID
	received bool
}

// traceSend records a message. It returns nil if the message is not recorded.
func (c *Cluster) traceSend(from, to nodes.ID, body any, detail string) *tracedMessage {
	id := c.trace(nodes.Action{Kind: nodes.ActionSend, Node: from, Peer: to, Body: body, Detail: detail})
	if id == 0 {
		return nil
	}
	return &tracedMessage{c: c, id: id, from: from, to: to}
}

// traceSend records a message that the process wrote.
func (k *child) traceSend(to nodes.ID, body any) *tracedMessage {
	detail := ""
	if k.m.child != k {
		detail = "written before the crash"
	}
	return k.c.traceSend(k.m.id, to, body, detail)
}

// tracedRequest returns the id of a client's request as a trace shows it, which is without [envelope.ClientPrefix].
func tracedRequest(client nodes.ID, n uint64) nodes.ID {
	return nodes.Request(nodes.ID(strings.TrimPrefix(string(client), envelope.ClientPrefix)), n)
}

// receive records that a copy of the message is handed to its receiver. delay says why it is late, and may be "".
func (t *tracedMessage) receive(delay string) {
	if t == nil {
		return
	}
	if t.received {
		delay = "duplicate"
	}
	t.received = true
	t.c.trace(nodes.Action{Kind: nodes.ActionReceive, Node: t.to, Peer: t.from, Cause: t.id, Detail: delay})
}

// drop records that a copy of the message is lost.
func (t *tracedMessage) drop(why string) {
	if t != nil {
		t.c.trace(nodes.Action{Kind: nodes.ActionDrop, Node: t.to, Peer: t.from, Cause: t.id, Detail: why})
	}
}

// Reasons for dropping a message that several call sites share.
const (
	clientGone   = "the client no longer waited"
	receiverDown = "the receiver was down"
	inputFull    = "the receiver had too much unread input"
	linkCut      = "the link was cut"
	badReply     = "the reply violates the protocol"
)

// traceBoot records the start of a process.
func (m *member) traceBoot() {
	boot := nodes.Restart
	if m.life == 1 {
		boot = nodes.New
	} else if m.own.gone {
		boot = nodes.Replaced
	}
	m.c.trace(nodes.Action{Kind: nodes.ActionBoot, Node: m.id, Detail: boot.String()})
}

// The ways in which a process can end, as a trace names them.
const (
	killed    = nodes.Killed
	powerLoss = "power loss"
)

// traceCrash records the end of a process, and the loss of the messages queued for it. The parameter why is a sentence
// that gives the cause, or nil.
func (m *member) traceCrash(how string, why any) {
	if m.up || how == powerLoss { // the disk of a dead process can still lose data
		m.c.trace(nodes.Action{Kind: nodes.ActionCrash, Node: m.id, Detail: how, Body: why})
	}
	for _, e := range m.early {
		e.traced.drop("the receiver crashed while it booted")
	}
	for _, t := range m.unread {
		t.drop("the receiver crashed while paused")
	}
	m.unread = nil
}

// traceSkew records that the member's clock is set.
func (m *member) traceSkew(offset time.Duration, driftPPM int) {
	detail := ""
	if offset != 0 || driftPPM != 0 {
		detail = fmt.Sprintf("off by %+.3f s and drifting by %+g%%", offset.Seconds(), float64(driftPPM)/1e4)
	}
	m.c.trace(nodes.Action{Kind: nodes.ActionSkew, Node: m.id, Detail: detail})
}

// traceResume records the end of a pause, and the receipt of the messages that arrived during it.
func (m *member) traceResume() {
	m.c.trace(nodes.Action{Kind: nodes.ActionResume, Node: m.id})
	for _, t := range m.unread {
		t.receive("delayed by a pause")
	}
	m.unread = nil
}
