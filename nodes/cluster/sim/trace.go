package sim

import (
	"fmt"
	"strings"
	"time"

	"faultlab/internal/tracetext"
	"faultlab/nodes"
)

// This file reports to Spec.Tracer. Callers test c.tracer first, so that a run without a tracer pays only for that test.
// Nothing here uses a random number or adds an event.

// A tracer holds the state that the cluster keeps only while it records a trace.
type tracer struct {
	nodes.Tracer
	members  []nodes.ID
	messages map[nodes.ActionID]*tracedMessage // by send
	last     nodes.ActionKind                  // of the last action
	disks    []tracedDisk                      // by member
}

// A tracedMessage holds the tracer's record of one sent message.
type tracedMessage struct {
	from, to nodes.ID
	due      int64  // the latest arrival without faults
	delay    string // the cause of a later arrival, if it is known
	arrived  bool
}

// A tracedDisk has the writes of a member that no fsync has covered yet.
type tracedDisk struct {
	unsynced         []tracedWrite
	request, running nodes.ActionID // the last call of Sync; the call that the running fsync serves
	covers           nodes.ActionID // the last write that the running fsync covers
	synced           nodes.ActionID // the end of the last fsync
}

type tracedWrite struct {
	id       nodes.ActionID
	log      *log
	number   uint64
	snapshot bool
}

func newTracer(spec nodes.Spec) *tracer {
	if spec.Tracer == nil {
		return nil
	}
	members := spec.Topology.IDs()
	return &tracer{
		Tracer: spec.Tracer, members: members, messages: map[nodes.ActionID]*tracedMessage{}, disks: make([]tracedDisk, len(members)),
	}
}

// trace records an action at the current simulated time. It does nothing without a tracer.
func (c *Cluster) trace(a nodes.Action) nodes.ActionID {
	if c.tracer == nil {
		return 0
	}
	a.At, c.tracer.last = c.Now(), a.Kind
	return c.tracer.Record(a)
}

// traceSend records the sending of a message. The returned id is stored in the events that deliver the message.
func (c *Cluster) traceSend(from, to nodes.ID, body any) nodes.ActionID {
	id := c.trace(nodes.Action{Kind: nodes.ActionSend, Node: from, Peer: to, Body: body})
	if id != 0 {
		c.tracer.messages[id] = &tracedMessage{from: from, to: to, due: -1}
	}
	return id
}

// traceDue records the latest time at which a message can arrive if no fault delays it.
func (c *Cluster) traceDue(sent nodes.ActionID, w way) {
	if m := c.tracer.messages[sent]; m != nil {
		m.due = c.now + w.least + w.jitter
	}
}

// traceDelay notes why a message is handled late.
func (c *Cluster) traceDelay(sent nodes.ActionID, why string) {
	if m := c.tracer.messages[sent]; m != nil {
		m.delay = why
	}
}

// traceReceive records that a copy of a message is handled.
func (c *Cluster) traceReceive(sent nodes.ActionID) {
	m := c.tracer.messages[sent]
	if m == nil {
		return
	}
	detail := m.delay
	switch {
	case m.arrived:
		detail = "duplicate"
	case detail == "" && m.due >= 0 && c.now > m.due && c.spec.Handling == 0:
		detail = "delayed"
	}
	m.arrived = true
	c.trace(nodes.Action{Kind: nodes.ActionReceive, Node: m.to, Peer: m.from, Cause: sent, Detail: detail})
}

// traceDrop records that a copy of a message is never handled. It does nothing for a message that was not recorded.
func (c *Cluster) traceDrop(sent nodes.ActionID, why string) {
	if sent == 0 {
		return
	}
	m := c.tracer.messages[sent]
	c.trace(nodes.Action{Kind: nodes.ActionDrop, Node: m.to, Peer: m.from, Cause: sent, Detail: why})
}

// traceCrash records the end of a node's process, and the loss of the messages that were queued in that process.
func (m *member) traceCrash(how string) {
	c := m.c
	if m.node != nil || how == powerLoss { // the disk of a dead process can still lose data
		c.trace(nodes.Action{Kind: nodes.ActionCrash, Node: m.id, Detail: how})
	}
	for _, waiting := range m.backlog {
		c.traceDrop(c.queue.events[waiting.slot].sent, "the receiver crashed while paused")
	}
	for _, h := range m.outbox {
		c.traceDrop(h.sent, "the sender crashed before its fsync completed")
	}
}

// clientGone is why a reply is dropped after a timeout or after another reply.
const clientGone = "the client no longer waited"

// The ways in which a process can end, as a trace names them.
const (
	killed    = nodes.Killed
	powerLoss = tracetext.PowerLoss
)

// traceClock records that the member's code reads the wall clock. Of several reads in a row, only the first is recorded.
func (m *member) traceClock(reads int64) {
	if m.c.cur == m && m.c.tracer.last != nodes.ActionClock {
		off := time.Duration(reads - m.c.now).Round(time.Millisecond)
		m.c.trace(nodes.Action{Kind: nodes.ActionClock, Node: m.id, Detail: skewText(off, 0)})
	}
}

// skewText describes a clock's offset and drift, or returns "" if the clock has neither.
func skewText(offset time.Duration, driftPPM int) string {
	var parts []string
	switch {
	case offset > 0:
		parts = append(parts, fmt.Sprintf("%.3f s ahead", offset.Seconds()))
	case offset < 0:
		parts = append(parts, fmt.Sprintf("%.3f s behind", -offset.Seconds()))
	}
	switch percent := float64(driftPPM) / 1e4; {
	case driftPPM > 0:
		parts = append(parts, fmt.Sprintf("running %g%% fast", percent))
	case driftPPM < 0:
		parts = append(parts, fmt.Sprintf("running %g%% slow", -percent))
	}
	return strings.Join(parts, " and ")
}

// traceWrite records a write to the log.
func (l *log) traceWrite(r nodes.LogRecord) {
	m := l.d.m
	r.Log, r.Members = l.name, m.c.tracer.members
	if id := m.c.trace(nodes.Action{Kind: nodes.ActionWrite, Node: m.id, Name: l.name, Body: r}); id != 0 {
		t := l.d.traced()
		t.unsynced = append(t.unsynced, tracedWrite{id, l, r.Number, r.Snapshot})
	}
}

func (d *disk) traced() *tracedDisk { return &d.m.c.tracer.disks[d.m.index] }

// traceSync records a call of Sync.
func (d *disk) traceSync() {
	d.traced().request = d.m.c.trace(nodes.Action{Kind: nodes.ActionSync, Node: d.m.id})
}

// traceBegin notes which writes the fsync that starts now covers.
func (d *disk) traceBegin() {
	t := d.traced()
	if t.running = t.request; len(t.unsynced) > 0 {
		t.covers = t.unsynced[len(t.unsynced)-1].id
	}
}

// traceSynced records the end of the running fsync.
func (d *disk) traceSynced() {
	t := d.traced()
	t.synced = d.m.c.trace(nodes.Action{Kind: nodes.ActionSynced, Node: d.m.id, Cause: t.running, Ref: t.covers})
	for len(t.unsynced) > 0 && t.unsynced[0].id <= t.covers {
		t.unsynced = t.unsynced[1:]
	}
}

// traceFailure records which writes were lost in a power loss.
func (d *disk) traceFailure() {
	t := d.traced()
	for _, w := range t.unsynced {
		if kept := w.log.written; w.snapshot && kept.first <= w.number || !w.snapshot && kept.end() <= w.number {
			d.m.c.trace(nodes.Action{Kind: nodes.ActionLost, Node: d.m.id, Name: w.log.name, Cause: w.id, Detail: nodes.NotSynced})
		}
	}
	t.unsynced = nil
}

// traceSettled records that the operating system has flushed all writes of a dead process to disk.
func (d *disk) traceSettled() {
	if t := d.traced(); len(t.unsynced) > 0 {
		last := t.unsynced[len(t.unsynced)-1].id
		d.m.c.trace(nodes.Action{Kind: nodes.ActionSynced, Node: d.m.id, Ref: last, Detail: "written back by the operating system"})
		t.unsynced = nil
	}
}
