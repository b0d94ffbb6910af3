package controlplane

import (
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/internal/monotonic"
	"faultlab/nodes/internal/serial"
	"faultlab/nodes/replicated"
)

const (
	controllerTick = 100 * time.Millisecond
	decideEach     = 5  // ticks between two rounds of decisions
	second         = 10 // ticks per second
	heardFor       = 12 // ticks without a report after which a machine counts as silent
)

// A controller sends plans to machines and receives their telemetry. The leader also proposes the decisions that follow
// from the telemetry. Telemetry is not replicated, so a new leader relies on the reports that it has received itself.
type controller struct {
	bug      string
	n        *replicated.Node
	layout   *Layout
	region   string
	machines []nodes.ID
	ticks    int
	woke     time.Time
	busy     map[string]bool // the names of the proposals that are in flight
	serials  serial.Counter
	streams  serial.Filter[stream] // drops late duplicates of telemetry

	enactor
	telemetry
	healer
	scaler
}

// A stream identifies the messages of one kind from one node.
type stream struct {
	from nodes.ID
	kind string
}

func newController(bug string, n *replicated.Node, l *Layout, region string) *controller {
	return &controller{
		bug: bug, n: n, layout: l, region: region, machines: l.Machines[region], busy: map[string]bool{},
		enactor: newEnactor(), telemetry: newTelemetry(), healer: newHealer(), scaler: newScaler(),
	}
}

// Start emits the current plans and starts the tick timer. On the first tick, the controller sends the newest plans that
// it knows to all machines.
func (c *controller) Start(env nodes.Env) {
	c.decisions = env.Rand().Uint64() // so that names of decisions are not reused after a restart
	if s := c.state(); s != nil {
		for i := range s.Services {
			env.Emit(Planned{c.region, s.Services[i].plan()})
		}
	}
	env.After(controllerTick, "tick")
}

func (c *controller) state() *state {
	s, _ := c.n.State(c.region).(*state)
	return s
}

// Receive handles a message from a machine or another controller, or a client's Fleet request.
func (c *controller) Receive(env nodes.Env, m nodes.Message) {
	s := c.state()
	if s == nil {
		return
	}
	switch b := m.Body.(type) {
	case Confirm:
		c.confirm(m.From, b)
	case Report:
		if c.streams.Fresh(stream{m.From, "report"}, b.Serial) && !s.Muted {
			c.hear(m.From, b, c.ticks)
		}
	case Silent:
		if !c.streams.Fresh(stream{m.From, "silent"}, b.Serial) {
			return
		}
		for _, id := range b.Machines {
			c.raised[alarm{m.From, id, silent}] = c.ticks
		}
	case Have:
		c.hold(m.From, b)
	case Leave:
		c.leave(env, s, m.From, b)
	case Ready:
		c.ready(env, s, m.From, b)
	case Summary:
		if c.streams.Fresh(stream{m.From, "summary"}, b.Serial) {
			b.Serial = 0
			c.fleet[b.Region] = told{b, monotonic.Now(env)}
		}
	case Fleet:
		env.Send(m.From, c.seen(env))
	}
}

// Wake handles a tick, and sends the plans that are due. Every decideEach ticks it also records the load of each
// service, and the leader proposes any repairs, scaling and cleanup that are needed.
func (c *controller) Wake(env nodes.Env, timer string) {
	env.After(controllerTick, timer)
	c.ticks++
	if missed := int(env.Now().Sub(c.woke)/controllerTick) - 1; missed > 0 && !c.woke.IsZero() {
		c.age(missed)
	}
	c.woke = env.Now()
	s := c.state()
	if s == nil {
		return
	}
	c.enact(env)
	c.watch(s)
	if c.ticks%decideEach != 0 {
		return
	}
	c.tellSilent(env)
	c.read(s)
	if !c.n.Leads(c.region) {
		c.leadFrom = 0
		return
	}
	if c.leadFrom == 0 {
		c.leadFrom, c.clock, c.since, c.quiet = c.ticks, s.Clock, 0, map[string]int{}
	}
	c.settle(env, s)
	c.clean(env, s)
	c.summarize(env, s)
	if !s.Frozen {
		c.heal(env, s)
		c.scale(env, s)
	}
}

// enter proposes a request to the log of this region, unless a proposal with the same name is in flight.
func (c *controller) enter(env nodes.Env, name string, request any) {
	c.enterIn(env, name, c.region, request, func(nodes.Env, any) {})
}

func (c *controller) enterIn(env nodes.Env, name, region string, request any, then func(nodes.Env, any)) {
	if c.busy[name] {
		return
	}
	c.busy[name] = true
	c.n.Ask(env, region, request, func(env nodes.Env, answer any) {
		delete(c.busy, name)
		then(env, answer)
	})
}

// telemetry holds the recent reports and alarms that a controller has received.
type telemetry struct {
	reports map[nodes.ID]*heard
	raised  map[alarm]int // the tick at which another controller or a machine last raised each alarm
}

type heard struct {
	Report
	at     int   // the tick at which the report arrived
	errors []int // the memory errors of the last errorsSeen reports
}

func newTelemetry() telemetry {
	return telemetry{map[nodes.ID]*heard{}, map[alarm]int{}}
}

// hear records a report. It discards the earlier readings of a machine that was silent, because the failure prediction
// needs consecutive readings. Across a gap, two harmless bursts would look like wear, and so would a repaired machine.
func (t *telemetry) hear(from nodes.ID, r Report, now int) {
	h := t.reports[from]
	if h == nil || now-h.at > heardFor {
		h = &heard{}
		t.reports[from] = h
	}
	h.Report, h.at = r, now
	h.errors = append(h.errors, r.Errors)
	h.errors = slices.Clone(newest(h.errors, errorsSeen))
	for _, id := range r.Alarms {
		t.raised[alarm{from, id, late}] = now
	}
}

// age makes all reports older by the given number of ticks. A controller counts no ticks while it is paused, and would
// otherwise treat its last reports as fresh. A forward clock jump also ages the reports. That is harmless, because the
// next reports arrive within 0.5 s.
func (t *telemetry) age(ticks int) {
	for _, h := range t.reports {
		h.at -= ticks
	}
}

// hears reports whether a machine's last report is at most heardFor ticks old. Just after the controller has started, it
// also returns true for a machine that has not reported yet.
func (c *controller) hears(id nodes.ID) bool {
	h := c.reports[id]
	return h != nil && c.ticks-h.at <= heardFor || h == nil && c.ticks <= heardFor+decideEach
}

// tellSilent sends the region's other controllers a list of the machines from which this controller has no recent
// report. It sends nothing if the list is empty.
func (c *controller) tellSilent(env nodes.Env) {
	quiet := slices.DeleteFunc(slices.Clone(c.machines), c.hears)
	for _, id := range c.layout.Controllers[c.region] {
		if len(quiet) > 0 && id != env.ID() {
			env.Send(id, Silent{quiet, c.serials.Next(env.Rand())})
		}
	}
}
