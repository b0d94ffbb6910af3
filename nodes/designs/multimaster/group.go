package multimaster

import (
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

// A group is the replicated state of one consensus group: a machine for each range that it owns, and a stub for each range that
// it used to own. On the leader it also implements replicated.Leader.
type group struct {
	*Range
	n      *node
	lead   *replicated.Lead // nil on a follower
	ranges map[string]*machine
	order  []string  // the keys of ranges, sorted
	index  uint64    // the last entry that was applied
	lease  time.Time // bug leaseOnWallClock: until this time, reads skip the quorum

	arrivals []*arrival // in the order of their first parts

	flipped bool // Flip has corrupted its memory
	ticks   int  // ticks during which work was in progress or a request was waiting

	// A leader's commands are applied in the order of their proposal, however long they take to commit.
	proposed, applied uint64 `inspect:"-"` // commands since this member started to lead

	last [kinds]*command // by kind: the last command that this member applied as leader
}

const (
	leaseFor  = 450 * time.Millisecond // shorter than any other member's election timeout
	lateTicks = 17                     // ticks after which a waiting admin request is answered with NotYet
)

// newGroup returns a group in its initial state, with the ranges that start in it.
func newGroup(n *node, r *Range) *group {
	g := &group{Range: r, n: n, ranges: map[string]*machine{}}
	for i, r := range n.layout.first {
		if r.Group != g.Name {
			continue
		}
		m := newMachine(n.bug, n.layout, r.Name)
		if i+1 < len(n.layout.first) {
			m.to = n.layout.first[i+1].From
		}
		g.put(m)
	}
	if g.Region == "" {
		g.put(newMachine(n.bug, n.layout, g.Name))
	}
	return g
}

// At records the log index of the current entry.
func (g *group) At(index uint64) { g.index = index }

// Do applies one log entry.
func (g *group) Do(env nodes.Env, request any) (answer any) {
	c := request.(*command)
	if c.Range == "" {
		c.Range = g.Name
	}
	answer = g.do(env, c)
	g.applied++
	g.checkRepeats(env, c)
	return answer
}

func (g *group) do(env nodes.Env, c *command) (answer any) {
	switch m := g.ranges[c.Range]; {
	case c.Kind == adopt:
		g.adopt(env, c)
	case c.Kind == receive:
		g.receive(env, c)
	case c.Kind == abandon:
		g.dropArrival(c.Range)
	case m != nil:
		m.feed.expire(env)
		return m.apply(env, c)
	}
	return nil
}

// Read implements replicated.State. It handles no request: reads are steps of transactions, which the leader serves.
func (g *group) Read(any) (answer any, reads bool) { return nil, false }

func (g *group) digest(d replicated.StateDigest) Digest {
	all := Digest{Group: d.Group, Index: d.Index, Sum: d.Sum, Kept: d.Kept}
	for _, m := range g.ranges {
		all.Records += len(m.records)
	}
	return all
}

// put adds a range to the group, replacing its stub if there is one.
func (g *group) put(m *machine) {
	m.group = g
	m.feed.since = g.index
	if g.ranges[m.name] == nil {
		i, _ := slices.BinarySearch(g.order, m.name)
		g.order = slices.Insert(g.order, i, m.name)
	}
	g.ranges[m.name] = m
	g.n.learn(m.place())
}

// each calls f for every range that this member leads in the group, in name order.
func (g *group) each(f func(*leader)) {
	for _, name := range slices.Clone(g.order) {
		if l := g.ranges[name].lead; l != nil {
			f(l)
		}
	}
}

// Lead makes this member the leader of the group and of each range that the group owns.
func (g *group) Lead(env nodes.Env, lead *replicated.Lead) replicated.Leader {
	g.lead = lead
	g.proposed, g.applied = 0, 0
	for _, name := range g.order {
		g.ranges[name].handing = false // an earlier term may have ended before it logged the release
		g.ranges[name].takeOver(env)
	}
	return g
}

// Resign ends this member's leadership of the group and its ranges.
func (g *group) Resign(nodes.Env) {
	g.lead = nil
	for _, m := range g.ranges {
		m.lead, m.move = nil, nil
	}
}

// Asked handles a request to the leader.
func (g *group) Asked(env nodes.Env, a replicated.Asker, request any) {
	switch b := request.(type) {
	case Txn:
		if m := g.ranges[g.n.home(&b).Name]; m != nil {
			m.submit(env, a, b)
		} else {
			g.lead.Answer(env, a, g.n.elsewhere(g.n.home(&b).Name))
		}
	case Order:
		name := g.n.layout.Find(b.Key).Name
		if m := g.ranges[name]; m != nil && m.lead != nil && m.holds(b.Key) { // this node may have missed a split
			m.lead.order(env, a, b)
		} else {
			g.lead.Answer(env, a, g.n.elsewhere(name))
		}
	case Offer:
		g.askOffer(env, a, b)
	case rangePart:
		g.askReceive(env, a, b)
	case Adopt:
		g.askAdopt(env, a, b)
	}
}

// Told implements replicated.Leader and does nothing. The node, which knows where ranges are, delivers the messages between
// range leaders.
func (g *group) Told(nodes.Env, any) {}

// Busy reports whether the group may need a tick.
func (g *group) Busy() bool {
	for _, m := range g.ranges {
		if m.stage == sealed || m.copying() || m.lead != nil && m.lead.busy() {
			return true
		}
	}
	return len(g.arrivals) > 0
}

// Tick drives retries and timeouts.
func (g *group) Tick(env nodes.Env) {
	g.each(func(l *leader) { l.tick(env) })
	for _, name := range g.order {
		if m := g.ranges[name]; m.stage == sealed {
			m.handOver(env)
		} else if m.copying() {
			m.sendWindow(env, m.move)
		}
	}
	g.arrivalTick(env)
	if g.ticks++; g.ticks%g.n.resendTicks == 0 {
		g.lead.Late(env, lateTicks, func(name string, w *replicated.Waiter) any {
			if p, isPart := w.Request.(*waitingPart); isPart && !p.proposed || w.Request == nil {
				return Ordered{Why: "it has not come to that yet"}
			}
			g.checkWaiter(name, w)
			return nil
		})
	}
}
