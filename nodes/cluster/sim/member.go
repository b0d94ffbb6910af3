package sim

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/internal/crashtext"
	"faultlab/nodes/internal/founding"
	"faultlab/nodes/internal/limits"
	"faultlab/nodes/wire"
)

// Epoch is the reading of a clock without skew when a cluster starts, in Unix seconds: the first second of 2026, UTC.
const Epoch = 1767225600

// A member holds the state of one node across crashes. It is also the node's Env.
type member struct {
	c     *Cluster
	id    nodes.ID
	index int32
	place int32
	rand  *rand.Rand // continues across crashes
	disk  disk
	clock clock
	free  int64 // with Spec.Handling: when it will have handled all received messages

	node     nodes.Node // nil when down
	life     uint32     // crashes so far
	boot     nodes.Boot
	booted   bool
	wiped    bool // the disk was wiped, and nothing has been synced since
	frozen   bool // handles nothing; events go to backlog
	resuming bool // a resumeEvent is queued
	backlog  []entry
	timers   timers
	outbox   []held
	acts     int       // Env calls in the current call of the node
	sent     wire.Sent // messages sent at the instant sentAt, counted once half a flood limit is reached
	sentAt   int64

	knobs, nextKnobs map[string]int64 // of this boot and of the next; nil unless Retune was called

	views    []view // by peer; nil unless the node is a nodes.Watcher
	inverted int    // the active faults that invert the hints about this node
}

// held is a message or an event that waits for an fsync.
type held struct {
	fsync uint64
	emit  bool
	to    nodes.ID
	body  any
	sent  nodes.ActionID // in a trace
}

// start boots the node, unless it is running or has crashed again since the boot was requested.
func (m *member) start(life uint32) {
	if m.node != nil || m.life != life {
		return
	}
	m.boot = nodes.New
	if m.booted {
		m.boot = nodes.Restart
	}
	if m.wiped {
		m.boot = nodes.Replaced
	}
	m.booted = true
	m.knobs = m.nextKnobs
	detail := m.boot.String()
	unannounced := m.boot == nodes.New && founding.Unannounced(m.c.spec.Topology)
	if (m.wiped || unannounced) && m.c.spec.System.DetectsLostDisk {
		m.boot = nodes.Empty
	}
	m.c.trace(nodes.Action{Kind: nodes.ActionBoot, Node: m.id, Detail: detail})
	m.c.handled++
	m.c.cur, m.acts = m, 0
	m.node = m.c.spec.System.New(m.c.spec.Bug)
	boot := func() {
		m.node.Start(m)
		m.join()
	}
	if m.c.onStep != nil {
		m.inspected(nodes.Action{Kind: nodes.ActionBoot, Detail: detail}, boot)
		return
	}
	boot()
	m.c.cur = nil
}

// handle delivers a message, a hint, or a timer that is not stale, to the node. If the node is down, the event is dropped.
func (m *member) handle(top entry) {
	c := m.c
	e := &c.queue.events[top.slot]
	if m.node == nil {
		c.traceDrop(e.sent, "the receiver was down")
		c.queue.release(top.slot)
		return
	}
	if e.kind == hintEvent {
		h, life := e.body.(hint), e.gen
		c.queue.release(top.slot)
		m.deliverHint(h, life)
		return
	}
	if e.kind == timerEvent {
		name := m.timers.fire(e.index)
		if c.tracer != nil {
			c.trace(nodes.Action{Kind: nodes.ActionTimer, Node: m.id, Name: name})
		}
		c.queue.release(top.slot)
		c.handled++
		c.cur, m.acts = m, 0
		if c.onStep != nil {
			m.inspected(nodes.Action{Kind: nodes.ActionTimer, Name: name}, func() { m.node.Wake(m, name) })
			return
		}
		m.node.Wake(m, name)
		c.cur = nil
		return
	}
	if e.sent != 0 {
		c.traceReceive(e.sent)
	}
	from, body := e.from, e.body
	c.queue.release(top.slot)
	c.handled++
	c.cur, m.acts = m, 0
	message := nodes.Message{From: from, To: m.id, Body: body}
	if c.onStep != nil {
		m.inspected(nodes.Action{Kind: nodes.ActionReceive, Peer: from, Body: body}, func() { m.node.Receive(m, message) })
		return
	}
	m.node.Receive(m, message)
	c.cur = nil
}

// die ends the node's process and leaves its disk unchanged. The parameter how names the cause in the trace.
func (m *member) die(how string) {
	if m.c.tracer != nil {
		m.traceCrash(how)
	}
	m.c.killed = m.c.killed || m.c.cur == m
	m.life++
	m.end()
	m.node = nil
	m.frozen, m.resuming = false, false
	for _, waiting := range m.backlog {
		m.c.queue.release(waiting.slot)
	}
	m.backlog = nil
	m.timers = timers{gen: m.timers.gen}
	m.outbox = nil
	m.free = 0
	m.disk.forget()
	m.c.reachChanged()
}

// end notifies a node that its process is gone, if the node is a nodes.Ender.
func (m *member) end() {
	if e, ok := m.node.(nodes.Ender); ok {
		e.End()
	}
}

// thaw resumes a paused node. It first sends the node's held messages, and then handles the backlog in order.
func (m *member) thaw() {
	if !m.resuming {
		return
	}
	m.frozen, m.resuming = false, false
	m.c.trace(nodes.Action{Kind: nodes.ActionResume, Node: m.id})
	m.c.reachChanged()
	m.flush()
	for len(m.backlog) > 0 && !m.frozen {
		next := m.backlog[0]
		m.backlog = m.backlog[1:]
		e := &m.c.queue.events[next.slot]
		if e.kind == timerEvent && m.timers.stale(m, next, e) {
			continue
		}
		m.handle(next)
	}
}

// flush releases the messages and events that no longer wait for an fsync.
func (m *member) flush() {
	if m.frozen {
		return
	}
	n := 0
	for ; n < len(m.outbox) && m.outbox[n].fsync <= m.disk.done; n++ {
		h := m.outbox[n]
		if h.emit {
			m.tell(h.body)
			continue
		}
		if h.sent != 0 {
			m.c.trace(nodes.Action{Kind: nodes.ActionRelease, Node: m.id, Cause: h.sent, Ref: m.disk.traced().synced})
		}
		m.c.send(m, h.to, h.body, h.sent)
	}
	rest := copy(m.outbox, m.outbox[n:])
	clear(m.outbox[rest:])
	m.outbox = m.outbox[:rest]
}

func (m *member) tell(event any) {
	if m.c.spec.Observer != nil {
		m.c.spec.Observer.Event(m.c.Now(), m.id, event)
	}
}

// acting reports whether the node's Env calls still take effect. They do not if the node was killed in the middle of
// the current handler. acting panics if the node uses an Env outside its handlers, which is a bug in the node.
func (m *member) acting() bool {
	if m.c.cur != m {
		panic(fmt.Sprintf("sim: the Env of %s was used outside of the call it was passed to", m.id))
	}
	return m.node != nil
}

// limit panics if a node makes too many Env calls while it handles one event, or if too many events are queued.
func (m *member) limit() {
	if m.acts++; m.acts > actsMax {
		panic(crashtext.Flood + strconv.Itoa(actsMax) + " actions in one call" + m.most())
	}
	if m.c.queue.len() > underWayMax {
		panic(crashtext.Flood + strconv.Itoa(underWayMax) + " events are pending")
	}
}

// most returns a clause for the error about a node that sent too many messages. The clause names the node's most
// frequent recent message, and is "" if the node sent none.
func (m *member) most() string {
	if m.sentAt != m.c.now {
		return ""
	}
	codec := m.c.codec
	if codec == nil {
		codec, _ = wire.New(m.c.spec.System.Bodies...) // without a codec, the Go type name is used
	}
	return m.sent.Most(codec)
}

func (m *member) ID() nodes.ID     { return m.id }
func (m *member) Rand() *rand.Rand { return m.rand }
func (m *member) Boot() nodes.Boot { return m.boot }
func (m *member) Disk() nodes.Disk { return &m.disk }

func (m *member) Topology() nodes.Topology {
	t := m.c.spec.Topology
	if m.knobs != nil {
		t.Knobs = m.knobs
	}
	return t
}

func (m *member) Now() time.Time {
	reads := m.clock.read(m.c.now)
	if m.c.tracer != nil {
		m.traceClock(reads)
	}
	return time.Unix(Epoch, reads).UTC()
}

// Elapsed returns the time since the cluster started by the node's clock. It follows the clock's drift, but not its jumps.
func (m *member) Elapsed() time.Duration { return time.Duration(m.clock.elapsed(m.c.now)) }

func (m *member) Send(to nodes.ID, body any) {
	if !m.acting() {
		return
	}
	m.limit()
	if m.acts > actsMax/2 || m.c.instant > instantMax/2 {
		if m.sentAt != m.c.now {
			m.sent, m.sentAt = nil, m.c.now
		}
		m.sent.Add(body)
	}
	m.c.scratch = m.c.scratch[:0] // recoded leaves the encoding here, if there is one
	body = m.c.recoded(body)
	if err := limits.CheckMessage(to, m.c.scratch); err != nil {
		panic(err)
	}
	var sent nodes.ActionID
	if m.c.tracer != nil {
		sent = m.c.traceSend(m.id, to, body)
	}
	if m.disk.barrier > m.disk.done {
		m.outbox = append(m.outbox, held{fsync: m.disk.barrier, to: to, body: body, sent: sent})
		return
	}
	m.c.send(m, to, body, sent)
}

func (m *member) Emit(event any) {
	if !m.acting() {
		return
	}
	m.limit()
	event = m.c.recoded(event)
	if m.disk.barrier > m.disk.done {
		m.outbox = append(m.outbox, held{fsync: m.disk.barrier, emit: true, body: event})
		return
	}
	m.tell(event)
}

func (m *member) After(d time.Duration, name string) {
	if m.acting() {
		m.limit()
		m.timers.set(m, d, name)
	}
}

func (m *member) Reached(probe string) {
	if m.acting() && m.c.spec.Observer != nil {
		m.limit()
		m.c.spec.Observer.Reached(m.id, probe)
	}
}

func (m *member) Logf(format string, args ...any) {
	if m.acting() && m.c.spec.Observer != nil {
		m.limit()
		m.c.spec.Observer.Log(m.c.Now(), m.id, fmt.Sprintf(format, args...))
	}
}
