package controlplane

import (
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

const (
	hopsMost     = 3 // to the service's region, to one that helps out, and to a machine there
	silentTicks  = 2 // after which a machine that was passed a call is taken for dead
	helpTicks    = 3 // the same in a region that helps out
	distantTicks = 6 // the same in the service's own region, which is another one
	giveUpTicks  = 18
	valueMost    = 64 << 10
	avoidFor     = 2 // reports of this machine during which one that was silent is passed nothing
)

// A gateway passes on what clients ask to the machines that can do it.
type gateway struct {
	next  uint64
	jobs  []*job
	turn  int            // whose of the endpoints is next
	asked map[string]int // units that clients have asked for since the last report, by service
	peers map[nodes.ID]*peer
}

// A peer is another machine, as this one has met it.
type peer struct {
	norm        // of the microseconds that it takes to answer
	avoid   int // until this report
	alarmed int // until this report it is said to be late
}

func newGateway() gateway { return gateway{asked: map[string]int{}, peers: map[nodes.ID]*peer{}} }

// A job is a request that this machine sees to.
type job struct {
	Pass            // what is asked, and if another machine passed it on, its number for it
	client nodes.ID // or that machine
	own    uint64   // this machine's number for it, while another has it
	to     nodes.ID
	at     time.Time
	tried  []nodes.ID
	silent bool // a machine that should serve the call did not reply
	ticks  int
	quiet  int // ticks since the last was asked
}

func (m *machine) peer(id nodes.ID) *peer {
	if m.peers[id] == nil {
		m.peers[id] = &peer{}
	}
	return m.peers[id]
}

// alarms are the machines of the region that answer late, or not at all.
func (m *machine) alarms() (late []nodes.ID) {
	for _, id := range m.layout.Machines[m.region] {
		if p := m.peers[id]; p != nil && p.alarmed > m.reports {
			late = append(late, id)
		}
	}
	return late
}

// see sees to a request.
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

// wrong says why nobody could ever do what is asked.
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

// volume names the one that a value is added to, or that is read.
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

// lacksVolume ends a request for a volume that is in none of this machine's plans. The plans may be stale, so only the
// controllers can refuse a write for good.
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

// route has a call done by a replica: here, or by another machine of the service's endpoints, in turn.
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

// abroad has another region do a call: by any of its machines that has not been asked. Those that were silent come last in the
// service's own region, all of which may just be slow, and not at all in one that helps out.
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

// serve does a call here, if it can be done.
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

// passed hears what another machine says. If that could not do a call, the next one is asked.
func (m *machine) passed(env nodes.Env, from nodes.ID, b Passed) {
	i := slices.IndexFunc(m.jobs, func(j *job) bool { return j.own == b.Number })
	if i < 0 {
		return // it was answered otherwise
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

// met notes how long a machine took to answer.
func (m *machine) met(id nodes.ID, took int) {
	if p := m.peer(id); p.see(min(max(took, 0), 1_000_000)) {
		p.alarmed = m.reports + avoidFor
	}
}

// noReply records that a machine did not reply to a call, or is skipped because it recently did not. A machine that is
// leaving the service is not recorded: it may have stopped its replica long ago, so no other gateway would do better.
func (m *machine) noReply(j *job, id nodes.ID) {
	if p := m.plans[j.Call.Service]; p == nil || !slices.Contains(p.Leaving, id) {
		j.silent = true
	}
}

// fail ends a call that no replica served. If a machine that should serve the call did not reply, the client gets no reply
// either: this machine may be the one that is cut off, and the client then tries another one.
func (m *machine) fail(env nodes.Env, j *job, why string) {
	if !j.silent {
		m.answer(env, j, Passed{Why: why})
	}
}

// answer ends a request.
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

// tickJobs goes on with calls that another machine is silent about, and forgets what nobody waits for any more.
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
