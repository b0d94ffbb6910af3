// Package tracing turns what happens to the processes, sockets and files of simulated machines into the actions of a
// [nodes.Tracer]. It only observes: it draws no random number, and schedules no event.
//
// A run without a tracer has none of these values, and the kernel tests for nil before it calls a method.
package tracing

import (
	"time"

	"faultlab/internal/tracetext"
	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim/internal/payload"
	"faultlab/nodes/internal/recovered"
)

// maxBodies limits the total size in bytes of the message and write bodies in one trace. Once it is reached, actions
// keep only their one-line summary.
const maxBodies = 64 << 20

// A Cluster reports the actions of all machines.
type Cluster struct {
	tracer nodes.Tracer
	now    func() time.Duration

	// While StartingUp is true, boots and crashes are recorded at time zero, and all other actions are omitted.
	StartingUp bool

	machines map[nodes.ID]*Machine
	rhythms  rhythms
	waiting  map[*stream]struct{} // the streams with messages that have not been read
	bodies   int                  // bytes so far
	closed   bool
}

// New returns a cluster without machines. now returns the time of an action.
func New(tracer nodes.Tracer, now func() time.Duration) *Cluster {
	return &Cluster{tracer: tracer, now: now, machines: map[nodes.ID]*Machine{}, waiting: map[*stream]struct{}{}}
}

func (c *Cluster) record(a nodes.Action) nodes.ActionID {
	switch {
	case c.closed, c.StartingUp && a.Kind != nodes.ActionBoot && a.Kind != nodes.ActionCrash:
		return 0
	case !c.StartingUp:
		a.At = c.now()
	}
	id := c.tracer.Record(a)
	if d, ok := a.Body.(description); ok && id != 0 {
		c.bodies += len(d.body)
	}
	return id
}

// Record implements [nodes.Tracer] for package sim. It forwards messages and clock faults. It drops all other actions,
// because they describe the machines' placeholder nodes in package sim, and not the programs.
func (c *Cluster) Record(a nodes.Action) nodes.ActionID {
	switch a.Kind {
	case nodes.ActionSend, nodes.ActionDrop, nodes.ActionSkew:
		return c.record(a)
	case nodes.ActionReceive:
		id := c.record(a)
		if m := c.machines[a.Node]; m != nil {
			m.input = id
		}
		return id
	}
	return 0
}

// Close ends the trace. The exits of processes that are still running are not recorded.
func (c *Cluster) Close() {
	c.dropStuck()
	c.closed = true
}

// A description is the body of a message or a write.
type description struct {
	kind, text, body string
	routine          bool
}

func (c *Cluster) describe(s payload.Summary, routine bool) description {
	switch {
	case s.Body == s.Text || s.Body == "":
		s.Body = ""
	case c.bodies > maxBodies:
		s.Body = "(left out, because the trace has reached its limit of 64 MiB of bodies)"
	}
	return description{s.Type, s.Text, s.Body, routine}
}

// Describe implements [nodes.Describer].
func (d description) Describe() nodes.Description {
	return nodes.Description{Type: d.kind, Text: d.text, Body: d.body, Routine: d.routine}
}

// A Machine reports the actions of one machine.
type Machine struct {
	cluster *Cluster
	id      nodes.ID
	lane    nodes.ID // the id, or the request that a client is making
	client  bool
	routine bool // all its traffic is routine
	calls   uint64
	callers map[int]caller // by session ID; nil unless several clients share the machine

	// input is the last boot or received message, excluding routine messages such as heartbeats. It is the best guess
	// at the cause of the program's next actions.
	input     nodes.ActionID
	crash     nodes.ActionID
	down, off bool
	boot      nodes.Boot // the kind of the next one
	paused    bool
	resumedAt time.Duration
	files     recovered.Files
}

// Machine adds the machine of a service or of a client.
func (c *Cluster) Machine(id nodes.ID, client bool) *Machine {
	m := c.machines[id]
	if m == nil {
		m = &Machine{cluster: c, id: id, lane: id, client: client}
		if c.machines[id] = m; client {
			m.lane = nodes.Request(id, 0)
		}
	}
	return m
}

// Call attributes the traffic of a client's machine to a new request of a client.
func (m *Machine) Call(client nodes.ID, routine bool) {
	m.calls++
	m.lane, m.routine = nodes.Request(client, m.calls), routine
}

// A caller is the request that the processes of one session are making.
type caller struct {
	lane    nodes.ID
	routine bool
}

// CallIn is like [Machine.Call] for the processes of one session.
func (m *Machine) CallIn(session int, client nodes.ID, routine bool) {
	if m.callers == nil {
		m.callers = map[int]caller{}
	}
	m.calls++
	m.callers[session] = caller{nodes.Request(client, m.calls), routine}
}

// Enter attributes the machine's next actions to a session, if [Machine.CallIn] has named that session.
func (m *Machine) Enter(session int) {
	if c, known := m.callers[session]; known {
		m.lane, m.routine = c.lane, c.routine
	}
}

func (m *Machine) record(a nodes.Action) nodes.ActionID {
	a.Node = m.lane
	return m.cluster.record(a)
}

// Booted records the start of a service's program.
func (m *Machine) Booted() {
	m.input = m.record(nodes.Action{Kind: nodes.ActionBoot, Detail: m.boot.String()})
	m.files.Boot(m.boot == nodes.Restart)
	m.down, m.off, m.boot = false, false, nodes.Restart
}

// Ended records how a service's program has ended, unless a power loss has ended it.
func (m *Machine) Ended(how string) {
	if !m.off {
		m.crash, m.down, m.paused = m.record(nodes.Action{Kind: nodes.ActionCrash, Detail: how}), true, false
	}
}

// LostPower records a power loss, before any of its effects.
func (m *Machine) LostPower() {
	m.Ended(tracetext.PowerLoss)
	m.off = true
}

// Wiped records that the disk has been emptied.
func (m *Machine) Wiped() {
	m.Changed("", "the disk is wiped")
	m.boot = nodes.Replaced
}

// Paused records the start or the end of a pause.
func (m *Machine) Paused(paused bool) {
	switch {
	case paused && !m.paused:
		m.record(nodes.Action{Kind: nodes.ActionPause})
	case !paused && m.paused:
		m.record(nodes.Action{Kind: nodes.ActionResume})
		m.resumedAt = m.cluster.now()
	}
	m.paused = paused
}

// Absence returns why the machine cannot receive a message. If its program is running, Absence returns the argument
// unchanged.
func (m *Machine) Absence(otherwise string) string {
	switch {
	case m.off:
		return "the receiver had lost power"
	case m.down:
		return "the receiver was down"
	}
	return otherwise
}

// crashCause returns the id of the crash action if the machine is down, and otherwise 0.
func (m *Machine) crashCause() nodes.ActionID {
	if m.down {
		return m.crash
	}
	return 0
}
