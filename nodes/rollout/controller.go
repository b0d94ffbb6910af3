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
	liveTicks  = 6 // a server that has reported within so many is there
)

// A controller hears what servers report. The one that leads enters in the log what follows from it. None of what is
// reported is replicated: who takes the lead goes by what it has heard itself.
type controller struct {
	bug     string
	n       *replicated.Node
	layout  *Layout
	ticks   int
	reports map[nodes.ID]*report
	differ  map[int]*differences // by version
	busy    bool                 // something is on its way to the log
}

type report struct {
	Report
	at int // the tick
}

// Differences are what a version gave otherwise than the proven one.
type differences struct {
	copies int
	found  map[[3]string]bool
}

// Start begins to judge.
func (c *controller) Start(env nodes.Env) { env.After(judgeEvery, "judge") }

// Receive handles a message.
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

// Wake judges what was heard.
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

// decide returns what is to be entered in the log next, nil if nothing is.
func (c *controller) decide(s *state) any {
	for _, region := range s.regions {
		pool, wished := s.Wishes[region]
		due := wished && !s.Frozen // a freeze refuses the turn, which must not hold up a rollback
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

// silent says that nobody is heard from in a region. A version that users try there is taken back: it may be what is wrong.
func (c *controller) silent(region string) bool {
	return c.ticks > 2*liveTicks && len(c.live(region, 0))+len(c.live(region, 1)) == 0
}

// used are the versions that users get.
func (c *controller) used(s *state) []int {
	if s.Trial != nil {
		return []int{s.Proven.Number, s.Trial.Number}
	}
	return []int{s.Proven.Number}
}

// follows says whether the servers that the next step needs have the version: the pool that its users are sent to.
func (c *controller) follows(s *state, step int) bool {
	if step == whole+len(s.regions) {
		return !slices.ContainsFunc(s.regions, c.silent)
	}
	region := s.regions[max(0, step-whole)]
	return c.ready(s, region, 1-s.Pools[region], s.Trial.Number)
}

// returned says whether the version that is gone back to is loaded by all who are to answer with it. A region that nobody
// hears from is not waited for.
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
		case len(c.live(region, pool)) > 0 || c.ticks <= 2*liveTicks: // who has just started has not heard from all
			return false
		}
	}
	return ready > 0
}

// live are the last reports of a pool's servers that are there.
func (c *controller) live(region string, pool int) (all []*report) {
	for _, id := range c.layout.Pools[region][pool] {
		if r := c.reports[id]; r != nil && c.ticks-r.at <= liveTicks {
			all = append(all, r)
		}
	}
	return all
}

// ready says whether a pool has servers, and all that are there have these versions in memory and know how things are now.
func (c *controller) ready(s *state, region string, pool int, versions ...int) bool {
	live := c.live(region, pool)
	return len(live) > 0 && !slices.ContainsFunc(live, func(r *report) bool {
		return r.Entry < s.Entry || slices.ContainsFunc(versions, func(v int) bool { return !slices.Contains(r.Loaded, v) })
	})
}

// score is what servers have tried in a step.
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
