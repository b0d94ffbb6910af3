// Package sim is the deterministic simulator. It runs a system in one goroutine, on a virtual clock. The same Spec and the
// same calls give the same events in the same order on any machine: events are ordered by time and then by sequence number,
// and the network, each node and each disk have their own random generators.
//
// The package models latency, message loss, crashes, power loss, disks and clocks. It does not choose faults or check the
// system. It is not safe for concurrent use.
package sim

import (
	"errors"
	"fmt"
	"maps"
	"math/bits"
	"math/rand/v2"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/internal/crashtext"
	"faultlab/nodes/internal/postmortem"
	"faultlab/nodes/wire"
)

// Limits beyond which a node counts as flooding the simulator. With them, such a bug causes an error message instead of
// exhausting memory.
const (
	underWayMax = 1 << 20 // pending messages, timers and calls
	instantMax  = 1 << 20 // events at one instant
	actsMax     = 1 << 18 // Env calls during one call of a node
)

// A Cluster is a running system.
type Cluster struct {
	spec    nodes.Spec
	codec   *wire.Codec // nil unless Spec.Recode is set
	scratch []byte

	now     int64 // nanoseconds since the start
	seq     uint64
	queue   queue
	handled uint64
	carried uint64 // messages between members
	instant int    // events handled since now last changed
	closed  bool

	members []*member
	index   map[nodes.ID]int32
	near    [64]*member // a cache of members by the first and last letter of their names; see find
	cur     *member     // the member whose code is running
	killed  bool        // a fault has killed cur during the current event
	network network
	hints   hints
	watch   func(from, to nodes.ID, what any) // see Watch; may be nil
	onStep  func(nodes.Action) func()         // see OnStep; may be nil
	tracer  *tracer                           // nil unless the spec has one
	clients map[nodes.ID]*client
	served  map[nodes.ID]*service
	calls   map[nodes.ID]int32 // by request
	pending []call
	free    []int32 // free indices of pending

	lateReply func(reply any) // see OnLateReply
}

// A client holds the state of a client between its requests.
type client struct {
	member nodes.Member
	place  int32
	n      uint64
}

// A call is a request that waits for its first reply or its timeout.
type call struct {
	id     nodes.ID
	client *client
	done   func(any, bool) // nil after the timeout
	late   func(any)
	gen    uint32
}

// Start creates a cluster of the topology's members. They boot in order at time zero, when Run is first called. Start
// returns an error if the topology has no members, a member's name is invalid or duplicated, or System.New is nil. With
// Spec.Recode, it also returns an error if package wire rejects the system's message types.
func Start(spec nodes.Spec) (*Cluster, error) {
	c := &Cluster{
		spec:    spec,
		tracer:  newTracer(spec),
		index:   map[nodes.ID]int32{},
		clients: map[nodes.ID]*client{},
		calls:   map[nodes.ID]int32{},
	}
	if len(spec.Topology.Members) == 0 {
		return nil, errors.New("sim: the topology has no members")
	}
	if spec.System.New == nil {
		return nil, fmt.Errorf("sim: system %q has no New", spec.System.Name)
	}
	if spec.Recode {
		codec, err := wire.New(append([]any{wire.Error{}}, spec.System.Bodies...)...)
		if err != nil {
			return nil, fmt.Errorf("sim: system %s: %w", spec.System.Name, err)
		}
		c.codec = codec
	}
	c.network.init(spec.Topology, nodes.Generator(spec.Seed, "network"))
	c.hints.random = nodes.Generator(spec.Seed, "hints")
	c.network.noJitter = spec.NoJitter
	for i, who := range spec.Topology.Members {
		if _, twice := c.index[who.ID]; twice || who.ID == "" || who.ID == nodes.Clients || strings.Contains(string(who.ID), ":") {
			return nil, fmt.Errorf("sim: member %d: the node name %q is invalid or already in use", i+1, who.ID)
		}
		c.index[who.ID] = int32(i)
		m := &member{c: c, id: who.ID, index: int32(i), place: c.network.place(who)}
		m.rand = rand.New(nodes.Generator(spec.Seed, "node "+string(who.ID)))
		m.disk.init(m, nodes.Generator(spec.Seed, "disk "+string(who.ID)))
		c.members = append(c.members, m)
		c.near[letters(who.ID)] = m
		c.push(0, event{kind: bootEvent, node: m.index})
	}
	for _, name := range slices.Sorted(maps.Keys(spec.System.Services)) {
		if _, member := c.index[nodes.ID(name)]; member {
			return nil, fmt.Errorf("sim: the node name %q is already the name of a service", name)
		}
		c.serve(nodes.ID(name), spec.System.Services[name]())
	}
	return c, nil
}

// find returns the index of a member. It is called for every message, so a small cache avoids most map lookups.
func (c *Cluster) find(id nodes.ID) (i int32, ok bool) {
	if id != "" {
		if m := c.near[letters(id)]; m != nil && m.id == id {
			return m.index, true
		}
	}
	i, ok = c.index[id]
	return i, ok
}

func letters(id nodes.ID) byte { return (id[0]*16 + id[len(id)-1]) % 64 }

// below returns a uniform random number in [0, n), or 0 if n < 1. The bias of the multiplication is below n/2^64.
func below(g *rand.PCG, n int64) int64 {
	if n < 1 {
		return 0
	}
	hi, _ := bits.Mul64(g.Uint64(), uint64(n))
	return int64(hi)
}

// Now returns the time since the start of the cluster.
func (c *Cluster) Now() time.Duration { return time.Duration(c.now) }

// Events returns how many events have been handled: messages, timers, requests, replies, fsyncs, boots and calls of
// After.
func (c *Cluster) Events() uint64 { return c.handled }

// Carried returns how many messages members have sent to other members.
func (c *Cluster) Carried() uint64 { return c.carried }

// After calls f once, d from now (now, if d is negative), in the cluster's loop.
func (c *Cluster) After(d time.Duration, f func()) {
	c.push(c.now+int64(max(d, 0)), event{kind: callEvent, body: f})
}

// OnLateReply sets the function that gets a reply which follows its request's timeout. It applies to the requests that
// Call sends from now on. If late is nil, such replies are dropped.
func (c *Cluster) OnLateReply(late func(reply any)) { c.lateReply = late }

// Call sends a request. The node receives it from nodes.Request(from.ID, n), where n counts the client's requests from 1.
// done is called exactly once: with the first reply, or with ok false after the timeout wait. See also OnLateReply. A
// request to a node that does not exist times out. The client's name must not contain a colon.
func (c *Cluster) Call(from nodes.Member, to nodes.ID, body any, wait time.Duration, done func(reply any, ok bool)) {
	who := c.clients[from.ID]
	if who == nil {
		if strings.Contains(string(from.ID), ":") {
			panic(fmt.Sprintf("sim: client %q has a colon in its name", from.ID))
		}
		who = &client{member: from, place: c.network.place(from)}
		c.clients[from.ID] = who
	} else if who.member != from {
		who.member, who.place = from, c.network.place(from)
	}
	who.n++
	i := c.newCall()
	k := &c.pending[i]
	k.id, k.client = nodes.Request(from.ID, who.n), who
	k.done, k.late = done, c.lateReply
	c.calls[k.id] = i
	c.push(c.now+int64(max(wait, 0)), event{kind: timeoutEvent, index: i, gen: k.gen})
	if node, ok := c.find(to); ok {
		c.request(who, k.id, node, c.recoded(body))
	}
}

func (c *Cluster) newCall() int32 {
	if n := len(c.free); n > 0 {
		i := c.free[n-1]
		c.free = c.free[:n-1]
		return i
	}
	c.pending = append(c.pending, call{})
	return int32(len(c.pending) - 1)
}

// awaited reports whether the client still waits for the reply e.
func (c *Cluster) awaited(e *event) bool {
	k := &c.pending[e.index]
	return k.gen == e.gen && k.done != nil
}

// finish completes a pending client request, unless it has already completed.
func (c *Cluster) finish(i int32, gen uint32, reply any, ok bool) {
	k := &c.pending[i]
	if k.gen != gen {
		return
	}
	done, late := k.done, k.late
	k.done = nil
	if ok || late == nil {
		delete(c.calls, k.id)
		*k = call{gen: gen + 1}
		c.free = append(c.free, i)
	}
	if done == nil {
		late(reply)
		return
	}
	c.handled++
	done(reply, ok)
}

// recoded returns the body after encoding and decoding it, if Spec.Recode is set.
func (c *Cluster) recoded(body any) any {
	if c.codec == nil {
		return body
	}
	if _, packet := body.(func()); packet { // see Route.Send
		return body
	}
	text, err := c.codec.AppendPacked(c.scratch[:0], body)
	if err != nil {
		panic(err)
	}
	c.scratch = text
	back, err := c.codec.Decode(text)
	if err != nil {
		panic(err)
	}
	return back
}

func (c *Cluster) push(at int64, e event) {
	c.seq++
	c.queue.push(at, c.seq, e)
}

// Run handles every event due at or before the given time, and advances Now to that time. If a node panics, it stays
// down and Run immediately returns a *nodes.Broken, with Now at the time of the panic. Run may be called again to
// continue.
func (c *Cluster) Run(until time.Duration) error {
	if c.closed {
		return errors.New("sim: run: the cluster is closed")
	}
	for broken := c.loop(int64(until)); broken != nil; broken = c.loop(int64(until)) {
		// Ignore the panic of a node that a fault killed in the middle of a handler. The handler runs to its end, but
		// its writes have no effect. A real process would have died before the panic.
		if !c.killed {
			return broken
		}
	}
	c.now = max(c.now, int64(until))
	return nil
}

func (c *Cluster) loop(until int64) (broken *nodes.Broken) {
	defer func() {
		m := c.cur
		if m == nil {
			return // not a node's panic: let it propagate
		}
		what := recover()
		if what == nil {
			return // runtime.Goexit, from a test that aborted
		}
		c.cur = nil
		broken = &nodes.Broken{Node: m.id, At: c.Now(), What: nodes.Panicked(what)}
		switch what := what.(type) {
		case nodes.Breach:
		case *nodes.Broken:
			broken.Cause = what.Cause
		default:
			broken.Cause = postmortem.Cause(broken.What + "\n" + string(debug.Stack()))
		}
		if !c.killed {
			m.die("panicked")
		}
	}()
	for {
		c.killed = false
		top, due := c.queue.next(until)
		if !due {
			return nil
		}
		if top.at > c.now {
			c.now, c.instant = top.at, 0
		}
		if c.instant++; c.instant > instantMax {
			c.stuck(top)
		}
		c.dispatch(top)
	}
}

// stuck panics to end an endless series of events at one instant, such as a zero timer that is always set again.
func (c *Cluster) stuck(top entry) {
	c.instant = 0
	most := ""
	if e := &c.queue.events[top.slot]; e.kind == messageEvent || e.kind == timerEvent {
		c.cur = c.members[e.node]
		most = c.cur.most()
	}
	c.queue.release(top.slot)
	panic(crashtext.Flood + strconv.Itoa(instantMax) + " events in one instant" + most)
}

func (c *Cluster) dispatch(top entry) {
	e := &c.queue.events[top.slot]
	switch e.kind {
	case messageEvent, timerEvent, hintEvent:
		m := c.members[e.node]
		if e.kind == timerEvent && m.timers.stale(m, top, e) {
			return
		}
		if m.frozen {
			if c.tracer != nil {
				c.traceDelay(e.sent, "delayed by a pause")
			}
			m.backlog = append(m.backlog, top)
			return
		}
		if e.kind == messageEvent && c.spec.Handling > 0 {
			if life := m.life + 1; e.gen != life {
				next := *e
				c.queue.release(top.slot)
				if next.gen == 0 { // otherwise it waited for a process that has crashed
					m.free, next.gen = max(m.free, c.now)+int64(c.spec.Handling), life
					c.push(m.free, next)
				} else {
					c.traceDrop(next.sent, "the receiver crashed")
				}
				return
			}
		}
		m.handle(top)
	case replyEvent, timeoutEvent:
		i, gen, body, ok := e.index, e.gen, e.body, e.kind == replyEvent
		if e.sent != 0 && c.awaited(e) {
			c.traceReceive(e.sent)
		} else {
			c.traceDrop(e.sent, clientGone)
		}
		c.queue.release(top.slot)
		c.finish(i, gen, body, ok)
	case callEvent:
		f := e.body.(func())
		c.queue.release(top.slot)
		c.handled++
		f()
	case fsyncEvent:
		m, gen := c.members[e.node], e.gen
		c.queue.release(top.slot)
		m.disk.complete(gen)
	case bootEvent:
		m, gen := c.members[e.node], e.gen
		c.queue.release(top.slot)
		m.start(gen)
	case resumeEvent:
		m := c.members[e.node]
		c.queue.release(top.slot)
		m.thaw()
	case interceptedEvent:
		c.queue.release(top.slot)
	}
}

// Close stops the cluster and drops pending calls. It is idempotent.
func (c *Cluster) Close() error {
	c.closed = true
	for _, m := range c.members { // only their disks remain accessible
		m.end()
		m.node, m.timers, m.backlog, m.outbox = nil, timers{}, nil, nil
	}
	c.queue = queue{}
	c.pending, c.free, c.calls = nil, nil, map[nodes.ID]int32{}
	return nil
}
