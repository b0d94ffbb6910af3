package rollout

import (
	"errors"
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
	"faultlab/nodes/wire"
)

const (
	reportEvery = 500 * time.Millisecond
	serverTick  = 50 * time.Millisecond // the timer runs only while requests are pending
	waitTicks   = 8                     // ticks to wait for newer state or a lease; clients retry elsewhere sooner
	hopsMost    = 2                     // maximum forwards of a request; a pool switch may require a second
	silentTicks = 2                     // ticks without a reply after which a forwarded request goes to another server
	avoidFor    = 2                     // report intervals for which a server that timed out is avoided
)

// A server handles users' requests. The rollout state determines which program version each user gets. The server
// either runs that version itself, or forwards the request to the pool that serves the version.
type server struct {
	bug    string
	n      *replicated.Node
	layout *Layout
	region string
	pool   int

	p Picture // the latest rollout state that this server knows
	follower
	memory
	trials

	next    uint64
	jobs    []*job           // requests that wait for newer state, a lease or another server
	turn    int              // round-robin counter for choosing another server
	avoid   map[nodes.ID]int // for each server that timed out, the value of reports until which it is avoided
	reports int
	awake   bool
}

// A job is a user's request that this server is handling.
type job struct {
	Ask
	client nodes.ID   // the client, or the server that forwarded the request
	number uint64     // the forwarding server's number for the request
	hops   int        // how often the request was forwarded before it arrived
	waits  int        // remaining ticks that it may wait for newer state or a lease
	own    uint64     // this server's number for the forwarded request; 0 if it was not forwarded
	asked  []nodes.ID // servers that it was forwarded to
	quiet  int        // ticks since it was last forwarded
}

func newServer(bug string, n *replicated.Node, l *Layout, env nodes.Env) *server {
	me, _ := env.Topology().Member(env.ID())
	s := &server{bug: bug, n: n, layout: l, region: me.Region, avoid: map[nodes.ID]int{}}
	if slices.Contains(l.Pools[me.Region][1], env.ID()) {
		s.pool = 1
	}
	return s
}

// Start restores the server's rollout state from disk, and starts following the leader and sending reports.
func (s *server) Start(env nodes.Env) {
	s.next = env.Rand().Uint64() >> 16 // random, so that no reply from before a restart matches
	s.recover(env)
	s.follow(env)
	env.After(reportEvery, "report")
}

// Receive handles a user's request, or a message from another server.
func (s *server) Receive(env nodes.Env, m nodes.Message) {
	switch b := m.Body.(type) {
	case Ask:
		s.see(env, &job{Ask: b, client: m.From, waits: waitTicks})
	case Pass:
		if s.up { // otherwise send no reply, so that the sender tries another server
			s.see(env, &job{Ask: b.Ask, client: m.From, waits: waitTicks, number: b.Number, hops: b.Hops})
		}
	case Passed:
		s.passed(env, b)
	case Copy:
		s.copied(b)
	case Catch:
		if s.p.Entry > 0 && s.p.Entry >= b.After {
			env.Send(m.From, s.p)
		}
	case Picture:
		s.told(env, b)
	}
	s.rest(env)
}

// Wake handles the server's timers for reports, polls, leases, loading and pending requests.
func (s *server) Wake(env nodes.Env, timer string) {
	switch timer {
	case "report":
		env.After(reportEvery, timer)
		s.reports++
		s.report(env)
	case "follow":
		s.follow(env)
	case "renew":
		s.renew(env)
	case "unproven":
		s.held = false
	case "load":
		s.load(env)
	case "jobs":
		s.awake = false
		s.tick(env)
	}
	s.rest(env)
}

func (s *server) rest(env nodes.Env) {
	if len(s.jobs) > 0 && !s.awake {
		s.awake = true
		env.After(serverTick, "jobs")
	}
}

// see starts to handle a user's request. The request waits if the user has seen a newer log entry than this server has.
// It also waits if the rollout includes the user and this server is still waiting for its first lease. If the server
// still lacks the user's log entry after the wait, the request is rejected.
func (s *server) see(env nodes.Env, j *job) {
	behind := j.Seen > s.p.Entry && s.bug != forgetsSeen || s.p.Entry == 0
	switch {
	case s.stopped():
	case j.waits > 0 && (behind || s.awaited && s.reached(j.User)):
		env.Reached("rollout: a request waited for the log")
		s.jobs = append(s.jobs, j)
		if behind {
			s.catchUp(env)
		}
	case behind:
		s.answer(env, j, Passed{Why: "this server lags behind what its user has seen"})
	default:
		s.serve(env, j)
	}
}

// reached reports whether the current rollout step includes a user.
func (s *server) reached(user uint64) bool {
	t := s.p.Trial
	return t != nil && (reached(t.Number, t.Step, user, len(s.layout.Regions)) ||
		s.bug == shadowAnswers && t.Step == shadow && reached(t.Number, few, user, len(s.layout.Regions)))
}

// serve forwards a request to the pool that serves the user's version. It runs the request locally instead if this
// server belongs to that pool and has finished loading. It also runs the request locally if no server of the pool is
// left to try.
func (s *server) serve(env nodes.Env, j *job) {
	trial := s.reached(j.User) && s.leased(env)
	pool := s.p.Pools[s.region]
	if trial && s.p.Trial.Step < whole {
		pool = 1 - pool
	}
	if (pool != s.pool || !s.up) && s.pass(env, j, pool, false) {
		return
	}
	// After a rollback, this server may not have loaded the stable version yet. Then even a server that recently timed
	// out is worth a try.
	if s.loaded[s.p.Proven.Number] == nil && s.bug != eighthServer && s.bug != turnsEarly && s.pass(env, j, pool, true) {
		return
	}
	a, err := s.run(env, j, trial)
	if a == nil && !s.up { // a rejection would keep the client from trying a server that has finished loading
		s.jobs = slices.DeleteFunc(s.jobs, func(o *job) bool { return o == j })
		return
	}
	if err != nil {
		s.answer(env, j, Passed{Why: err.Error(), Final: errors.As(err, new(programError))})
		return
	}
	s.answer(env, j, Passed{Answer: *a})
}

// pass forwards a request to a server of the given pool that has not been tried yet. It returns false if no such server
// is left, or if the request has already been forwarded hopsMost times. It raises the request's Seen field to this
// server's entry number. A lagging receiver then catches up instead of forwarding the request back. Servers that
// recently timed out are skipped, unless the last argument is true.
func (s *server) pass(env nodes.Env, j *job, pool int, all bool) (ok bool) {
	mates := s.layout.Pools[s.region][pool]
	ask := j.Ask
	ask.Seen = max(ask.Seen, s.p.Entry)
	for range mates {
		s.turn++
		id := mates[s.turn%len(mates)]
		if j.hops == hopsMost || id == env.ID() || s.avoid[id] > s.reports && !all || slices.Contains(j.asked, id) {
			continue
		}
		if j.own == 0 {
			s.jobs = append(s.jobs, j)
		}
		s.next++
		j.own, j.quiet, j.asked = s.next, 0, append(j.asked, id)
		env.Send(id, Pass{Number: j.own, Hops: j.hops + 1, Ask: ask})
		return true
	}
	return false
}

// passed relays another server's reply to a forwarded request.
func (s *server) passed(env nodes.Env, b Passed) {
	i := slices.IndexFunc(s.jobs, func(j *job) bool { return j.own == b.Number })
	if i >= 0 { // otherwise the request was answered or forwarded again
		s.answer(env, s.jobs[i], b)
	}
}

// answer finishes a request, and sends the result to the client or to the forwarding server.
func (s *server) answer(env nodes.Env, j *job, result Passed) {
	s.jobs = slices.DeleteFunc(s.jobs, func(o *job) bool { return o == j })
	switch {
	case j.hops > 0:
		result.Number = j.number
		env.Send(j.client, result)
	case result.Final: // not Refused, which the availability checks count as an answer
		env.Send(j.client, wire.Error{Code: wire.Abort, Text: "the program failed on this input: " + result.Why})
	case result.Why != "":
		env.Send(j.client, replicated.NotNow{Why: result.Why})
	default:
		env.Send(j.client, result.Answer)
	}
}

// tick handles timeouts. It resumes each request that has waited too long for a newer rollout state or for a lease. If
// another server has not replied to a forwarded request in time, tick routes that request again.
func (s *server) tick(env nodes.Env) {
	for _, j := range slices.Clone(s.jobs) {
		if j.own == 0 {
			if j.waits--; j.waits == 0 {
				s.awaited = false // no lease arrived, so fall back to the stable version
				s.retry(env, j)
			}
			continue
		}
		if j.quiet++; j.quiet > silentTicks {
			env.Reached("rollout: a server was silent about a request")
			s.avoid[j.asked[len(j.asked)-1]] = s.reports + avoidFor
			s.serve(env, j)
		}
	}
}

// retry handles a waiting request again.
func (s *server) retry(env nodes.Env, j *job) {
	s.jobs = slices.DeleteFunc(s.jobs, func(o *job) bool { return o == j })
	s.see(env, j)
}

// woken retries all requests that were waiting for a newer rollout state or a lease.
func (s *server) woken(env nodes.Env) {
	for _, j := range slices.Clone(s.jobs) {
		if j.own == 0 {
			s.retry(env, j)
		}
	}
	s.rest(env)
}
