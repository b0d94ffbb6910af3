package controlplane

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/internal/serial"
	"faultlab/nodes/replicated"
)

const (
	machineTick = 50 * time.Millisecond // the timer runs only while work is pending
)

// A machine runs the replicas and holds the volumes that its current plans assign to it. It serves client requests or
// forwards them.
type machine struct {
	bug    string
	n      *replicated.Node
	layout *Layout
	region string
	life   int // incremented at each restart after a death from wear

	journal
	belongings
	replicas map[string]*replica
	reports  int
	serials  serial.Counter
	idle     int // consecutive reports without a replica or a volume
	awake    bool
	fetching map[string]*fetch // by volume
	gateway
	wear
}

func newMachine(bug string, n *replicated.Node, l *Layout, region string, life int) machine {
	return machine{
		bug: bug, n: n, layout: l, region: region, life: life, journal: journal{written: nothing()}, belongings: nothing(),
		replicas: map[string]*replica{}, fetching: map[string]*fetch{}, gateway: newGateway(),
	}
}

// Start restores the machine's state from its disk, and starts its replicas again.
func (m *machine) Start(env nodes.Env) {
	m.next = env.Rand().Uint64() >> 16 // so that no reply to a request from before the restart matches
	m.recover(env)
	if m.lost {
		m.ask(env)
	}
	for _, name := range sorted(m.plans) {
		env.Emit(Enacted{name, m.plans[name].Generation}) // the machine may have crashed before it emitted this
		m.hold(env, m.plans[name])
		m.clean(env, m.plans[name]) // the machine may have crashed before it deleted old copies
	}
	env.Emit(m.runs())
	m.reconcile(env, true)
	env.After(reportEvery, "report")
}

func sorted[K cmp.Ordered, T any](m map[K]T) []K { return slices.Sorted(maps.Keys(m)) }

// newest returns the last elements of a slice. The second argument is the maximum number of elements to return.
func newest[T any](all []T, most int) []T { return all[max(0, len(all)-most):] }

// ask requests the current plans for a machine with an empty disk, and retries until it gets them. The request goes
// through the Raft log, so the plans are not stale. If the machine has lost volumes, the plans make it copy them again.
func (m *machine) ask(env nodes.Env) {
	life := m.life
	id := fmt.Sprint(env.ID(), " ", env.Rand().Uint64())
	m.n.Ask(env, m.region, Lost{ID: id, Machine: env.ID(), Disk: m.disk}, func(env nodes.Env, answer any) {
		b, told := answer.(Plans)
		switch {
		case life != m.life:
		case !told:
			env.After(machineTick, "ask")
		default:
			m.lost = false
			for _, p := range b.Plans {
				m.plans[p.Service] = &p
			}
			m.keep(env, record{Plans: b.Plans})
			for _, p := range b.Plans {
				env.Emit(Enacted{p.Service, p.Generation})
				m.hold(env, &p)
			}
			m.reconcile(env, false)
		}
	})
}

// Receive handles a message from a client, a controller or another machine. A machine that has died of wear ignores all
// messages.
func (m *machine) Receive(env nodes.Env, msg nodes.Message) {
	if m.dead {
		return
	}
	switch b := msg.Body.(type) {
	case Call:
		j := &job{Pass: Pass{Call: &b}, client: msg.From}
		if j.wrong() == "" && !m.lost { // an invalid or dropped call does not count as load
			m.asked[b.Service] += b.Units
		}
		m.see(env, j)
	case Store:
		m.see(env, &job{Pass: Pass{Store: &b}, client: msg.From})
	case Read:
		m.see(env, &job{Pass: Pass{Read: &b}, client: msg.From})
	case Wear:
		m.begin(env, msg.From, b)
	case Pass:
		m.see(env, &job{Pass: b, client: msg.From})
	case Passed:
		m.passed(env, msg.From, b)
	case Enact:
		m.enact(env, msg.From, &b.Plan)
	case Left:
		m.let(env, b)
	case AreYouReady:
		if r := m.replicas[b.Service]; r != nil && r.ready {
			env.Send(msg.From, Ready(b))
		}
	case Restart:
		m.restart(env, b)
	case Mirror:
		m.mirror(env, msg.From, b)
	case Mirrored:
		m.mirrored(env, b)
	case Fetch:
		m.give(env, msg.From, b)
	case Copy:
		m.take(env, b)
	}
	m.rest(env)
}

// enact applies a plan if it is newer than the machine's current plan for the service. It confirms the resulting
// generation to the controller that sent the plan.
func (m *machine) enact(env nodes.Env, from nodes.ID, p *Plan) {
	if m.lost {
		return
	}
	if m.bug == oldViewDeletes {
		m.clean(env, p)
	}
	if now := m.plans[p.Service]; now != nil && p.Generation <= now.Generation && (m.bug != staleEnactor || p.Generation == now.Generation) {
		if p.Generation < now.Generation {
			env.Emit(Overtaken{p.Service, p.Generation})
		}
		env.Send(from, Confirm{p.Service, now.Generation})
		return
	}
	m.plans[p.Service] = p
	m.keep(env, record{Plans: []Plan{*p}})
	env.Emit(Enacted{p.Service, p.Generation})
	env.Send(from, Confirm{p.Service, p.Generation})
	m.hold(env, p)
	m.clean(env, p)
	m.reconcile(env, false)
}

// Wake handles a timer. A machine that has died of wear ignores all timers except the one for its restart.
func (m *machine) Wake(env nodes.Env, timer string) {
	switch service, starts := strings.CutPrefix(timer, "start "); {
	case timer == "back":
		*m = newMachine(m.bug, m.n, m.layout, m.region, m.life+1)
		m.Start(env)
	case m.dead:
		return
	case starts:
		m.started(env, service)
	case timer == "report":
		env.After(reportEvery, timer)
		m.report(env)
	case timer == "ask":
		m.ask(env)
	case timer == "tick":
		m.awake = false
		m.tickJobs(env)
		m.tickReplicas(env)
		m.tickVolumes(env)
	}
	m.rest(env)
}

// rest starts the tick timer if a request, the stop of a replica or the fetch of a volume is pending.
func (m *machine) rest(env nodes.Env) {
	if !m.awake && !m.dead && (len(m.jobs) > 0 || m.leaving() || len(m.fetching) > 0) {
		m.awake = true
		env.After(machineTick, "tick")
	}
	m.checkJobs()
}

// report sends this machine's telemetry to all controllers of its region.
func (m *machine) report(env nodes.Env) {
	m.reports++
	m.check(env.ID())
	r := Report{Errors: m.errors(env), Ready: m.runs().Ready, Volumes: len(m.held), Alarms: m.alarms(), Watts: 5}
	if m.dead {
		return
	}
	load := 0
	for _, name := range sorted(m.asked) {
		r.Asked = append(r.Asked, Load{name, m.asked[name]})
	}
	clear(m.asked)
	for _, name := range sorted(m.replicas) {
		x := m.replicas[name]
		if x.stuck {
			r.Stuck = append(r.Stuck, name)
		}
		load += x.refill()
	}
	if m.idle++; len(m.replicas)+len(m.held) > 0 {
		m.idle = 0
	}
	if !m.parked() {
		r.Watts = 100 + min(load, 100)
	}
	m.reportVolumes(env)
	r.Serial = m.serials.Next(env.Rand())
	for _, id := range m.layout.Controllers[m.region] {
		env.Send(id, r)
	}
}

// parked reports whether this machine is asleep to save power, which it is after more than 6 consecutive reports without
// a replica or a volume. It still handles messages.
func (m *machine) parked() bool { return m.idle > 6 }

// runs returns this machine's ready replicas and volume copies.
func (m *machine) runs() (r Runs) {
	for _, name := range sorted(m.replicas) {
		if m.replicas[name].ready {
			r.Ready = append(r.Ready, name)
		}
	}
	for _, name := range sorted(m.held) {
		r.Copies = append(r.Copies, fmt.Sprint(name, "@", m.held[name].Epoch))
	}
	return r
}
