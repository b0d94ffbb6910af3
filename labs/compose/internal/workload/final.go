package workload

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
)

// finalReads reads the whole state from every node, in rounds. It ends when one node has every acknowledged write, or
// when the wait is over.
type finalReads struct {
	ledger   ledger
	settle   time.Duration
	wait     time.Duration // at least settle
	readFor  time.Duration // as in settings
	byNode   [][]*lane
	byClient [][]*lane // a client works on its first lane
	clock    phaseClock
}

// A lane is the portion of one node's final reads that is assigned to one client.
type lane struct {
	node     nodes.ID
	requests []any
	next     int  // index in requests
	rounds   int  // completed
	lacking  bool // a read of this round lacked a write
	// owed is the number of rounds that must still find every write. After a round that misses a write, two complete
	// rounds are required, because a node may replace its state in the middle of a round.
	owed   int
	failed bool // its last read did not succeed
}

// A phaseClock measures the time since the first operation of a phase started.
type phaseClock struct{ start, elapsed time.Duration }

func (c *phaseClock) observe(op *history.Op) {
	if c.start == 0 {
		c.start = op.Call
	}
	c.elapsed = op.Return - c.start
}

const (
	firstRest = 250 * time.Millisecond // after the first round; each further round adds as much
	maxRest   = 2 * time.Second
	// catchUpWithin is how long lab keeps re-reading a stale node after another node has returned every write.
	catchUpWithin = 2 * time.Second
)

func newFinalReads(l ledger, s settings, clients int) *finalReads {
	f := &finalReads{ledger: l, settle: s.settle(), wait: s.wait(), readFor: s.readFor, byClient: make([][]*lane, clients)}
	perNode := min(max(clients/len(s.Nodes), 1), len(l.requests))
	client := 0
	for _, node := range s.Nodes {
		lanes := make([]*lane, perNode)
		for i := range lanes {
			lanes[i] = &lane{node: node, owed: 1}
			for j := i; j < len(l.requests); j += perNode {
				lanes[i].requests = append(lanes[i].requests, l.requests[j])
			}
			f.byClient[client] = append(f.byClient[client], lanes[i])
			client = (client + 1) % clients
		}
		f.byNode = append(f.byNode, lanes)
	}
	return f
}

func (f *finalReads) next(client int) (labs.Request, bool) {
	if client >= len(f.byClient) {
		return labs.Request{}, false
	}
	f.byClient[client] = slices.DeleteFunc(f.byClient[client], f.finished)
	if len(f.byClient[client]) == 0 {
		return labs.Request{}, false
	}
	l := f.byClient[client][0]
	r := labs.Request{Body: l.requests[l.next], To: []nodes.ID{l.node}}
	if l.next == len(l.requests)-1 {
		r.Rest = min(firstRest*time.Duration(l.rounds+1), maxRest) / time.Duration(len(f.byClient[client]))
	}
	return r, true
}

func (f *finalReads) finished(l *lane) bool {
	switch {
	case !l.failed && (l.next > 0 || l.rounds == 0):
		return false
	case l.owed == 0 && f.clock.elapsed < f.readFor:
		return false
	case f.anyNode(func(l *lane) bool { return l.owed == 0 }):
		return l.owed == 0 || f.clock.elapsed >= catchUpWithin
	}
	wait := f.wait
	if l.rounds == 0 { // the node has never answered
		wait = f.settle
	}
	return f.clock.elapsed >= wait && f.anyNode(func(l *lane) bool { return l.rounds > 0 })
}

// anyNode reports whether, for some node, every [lane] of its final reads satisfies the condition.
func (f *finalReads) anyNode(satisfies func(*lane) bool) bool {
	return slices.ContainsFunc(f.byNode, func(lanes []*lane) bool {
		return !slices.ContainsFunc(lanes, func(l *lane) bool { return !satisfies(l) })
	})
}

func (f *finalReads) done(client int, op *history.Op) {
	f.clock.observe(op)
	lanes := f.byClient[client]
	l := lanes[0]
	if l.failed = op.Outcome != history.OK; !l.failed {
		lacks := slices.ContainsFunc(f.ledger.inspect(op), func(f finding) bool { return f.lacks > 0 || f.frozen })
		l.lacking = l.lacking || lacks
		if l.next++; l.next < len(l.requests) {
			return
		}
		if l.owed = max(l.owed-1, 0); l.lacking {
			l.owed = 2
		}
		l.next, l.lacking = 0, false
		l.rounds++
	}
	f.byClient[client] = append(lanes[1:], l)
}
