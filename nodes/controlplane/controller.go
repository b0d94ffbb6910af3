package controlplane

import (
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/internal/serial"
	"faultlab/nodes/replicated"
)

const (
	controllerTick = 100 * time.Millisecond
	decideEach     = 5  // ticks
	second         = 10 // ticks
	heardFor       = 12 // ticks after which a machine that is not heard is silent
)

// A controller sends plans to machines and hears how they are. The one that leads enters in the log what follows from it. None of
// what it hears is replicated: who takes the lead goes by what it has heard itself.
type controller struct {
	bug      string
	n        *replicated.Node
	layout   *Layout
	region   string
	machines []nodes.ID
	ticks    int
	woke     time.Time
	busy     map[string]bool // the entries that are on their way to a log, by name
	serials  serial.Counter
	streams  serial.Filter[stream] // a late duplicate of telemetry must not count as news

	enactor
	telemetry
	healer
	scaler
}

// A stream is the messages of one kind from one node.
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

// Start sets the pace. With the first tick all machines hear what this controller takes for the newest plans.
func (c *controller) Start(env nodes.Env) {
	c.decisions = env.Rand().Uint64() // so that none has the name of one in a former life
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

// Receive handles a message.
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
			c.fleet[b.Region] = told{b, c.ticks}
		}
	case Fleet:
		env.Send(m.From, c.seen())
	}
}

// Wake sends what is new, and now and then decides.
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

// enter has the leader put something in the log, unless something of that name is on its way.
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

// Telemetry is what a controller has heard of the machines lately.
type telemetry struct {
	reports map[nodes.ID]*heard
	raised  map[alarm]int // by other controllers and by machines: when last
}

type heard struct {
	Report
	at     int   // the tick
	errors []int // of the last reports
}

func newTelemetry() telemetry {
	return telemetry{map[nodes.ID]*heard{}, map[alarm]int{}}
}

func (t *telemetry) hear(from nodes.ID, r Report, now int) {
	h := t.reports[from]
	if h == nil {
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

// age makes what was heard older by so many ticks. Who was frozen has not counted them, and would take its last reports for new
// ones. A clock that jumps does the same, and no harm: the next reports are half a second away.
func (t *telemetry) age(ticks int) {
	for _, h := range t.reports {
		h.at -= ticks
	}
}

// hears says whether a machine was heard of lately. In its first moments a controller takes everybody for well.
func (c *controller) hears(id nodes.ID) bool {
	h := c.reports[id]
	return h != nil && c.ticks-h.at <= heardFor || h == nil && c.ticks <= heardFor+decideEach
}

// tellSilent tells the other controllers whom this one does not hear.
func (c *controller) tellSilent(env nodes.Env) {
	quiet := slices.DeleteFunc(slices.Clone(c.machines), c.hears)
	for _, id := range c.layout.Controllers[c.region] {
		if len(quiet) > 0 && id != env.ID() {
			env.Send(id, Silent{quiet, c.serials.Next(env.Rand())})
		}
	}
}
