package controlplane

import (
	"slices"
	"time"

	"faultlab/nodes"
)

// Starting a replica takes a while, more on a machine that was parked. One that starts as its machine boots sticks now and then,
// until it is started again. The times and the chance are made up.
const (
	startLeast = 100 * time.Millisecond
	startMost  = 300 * time.Millisecond
	unpark     = 300 * time.Millisecond
	sticksEach = 16 // one of so many

	askAgain = 10 // ticks after which leave to stop is asked for anew: later than Grace
)

// A replica of a service, on this machine.
type replica struct {
	ready bool
	stuck bool
	boots bool // its machine has just booted
	left  int  // units that it can do before the next report
	done  int  // since the last one

	leaves bool // it is to be stopped, once the leader says that the others can do without it
	drill  string
	number uint64 // with which it last asked for that
	at     time.Time
	ticks  int // since then
}

// serve does some units of work, if there is time for it.
func (r *replica) serve(units int) bool {
	if !r.ready || units > r.left {
		return false
	}
	r.left -= units
	r.done += units
	return true
}

// refill gives a replica the time until the next report, and returns how much of the last it has used, in hundredths.
func (r *replica) refill() int {
	each := Able * int(reportEvery/time.Millisecond) / 1000
	used := 100 * r.done / each
	r.left, r.done = min(r.left+each, 2*each), 0
	return used
}

// reconcile starts what the plans say is to run here and does not, and has the rest leave.
func (m *machine) reconcile(env nodes.Env, boots bool) {
	me := env.ID()
	for _, name := range sorted(m.plans) {
		r, wanted := m.replicas[name], slices.Contains(m.plans[name].Replicas, me)
		switch {
		case wanted && r == nil:
			m.start(env, name, boots)
		case wanted && r.drill == "":
			r.leaves = false
		case !wanted && r != nil && !r.ready:
			delete(m.replicas, name)
		case !wanted && r != nil && !r.leaves:
			r.leaves, r.ticks = true, askAgain
		}
	}
}

func (m *machine) start(env nodes.Env, service string, boots bool) {
	m.replicas[service] = &replica{boots: boots}
	takes := startLeast + time.Duration(env.Rand().Int64N(int64(startMost-startLeast)))
	if m.parked() {
		env.Reached("controlplane: a machine that was parked was needed")
		takes += unpark
	}
	env.After(takes, "start "+service)
}

func (m *machine) started(env nodes.Env, service string) {
	r := m.replicas[service]
	if r == nil {
		return
	}
	if r.boots && env.Rand().IntN(sticksEach) == 0 {
		env.Reached("controlplane: a replica was stuck")
		r.stuck = true
		return
	}
	r.ready = true
	r.refill()
	env.Emit(m.runs())
}

// restart starts replicas again that are stuck, or has one leave for a drill.
func (m *machine) restart(env nodes.Env, b Restart) {
	if r := m.replicas[b.Service]; b.Drill != "" && r != nil && r.ready && !r.leaves {
		r.leaves, r.drill, r.number, r.ticks = true, b.Drill, 0, askAgain
	}
	for _, name := range sorted(m.replicas) {
		if b.Drill == "" && m.replicas[name].stuck {
			m.start(env, name, false)
		}
	}
}

func (m *machine) leaving() bool {
	for _, r := range m.replicas {
		if r.leaves {
			return true
		}
	}
	return false
}

// tickReplicas asks for leave to stop those that are to be.
func (m *machine) tickReplicas(env nodes.Env) {
	for _, name := range sorted(m.replicas) {
		r := m.replicas[name]
		if r.ticks++; !r.leaves || r.ticks < askAgain {
			continue
		}
		if r.drill != "" && r.number != 0 { // it is not asked for any more, or will be asked for again
			r.leaves, r.drill = !slices.Contains(m.plans[name].Replicas, env.ID()), ""
			continue
		}
		m.next++
		r.number, r.at, r.ticks = m.next, env.Now(), 0
		env.Emit(Asks{name, r.number})
		for _, id := range m.layout.Controllers[m.region] {
			env.Send(id, Leave{Service: name, Number: r.number, Drill: r.drill})
		}
	}
}

// let stops a replica that the others can do without. By the clock or by the ticks, whichever is first, that is soon no longer
// sure: a clock may jump, and ticks may come late.
func (m *machine) let(env nodes.Env, b Left) {
	r := m.replicas[b.Service]
	if r == nil || !r.leaves || r.number != b.Number {
		return
	}
	if since := env.Now().Sub(r.at); since < 0 || since > Grace || r.ticks > int(Grace/machineTick) {
		env.Reached("controlplane: leave to stop a replica came too late")
		return
	}
	delete(m.replicas, b.Service)
	env.Emit(Stopped{b.Service, b.Number, r.drill})
	env.Emit(m.runs())
	m.reconcile(env, false)
}
