package analytics

import (
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

const (
	otherPair = 8 // ticks after which another pair is asked, and then twice as many each time: slow nodes are given no more to do
	pairsMost = 3 // that may be silent: then nobody waits for an answer any more
)

// Lead begins to lead a region.
func (s *region) Lead(_ nodes.Env, l *replicated.Lead) replicated.Leader { return &counter{s: s, l: l} }

// A counter is the leader of a region, which has pairs of nodes add up what is shared.
type counter struct {
	s    *region
	l    *replicated.Lead
	open []*question
}

// A question is one about a shared metric.
type question struct {
	Count
	ticks  int // since a pair was chosen
	silent int // pairs that were
	asked  int // how many pairs there were when one was last asked
	added  []Added
	stage  []int `inspect:"-"` // silent and ticks at the last call of checkTimers
}

// Asked has what is shared added up before it writes an answer.
func (c *counter) Asked(env nodes.Env, a replicated.Asker, request any) {
	switch b := request.(type) {
	case Count:
		if m := c.s.metric(b.Window, b.Metric); m != nil && m.Reports != nil && m.Seen == nil {
			if c.l.Wait(b.ID, a, b) {
				q := &question{Count: b}
				c.open = append(c.open, q)
				c.ask(env, q, false)
			}
			return
		}
	case Batch:
		if _, known := c.s.Batches[b.ID]; c.s.bug == addedTwice && !known && b.Sealed == nil {
			b.Looked = true
			b.Events = slices.DeleteFunc(slices.Clone(b.Events), func(e Counted) bool {
				m := c.s.open().Metrics[e.Metric]
				return m != nil && m.Seen[e.Who]
			})
			request = b
		}
	}
	c.l.Propose(env, a, request)
}

// ask asks the pair of a question's metric, or chooses one.
func (c *counter) ask(env nodes.Env, q *question, other bool) {
	m := c.s.metric(q.Window, q.Metric)
	if m == nil || c.s.Parts[q.ID] != nil || len(c.s.able(m)) < 2 {
		c.write(env, q) // there is nothing to add up
		return
	}
	if m.Pair == nil || other {
		p := Pair{Region: c.s.name, Metric: q.Metric, Window: q.Window, Nodes: c.choose(m, other), Number: m.Pairs}
		c.l.Propose(env, replicated.Asker{}, p)
		return
	}
	q.asked = m.Pairs
	for _, id := range m.Pair.Nodes {
		env.Send(id, Verify{*m.Pair, q.ID, q.Epsilon})
	}
}

// choose names two nodes that have the keys. Those that have the newest entry are there; if two were silent though they seemed to
// be, the third one is asked.
func (c *counter) choose(m *metric, other bool) []nodes.ID {
	able, there := c.s.able(m), c.l.Holders(c.s.index)
	var here, away []nodes.ID
	for _, id := range able {
		if slices.Contains(there, id) {
			here = append(here, id)
		} else {
			away = append(away, id)
		}
	}
	able = append(here, away...)
	chosen := able[:2]
	if other && len(able) > 2 && m.Pair != nil && slices.Contains(m.Pair.Nodes, able[0]) && slices.Contains(m.Pair.Nodes, able[1]) {
		chosen = []nodes.ID{able[m.Pairs%2], able[2]}
	}
	return chosen
}

// write has the log say what there is to say, to all who wait for it.
func (c *counter) write(env nodes.Env, q *question) {
	c.open = slices.DeleteFunc(c.open, func(o *question) bool { return o == q })
	c.l.Release(q.ID, func(w *replicated.Waiter) bool {
		c.l.Propose(env, w.Asker, q.Count)
		return true
	})
}

// Applied asks a pair as soon as it is in the log.
func (c *counter) Applied(env nodes.Env) {
	for _, q := range slices.Clone(c.open) {
		if m := c.s.metric(q.Window, q.Metric); m != nil && m.Pairs > q.asked {
			c.ask(env, q, false)
		}
	}
	c.check()
}

// Told takes one node's share of a sum, and adds it to that of the other one of its pair.
func (c *counter) Told(env nodes.Env, message any) {
	b := message.(Added)
	i := slices.IndexFunc(c.open, func(q *question) bool { return q.ID == b.Question })
	if i < 0 {
		return
	}
	q := c.open[i]
	other := slices.IndexFunc(q.added, func(a Added) bool { return a.Number == b.Number && a.Node != b.Node })
	if other < 0 {
		q.added = append(q.added, b)
		return
	}
	checkSum(q.added[other], b)
	env.Reached("analytics: a pair of nodes added up what neither can read")
	q.Shared = &Sum{Counts: join(q.added[other].Share, b.Share), People: b.People, Reports: b.Reports}
	c.write(env, q)
}

// Tick asks again, ever more rarely, and then another pair.
func (c *counter) Tick(env nodes.Env) {
	for _, q := range slices.Clone(c.open) {
		q.ticks++
		if q.ticks < otherPair<<q.silent {
			if q.ticks&(q.ticks-1) == 0 {
				c.ask(env, q, false)
			}
			continue
		}
		q.ticks = 0
		if q.silent++; q.silent < pairsMost {
			c.ask(env, q, true)
		} else {
			c.write(env, q)
		}
	}
	c.checkTimers()
	c.check()
}

// Busy says that a leader needs no ticks but while somebody waits.
func (c *counter) Busy() bool { return false }

// Resign forgets who waits.
func (c *counter) Resign(nodes.Env) {}
