package rollout

import (
	"maps"
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

const (
	judgeEvery = 250 * time.Millisecond
	liveTicks  = 6 // a server counts as live for this many judgeEvery ticks after its last report
)

// A controller collects the servers' reports. The leading controller uses them to propose changes to the rollout state.
// Reports are not replicated: servers send them to every controller, and a new leader uses those that it has received.
type controller struct {
	bug     string
	n       *replicated.Node
	layout  *Layout
	ticks   int
	reports map[nodes.ID]*report
	differ  map[int]*differences // results of shadow tests, by version
	busy    bool                 // a proposal is in flight
}

type report struct {
	Report
	at int // the tick at which the report arrived
}

// differences is the result of a version's shadow test: the number of shadow requests, and the outputs that differed
// from those of the stable version.
type differences struct {
	copies int
	found  map[[3]string]bool
}

// Start starts the timer for judging reports.
func (c *controller) Start(env nodes.Env) { env.After(judgeEvery, "judge") }

// Receive records a server's Report, or answers an operator's Compare.
func (c *controller) Receive(env nodes.Env, m nodes.Message) {
	switch b := m.Body.(type) {
	case Report:
		c.hear(m.From, b)
	case Compare:
		d := c.differ[b.Version]
		if d == nil {
			env.Send(m.From, replicated.NotNow{Why: "this controller has heard of no copies that it was given"})
			return
		}
		env.Send(m.From, Compared{Answers: d.copies, Differ: slices.SortedFunc(maps.Keys(d.found), func(a, b [3]string) int { return slices.Compare(a[:], b[:]) })})
	}
}

func (c *controller) hear(from nodes.ID, r Report) {
	if before := c.reports[from]; before == nil || before.Entry <= r.Entry {
		c.reports[from] = &report{r, c.ticks}
	}
	if r.Copies == 0 {
		return
	}
	d := c.differ[r.Of]
	if d == nil {
		d = &differences{found: map[[3]string]bool{}}
		c.differ[r.Of] = d
		delete(c.differ, r.Of-draftsMost)
	}
	d.copies += r.Copies
	for _, x := range r.Differ {
		d.found[x] = true
	}
}

// Wake handles the controller's tick. The leader proposes the next change to the rollout state, if one is due and no
// proposal is in flight.
func (c *controller) Wake(env nodes.Env, timer string) {
	env.After(judgeEvery, timer)
	c.ticks++
	if s, ok := c.n.State(Controllers).(*state); ok && c.n.Leads(Controllers) && !c.busy {
		if next := c.decide(s); next != nil {
			c.busy = true
			c.n.Ask(env, Controllers, next, func(nodes.Env, any) { c.busy = false })
		}
	}
}

// decide returns the next change that the leader should propose, or nil if none is due.
func (c *controller) decide(s *state) any {
	for _, region := range s.regions {
		pool, wished := s.Wishes[region]
		due := wished && !s.Frozen // a freeze would refuse the Turn, and retrying it would block a rollback
		if due && c.ready(s, region, pool, c.used(s)...) && c.ready(s, region, 1-pool, c.used(s)...) {
			return Turn{region, pool}
		}
	}
	if s.Back && c.returned(s) {
		return Return{s.Entry}
	}
	t := s.Trial
	if t == nil {
		return nil
	}
	score := c.score(t.Since)
	silent := t.Step != shadow && slices.ContainsFunc(s.regions[:max(1, t.Step-whole+1)], c.silent)
	switch v := score.Verdict(); {
	case s.bug == noData && silent:
		return Advance{Since: t.Since, Score: score}
	case v == Sick || silent:
		return Advance{Since: t.Since, Stop: true, Score: score}
	case v == Healthy && !s.Frozen && c.follows(s, t.Step+1):
		return Advance{Since: t.Since, Score: score}
	}
	return nil
}

// silent reports whether all servers of a region have failed to report in the last liveTicks ticks. It returns false
// during the controller's first 2*liveTicks ticks. If a region stops reporting while a new version serves its users,
// the version is rolled back, because it may have caused the outage.
func (c *controller) silent(region string) bool {
	return c.ticks > 2*liveTicks && len(c.live(region, 0))+len(c.live(region, 1)) == 0
}

// used returns the numbers of the stable version and of the version being rolled out, if any.
func (c *controller) used(s *state) []int {
	if s.Trial != nil {
		return []int{s.Proven.Number, s.Trial.Number}
	}
	return []int{s.Proven.Number}
}

// follows reports whether a rollout may enter the given step. Each step sends more users to one pool of servers, and
// that pool must have loaded the new version. After the last step, the version becomes stable. That transition requires
// only that no region has stopped reporting.
func (c *controller) follows(s *state, step int) bool {
	if step == whole+len(s.regions) {
		return !slices.ContainsFunc(s.regions, c.silent)
	}
	region := s.regions[max(0, step-whole)]
	return c.ready(s, region, 1-s.Pools[region], s.Trial.Number)
}

// returned reports whether a rollback of the stable version can finish. Each region has a standby pool, which gets no
// regular traffic. Every standby pool must have loaded the previous version. A pool that has stopped reporting is
// ignored, but at least one pool must be ready.
func (c *controller) returned(s *state) bool {
	ready := 0
	for _, region := range s.regions {
		pool := 1 - s.Pools[region]
		switch {
		case c.ready(s, region, pool, s.Before.Number):
			ready++
		case s.bug == turnsEarly:
			if slices.ContainsFunc(c.live(region, pool), func(r *report) bool { return slices.Contains(r.Loaded, s.Before.Number) }) {
				return true
			}
		case len(c.live(region, pool)) > 0 || c.ticks <= 2*liveTicks: // a new controller may still lack reports
			return false
		}
	}
	return ready > 0
}

// live returns the latest report of each server in a pool that has reported in the last liveTicks ticks.
func (c *controller) live(region string, pool int) (all []*report) {
	for _, id := range c.layout.Pools[region][pool] {
		if r := c.reports[id]; r != nil && c.ticks-r.at <= liveTicks {
			all = append(all, r)
		}
	}
	return all
}

// ready reports whether a pool has a live server, and all of its live servers know the latest entry and have loaded the
// given versions.
func (c *controller) ready(s *state, region string, pool int, versions ...int) bool {
	live := c.live(region, pool)
	return len(live) > 0 && !slices.ContainsFunc(live, func(r *report) bool {
		return r.Entry < s.Entry || slices.ContainsFunc(versions, func(v int) bool { return !slices.Contains(r.Loaded, v) })
	})
}

// score collects the servers' results for one rollout step. The argument is the number of the log entry that started
// the step.
func (c *controller) score(since uint64) (s Score) {
	for _, region := range c.layout.Regions {
		for _, id := range c.layout.Servers(region) {
			if r := c.reports[id]; r != nil && r.Tried.Since == since && r.Tried.New.Answers+r.Tried.New.Errors > 0 {
				s.Servers, s.Tried = append(s.Servers, string(id)), append(s.Tried, r.Tried)
			}
		}
	}
	return s
}
