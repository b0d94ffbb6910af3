package controlplane

import (
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

const (
	hopsMost     = 3 // hops after which a call is no longer forwarded to another region
	silentTicks  = 2 // the timeout, in ticks, of a call that is forwarded within the region
	helpTicks    = 3 // the timeout of a call that is forwarded to the overflow region
	distantTicks = 6 // the timeout of a call that is forwarded to the service's home region
	giveUpTicks  = 18
	valueMost    = 64 << 10
	avoidFor     = 2 // report intervals for which a peer is avoided after a timeout, or reported as late
)

// A gateway is the part of a machine that forwards client requests to the machines that can serve them.
type gateway struct {
	next  uint64
	jobs  []*job
	turn  int            // the round-robin counter for choosing a machine
	asked map[string]int // by service: the units that clients have requested since the last report
	peers map[nodes.ID]*peer
}

// A peer holds this machine's observations of another machine.
type peer struct {
	norm        // the peer's reply latency, in microseconds
	avoid   int // the peer is avoided until machine.reports reaches this value
	alarmed int // the peer is reported as late until machine.reports reaches this value
}

func newGateway() gateway { return gateway{asked: map[string]int{}, peers: map[nodes.ID]*peer{}} }

// A job is a request that this machine is handling.
type job struct {
	Pass            // the request, with the sender's number if another machine forwarded it
	client nodes.ID // the client, or the machine that forwarded the request
	own    uint64   // the number under which this machine last forwarded the request
	to     nodes.ID
	at     time.Time
	tried  []nodes.ID
	silent bool // a machine that should serve the call did not reply
	ticks  int
	quiet  int // ticks since the request was last forwarded
}

func (m *machine) peer(id nodes.ID) *peer {
	if m.peers[id] == nil {
		m.peers[id] = &peer{}
	}
	return m.peers[id]
}

// alarms returns the machines of the region whose replies were anomalously late or missing within the last avoidFor
// report intervals.
func (m *machine) alarms() (late []nodes.ID) {
	for _, id := range m.layout.Machines[m.region] {
		if p := m.peers[id]; p != nil && p.alarmed > m.reports {
			late = append(late, id)
		}
	}
	return late
}

// see handles a request from a client or another machine.
func (m *machine) see(env nodes.Env, j *job) {
	why := j.wrong()
	switch {
	case why != "" && j.Hops == 0:
		env.Send(j.client, replicated.Refused{Why: why})
	case m.lost || why != "":
	case j.Call != nil:
		m.route(env, j)
	default:
		m.seeVolume(env, j)
	}
}

// wrong returns the reason why a request is invalid, or "" if it is valid.
func (p *Pass) wrong() string {
	switch {
	case p.Call != nil && (p.Call.Units < 1 || p.Call.Units > Able/2):
		return "a call is of 1 to 30 units"
	case p.Store != nil && p.Store.ID == "":
		return "a value is stored under an ID"
	case p.Store != nil && len(p.Store.ID)+len(p.Store.Value) > valueMost:
		return "a value has 64 KiB at most, with its ID"
	case p.Call == nil && p.Store == nil && p.Read == nil:
		return "nothing is asked"
	}
	return ""
}

// volume returns the name of the volume that a Store or a Read refers to.
func (p *Pass) volume() string {
	if p.Store != nil {
		return p.Store.Volume
	}
	return p.Read.Volume
}

func (m *machine) seeVolume(env nodes.Env, j *job) {
	v, _ := m.volume(j.volume())
	h := m.serves(v, 0, env.ID())
	switch {
	case v.Name == "":
		m.lacksVolume(env, j)
	case h != nil:
		m.atVolume(env, j, h, v.Pair[1])
	case v.Pair[0] == env.ID() || j.Hops > 0:
		m.answer(env, j, Passed{Why: "it is on its way to other machines"})
	default:
		m.pass(env, j, v.Pair[0])
	}
}

// lacksVolume rejects a request for a volume that appears in none of this machine's plans. The plans may be stale, so a
// write is rejected permanently only if the controllers confirm that the volume does not exist.
func (m *machine) lacksVolume(env nodes.Env, j *job) {
	result := Passed{Why: "this machine knows of no such volume"}
	if starting := len(m.plans) < len(founding); starting || j.Store == nil {
		m.answer(env, j, result)
		return
	}
	m.n.Ask(env, m.region, findVolume{j.volume()}, func(env nodes.Env, answer any) {
		if no, refused := answer.(replicated.Refused); refused {
			result = Passed{Why: no.Why, Final: true}
		}
		m.answer(env, j, result)
	})
}

// route finds a replica for a call. It tries the machines of the service's plan round-robin, and then the overflow
// region. A call that another machine of this region has forwarded is either served here or rejected.
func (m *machine) route(env nodes.Env, j *job) {
	m.jobs = slices.DeleteFunc(m.jobs, func(o *job) bool { return o == j })
	p, me := m.plans[j.Call.Service], env.ID()
	if j.Hops > 0 && regionOf(j.client) == m.region {
		if !m.serve(env, j) {
			m.answer(env, j, Passed{Why: "its replica has no time, or is not there"})
		}
		return
	}
	if p == nil {
		m.abroad(env, j, home(j.Call.Service))
		return
	}
	for _, some := range [][]nodes.ID{p.Replicas, p.Leaving} {
		for range some {
			m.turn++
			id := some[m.turn%len(some)]
			if m.peer(id).avoid > m.reports {
				m.noReply(j, id)
				continue
			}
			if slices.Contains(j.tried, id) {
				continue
			}
			if id != me {
				m.pass(env, j, id)
				return
			}
			j.tried = append(j.tried, id)
			if m.serve(env, j) {
				return
			}
		}
	}
	if p.Elsewhere != "" && j.Hops == 0 {
		m.abroad(env, j, p.Elsewhere)
		return
	}
	m.fail(env, j, "no replica has time for it")
}

// abroad forwards a call to a machine in another region. It picks a machine that has not been tried for this call, and
// fails the call if none is left. If the target is the service's home region, machines that recently timed out are
// tried last, because the whole region may just be slow. In any other region, such machines are skipped.
func (m *machine) abroad(env nodes.Env, j *job, region string) {
	all := m.layout.Machines[region]
	for _, silent := range []bool{false, region == home(j.Call.Service)} {
		for range all {
			m.turn++
			id := all[m.turn%len(all)]
			if region != m.region && j.Hops < hopsMost && !slices.Contains(j.tried, id) && (silent || m.peer(id).avoid <= m.reports) {
				m.pass(env, j, id)
				return
			}
		}
	}
	m.fail(env, j, "nobody is known to run it")
}

// serve executes a call on this machine and replies. It returns false if no ready replica here has capacity for the call.
func (m *machine) serve(env nodes.Env, j *job) bool {
	r, p := m.replicas[j.Call.Service], m.plans[j.Call.Service]
	if r == nil || p == nil || !r.serve(j.Call.Units) {
		return false
	}
	m.answer(env, j, Passed{Served: &Served{env.ID(), p.Generation}})
	return true
}

func (m *machine) pass(env nodes.Env, j *job, to nodes.ID) {
	m.next++
	j.own, j.to, j.at, j.quiet, j.tried = m.next, to, env.Now(), 0, append(j.tried, to)
	m.jobs = append(m.jobs, j)
	p := j.Pass
	p.Number = j.own
	p.Hops++
	env.Send(to, p)
}

// passed handles the reply to a forwarded request. If a machine of this region could not serve a call, the next machine
// is tried.
func (m *machine) passed(env nodes.Env, from nodes.ID, b Passed) {
	i := slices.IndexFunc(m.jobs, func(j *job) bool { return j.own == b.Number })
	if i < 0 {
		return // the request has ended, or was forwarded again
	}
	j := m.jobs[i]
	if j.Call != nil {
		m.met(from, int(env.Now().Sub(j.at)/time.Microsecond))
	}
	if b.Why != "" && j.Call != nil && regionOf(from) == m.region {
		m.route(env, j)
		return
	}
	m.answer(env, j, b)
}

// met records a peer's reply latency in microseconds, and raises an alarm if the latency is anomalous.
func (m *machine) met(id nodes.ID, took int) {
	if p := m.peer(id); p.see(min(max(took, 0), 1_000_000)) {
		p.alarmed = m.reports + avoidFor
	}
}

// noReply records that machine id did not answer a call. The machine either timed out, or was skipped because of an
// earlier timeout. If the call later fails, the client gets no reply and tries another machine. A machine in the plan's
// Leaving list is ignored: it may have stopped its replica, so a retry through another machine would not help.
func (m *machine) noReply(j *job, id nodes.ID) {
	if p := m.plans[j.Call.Service]; p == nil || !slices.Contains(p.Leaving, id) {
		j.silent = true
	}
}

// fail ends a call that no replica served. It normally sends a rejection. It sends no reply if a machine that should
// have served the call was unresponsive. In that case this machine itself may be partitioned, so the client should time
// out and try another machine.
func (m *machine) fail(env nodes.Env, j *job, why string) {
	if !j.silent {
		m.answer(env, j, Passed{Why: why})
	}
}

// answer ends a request, and sends the result to the client or to the machine that forwarded the request.
func (m *machine) answer(env nodes.Env, j *job, b Passed) {
	m.jobs = slices.DeleteFunc(m.jobs, func(o *job) bool { return o == j })
	switch b.Number = j.Number; {
	case j.Hops > 0:
		env.Send(j.client, b)
	case b.Final:
		env.Send(j.client, replicated.Refused{Why: b.Why})
	case b.Served != nil:
		env.Send(j.client, *b.Served)
	case b.Stored != nil:
		env.Send(j.client, *b.Stored)
	case b.Values != nil:
		env.Send(j.client, *b.Values)
	default:
		env.Send(j.client, replicated.NotNow{Why: b.Why})
	}
}

// tickJobs handles the timeouts of forwarded calls, and drops requests that are older than giveUpTicks. A call that times
// out is routed again, unless it was sent to the overflow region: then it is rejected.
func (m *machine) tickJobs(env nodes.Env) {
	for _, j := range slices.Clone(m.jobs) {
		patience := silentTicks
		if j.Call != nil && regionOf(j.to) != m.region {
			if patience = distantTicks; home(j.Call.Service) == m.region {
				patience = helpTicks
			}
		}
		j.quiet++
		switch j.ticks++; {
		case j.ticks > giveUpTicks:
			m.jobs = slices.DeleteFunc(m.jobs, func(o *job) bool { return o == j })
		case j.Call != nil && j.quiet > patience:
			env.Reached("controlplane: a machine was silent about a call")
			if regionOf(j.to) != m.region && home(j.Call.Service) == m.region {
				for _, id := range m.layout.Machines[regionOf(j.to)] {
					m.peer(id).avoid = m.reports + avoidFor
				}
				m.answer(env, j, Passed{Why: "nothing is heard of the region that helps out"})
				continue
			}
			m.peer(j.to).avoid = m.reports + avoidFor
			m.noReply(j, j.to)
			m.met(j.to, 1_000_000)
			m.route(env, j)
		}
	}
}
