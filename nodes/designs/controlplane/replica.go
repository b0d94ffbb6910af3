package controlplane

import (
	"slices"
	"time"

	"faultlab/nodes"
)

// Starting a replica takes time, and takes longer on a parked (sleeping) machine. A replica that starts while its
// machine boots sometimes hangs until it is restarted. The durations and the probability are synthetic.
const (
	startLeast = 100 * time.Millisecond
	startMost  = 300 * time.Millisecond
	unpark     = 300 * time.Millisecond
	sticksEach = 16 // one in sticksEach replicas hangs at boot

	askAgain = 10 // ticks after which a request to stop a replica is repeated; longer than Grace
)

// A replica is an instance of a service on this machine.
type replica struct {
	ready bool
	stuck bool
	boots bool // the replica was started while its machine booted
	left  int  // units of work that it can still serve before the next report
	done  int  // units of work that it has served since the last report

	leaves bool // the replica is to be stopped once the leader gives permission
	drill  string
	number uint64 // the number of the last request for permission
	at     time.Time
	ticks  int // ticks since that request
}

// serve uses up units of the replica's capacity. It returns false if the replica is not ready or has too little capacity
// left.
func (r *replica) serve(units int) bool {
	if !r.ready || units > r.left {
		return false
	}
	r.left -= units
	r.done += units
	return true
}

// refill adds the capacity for the next report interval, and returns the replica's utilization in the last one, in
// percent.
func (r *replica) refill() int {
	each := Able * int(reportEvery/time.Millisecond) / 1000
	used := 100 * r.done / each
	r.left, r.done = min(r.left+each, 2*each), 0
	return used
}

// reconcile starts the planned replicas that are missing. An unplanned replica is deleted if it is not ready, and is
// otherwise marked to be stopped with the leader's permission.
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

// restart restarts the stuck replicas. For a drill, it instead marks the service's ready replica to be stopped.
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

// tickReplicas requests permission to stop each replica that is marked to be stopped, and repeats the request every
// askAgain ticks.
func (m *machine) tickReplicas(env nodes.Env) {
	for _, name := range sorted(m.replicas) {
		r := m.replicas[name]
		if r.ticks++; !r.leaves || r.ticks < askAgain {
			continue
		}
		if r.drill != "" && r.number != 0 { // give up the drill; if it is still pending, the leader sends Restart again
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

// let handles the leader's permission to stop a replica. It stops the replica unless the permission has expired. A
// permission is valid for the duration [Grace]. The elapsed time is measured both with the clock and in ticks, because
// the clock may jump and ticks may fire late.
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
