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
	serverTick  = 50 * time.Millisecond // while requests wait
	waitTicks   = 8                     // for which a request waits for what the log says; a client asks another server before that
	hopsMost    = 2                     // a region may turn to its other pool while a request is on its way
	silentTicks = 2                     // after which a server that was passed a request is taken for dead
	avoidFor    = 2                     // reports of this server during which it is passed none
)

// A server answers users, of whatever version each gets, or passes them on to the servers whose turn it is.
type server struct {
	bug    string
	n      *replicated.Node
	layout *Layout
	region string
	pool   int

	p Picture // what this server knows
	follower
	memory
	trials

	next    uint64
	jobs    []*job           // requests that wait for the log, or for another server
	turn    int              // whose of the others is next
	avoid   map[nodes.ID]int // servers that were silent, until which of the reports
	reports int
	awake   bool
}

// A job is a request that this server sees to.
type job struct {
	Ask
	client nodes.ID   // or the server that passed it on
	number uint64     // whose number for it is this
	hops   int        // how often it was passed on
	waits  int        // ticks that it may yet wait for the log
	own    uint64     // this server's number for it, where another server has it; 0: none has
	asked  []nodes.ID // servers that have had it
	quiet  int        // ticks since the last of them was asked
}

func newServer(bug string, n *replicated.Node, l *Layout, env nodes.Env) *server {
	me, _ := env.Topology().Member(env.ID())
	s := &server{bug: bug, n: n, layout: l, region: me.Region, avoid: map[nodes.ID]int{}}
	if slices.Contains(l.Pools[me.Region][1], env.ID()) {
		s.pool = 1
	}
	return s
}

// Start takes up what this server knew, and begins to follow the log.
func (s *server) Start(env nodes.Env) {
	s.next = env.Rand().Uint64() >> 16 // so that no answer to a former life matches
	s.recover(env)
	s.follow(env)
	env.After(reportEvery, "report")
}

// Receive handles a message.
func (s *server) Receive(env nodes.Env, m nodes.Message) {
	switch b := m.Body.(type) {
	case Ask:
		s.see(env, &job{Ask: b, client: m.From, waits: waitTicks})
	case Pass:
		if s.up { // or it is silent, as if it were not there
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

// Wake handles a timer.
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

// see sees to a request, once this server knows what its user has seen, and what the leader says of the version under way.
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

// reached says whether a user is one of those who try the version under way.
func (s *server) reached(user uint64) bool {
	t := s.p.Trial
	return t != nil && (reached(t.Number, t.Step, user, len(s.layout.Regions)) ||
		s.bug == shadowAnswers && t.Step == shadow && reached(t.Number, few, user, len(s.layout.Regions)))
}

// serve has a request answered by a server of the pool whose turn it is; if none answers, by this one.
func (s *server) serve(env nodes.Env, j *job) {
	trial := s.reached(j.User) && s.leased(env)
	pool := s.p.Pools[s.region]
	if trial && s.p.Trial.Step < whole {
		pool = 1 - pool
	}
	if (pool != s.pool || !s.up) && s.pass(env, j, pool, false) {
		return
	}
	// What was gone back to may not be in memory here yet. Then even a server that was silent a moment ago is worth a try.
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

// pass gives a request to a server of a pool that has not had it; ok is false if there is none. One that knows less of the log
// than this one waits until it has caught up, or it would pass the request back. Those that were silent are left out, unless all
// are to be asked.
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

// passed tells a client what another server says.
func (s *server) passed(env nodes.Env, b Passed) {
	i := slices.IndexFunc(s.jobs, func(j *job) bool { return j.own == b.Number })
	if i >= 0 { // or it was answered otherwise
		s.answer(env, s.jobs[i], b)
	}
}

// answer ends a request.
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

// tick goes on with requests that another server is silent about, or that have waited for long enough.
func (s *server) tick(env nodes.Env) {
	for _, j := range slices.Clone(s.jobs) {
		if j.own == 0 {
			if j.waits--; j.waits == 0 {
				s.awaited = false // the leader is silent: its version under way is none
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

// retry sees to a request that waited.
func (s *server) retry(env nodes.Env, j *job) {
	s.jobs = slices.DeleteFunc(s.jobs, func(o *job) bool { return o == j })
	s.see(env, j)
}

// woken sees to all that waited for the log.
func (s *server) woken(env nodes.Env) {
	for _, j := range slices.Clone(s.jobs) {
		if j.own == 0 {
			s.retry(env, j)
		}
	}
	s.rest(env)
}
