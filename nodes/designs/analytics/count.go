package analytics

import (
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
)

const (
	// otherPair is the number of ticks after which the leader gives up on a query's first pair of nodes. The timeout
	// doubles for each further pair, so that slow nodes are not given even more work.
	otherPair = 8
	// pairsMost is the number of pairs that may time out before the leader stops waiting for a sum.
	pairsMost = 3
)

// Lead returns the leader-only logic of a region's group.
func (s *region) Lead(_ nodes.Env, l *replicated.Lead) replicated.Leader { return &counter{s: s, l: l} }

// A counter is the leader-only logic of a region. It directs pairs of nodes to aggregate secret-shared reports.
type counter struct {
	s    *region
	l    *replicated.Lead
	open []*question
}

// A question is a query about a secret-shared metric that is waiting for a pair's sum.
type question struct {
	Count
	ticks  int // ticks since the query arrived or the last pair timed out
	silent int // number of pairs that have timed out
	asked  int // the value of metric.Pairs when Verify was last sent
	added  []Added
	stage  []int `inspect:"-"` // silent and ticks at the last call of checkTimers
}

// Asked proposes a request. A query about a secret-shared metric in a closed window first waits until a pair of nodes
// has aggregated the reports.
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

// ask sends [Verify] to the pair of nodes that is assigned to q's metric. It proposes a new pair instead if the metric
// has no pair yet, or if the parameter other is true. It ends the aggregation if the window is deleted, the query is
// already answered, or fewer than two nodes have the keys.
func (c *counter) ask(env nodes.Env, q *question, other bool) {
	m := c.s.metric(q.Window, q.Metric)
	if m == nil || c.s.Parts[q.ID] != nil || len(c.s.able(m)) < 2 {
		c.write(env, q) // the window is deleted, the query is answered, or the keys are lost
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

// choose returns two nodes that hold the keys for all of m's reports. It prefers nodes that have the last applied log
// entry, because they are probably reachable. The parameter other is true if m's current pair has timed out. In that
// case, choose returns a different pair if the third node also holds the keys.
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

// write ends the aggregation for the query q. It proposes q's [Count] once for each request that is waiting for the
// result.
func (c *counter) write(env nodes.Env, q *question) {
	c.open = slices.DeleteFunc(c.open, func(o *question) bool { return o == q })
	c.l.Release(q.ID, func(w *replicated.Waiter) bool {
		c.l.Propose(env, w.Asker, q.Count)
		return true
	})
}

// Applied sends [Verify] to a newly chosen pair as soon as the log entry that names the pair is applied.
func (c *counter) Applied(env nodes.Env) {
	for _, q := range slices.Clone(c.open) {
		if m := c.s.metric(q.Window, q.Metric); m != nil && m.Pairs > q.asked {
			c.ask(env, q, false)
		}
	}
	c.check()
}

// Told handles one node's share of a sum. Once both nodes of a pair have sent their shares, it combines the shares and
// proposes the result.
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

// Tick resends [Verify] with exponential backoff, and chooses another pair after a timeout. After pairsMost timeouts,
// it proposes the query without a sum, so that the waiting requests get a reply.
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

// Busy returns false, because this leader needs ticks only while a request is waiting.
func (c *counter) Busy() bool { return false }

// Resign does nothing. The open queries are discarded together with the counter.
func (c *counter) Resign(nodes.Env) {}
