package txn

import (
	"cmp"
	"maps"
	"slices"

	"faultlab/checker/history"
	"faultlab/checker/txn/internal/polygraph"
)

// A goal is a model that the known dependencies alone do not decide. It holds if some order of each key's versions keeps a
// certain relation acyclic (Cerone and Gotsman, "Analysing Snapshot Isolation", PODC 2016; Biswas and Enea 2019 show that
// this is NP-complete).
type goal struct {
	model   string
	anomaly string
	shape   shape
	base    mask
	also    []string // models that are open if this one is
}

type shape int

const (
	anyWalk shape = iota // serializable: no cycle at all
	apart                // snapshot isolation: no cycle without two adjacent rw edges
	behind               // prefix consistency: no cycle in which each rw edge follows a wr or process edge
	single               // parallel snapshot isolation: no cycle with at most one rw edge
)

var goals = []goal{
	{"strict-serializable", "G2-item-realtime", anyWalk, maskOf(so, rt), nil},
	{"strong-session-serializable", "G2-item-process", anyWalk, maskOf(so), nil},
	{"serializable", "G2-item", anyWalk, 0, []string{"repeatable-read"}},
	{"strong-snapshot-isolation", "G-nonadjacent-item-realtime", apart, maskOf(so, rt), nil},
	{"strong-session-snapshot-isolation", "G-nonadjacent-item-process", apart, maskOf(so), nil},
	{"snapshot-isolation", "G-nonadjacent-item", apart, 0, nil},
	{"prefix", "prefix-violation", behind, maskOf(so), nil},
	{"parallel-snapshot-isolation", "G-single-item", single, 0, []string{"consistent-view"}},
}

// A puzzle is a history with a graph of known dependencies, and some writes whose order is unknown.
type puzzle struct {
	*compiled
	graph   *graph
	open    map[int32]bool    // the writes whose order is open
	readers map[int32][]int32 // by such a write: the transactions that read it
	guess   *timeline         // when each transaction probably ran; it guides the search and proves nothing
}

// An encoding states a goal for some transactions as an order of events. A transaction is one event, or two where the
// model separates its snapshot from its commit. Dependencies on other transactions are left out.
type encoding struct {
	*puzzle
	polygraph.Problem
	goal    goal
	members []int32
	number  map[int32]int32 // by transaction: its index in members
	width   int32           // events per transaction
	relays  map[int32]int32 // by helper node of the graph: its event
	chains  [][]int32       // the writers of each span that has more than two
	steps   *int
}

// An outcome is the result of the search for a goal.
type outcome struct {
	polygraph.Answer
	core []int32 // if the goal is impossible: the transactions in the proof
}

// solve decides whether the consistency model g holds for the transactions txns.
func (p *puzzle) solve(g goal, txns []int32, steps *int) outcome {
	e := p.encode(g, txns, steps)
	answer, events := polygraph.Solve(&e.Problem, steps)
	if answer != polygraph.Impossible {
		return outcome{Answer: answer}
	}
	var core []int32
	for _, event := range events {
		if i := int(event / e.width); i < len(txns) {
			core = append(core, txns[i])
		}
	}
	for _, chain := range e.chains { // the proof names only the ends of a span
		_, first := slices.BinarySearch(events, e.commit(chain[0]))
		if _, last := slices.BinarySearch(events, e.commit(chain[len(chain)-1])); first && last {
			core = append(core, chain...)
		}
	}
	slices.Sort(core)
	return outcome{answer, slices.Compact(core)}
}

func (p *puzzle) encode(g goal, txns []int32, steps *int) *encoding {
	e := &encoding{puzzle: p, goal: g, members: txns, number: make(map[int32]int32, len(txns)), width: 1,
		relays: map[int32]int32{}, steps: steps}
	e.Causal = g.shape == single
	if g.shape == apart || g.shape == behind {
		e.width = 2
	}
	for i, t := range txns {
		e.number[t] = int32(i)
		for range e.width {
			e.event(p.guess.end[t])
		}
		if e.width == 2 {
			e.edge(e.snapshot(t), e.commit(t))
		}
	}
	e.addDependencies()
	if g.base.has(so) {
		e.addSessions()
	}
	if g.base.has(rt) {
		e.addRealTime()
	}
	e.addSpans()
	return e
}

func (e *encoding) snapshot(t int32) int32 { return e.width * e.number[t] }
func (e *encoding) commit(t int32) int32   { return e.snapshot(t) + e.width - 1 }

// begin returns the event of a writer that must come after the commit of the previous version.
func (e *encoding) begin(t int32) int32 {
	if e.goal.shape == behind {
		return e.commit(t)
	}
	return e.snapshot(t)
}

func (e *encoding) has(t int32) bool {
	_, member := e.number[t]
	return member
}

func (e *encoding) event(due int64) int32 {
	e.Due = append(e.Due, due)
	return int32(len(e.Due) - 1)
}

func (e *encoding) edge(from, to int32) {
	e.Edges = append(e.Edges, polygraph.Edge{From: from, To: to})
}

// addDependencies adds the edges of the graph, except for session edges.
func (e *encoding) addDependencies() {
	for _, t := range e.members {
		for _, a := range e.graph.out(t) {
			switch u := a.node(); {
			case a.edge() == rw:
				e.addMiss(e.snapshot(t), u)
			case !e.has(u):
			case a.edge() == ww:
				e.edge(e.commit(t), e.begin(u))
			case a.edge() == wr:
				e.edge(e.commit(t), e.snapshot(u))
			}
		}
	}
}

// addMiss adds an rw edge from an event to a transaction, or to all transactions behind a helper node.
func (e *encoding) addMiss(from, node int32) {
	switch {
	case int(node) < e.graph.real && !e.has(node):
	case int(node) < e.graph.real && e.Causal:
		e.Misses = append(e.Misses, polygraph.Edge{From: from, To: e.commit(node)})
	case int(node) < e.graph.real:
		e.edge(from, e.commit(node))
	case e.Causal:
		for _, a := range e.graph.out(node) {
			if *e.steps--; *e.steps > 0 { // otherwise the search ends at once
				e.addMiss(from, a.node())
			}
		}
	default:
		relay, known := e.relays[node]
		if !known {
			relay = e.event(endless)
			e.relays[node] = relay
			for _, a := range e.graph.out(node) {
				e.addMiss(relay, a.node())
			}
		}
		e.edge(from, relay)
	}
}

// membersByCall returns the transactions in the order of compiled.byCall.
func (e *encoding) membersByCall() []int32 {
	return slices.SortedFunc(slices.Values(e.members), func(a, b int32) int {
		return cmp.Or(cmp.Compare(e.txns[a].Call, e.txns[b].Call), cmp.Compare(a, b))
	})
}

func (e *encoding) addSessions() {
	last := map[int32]int32{}
	for _, t := range e.membersByCall() {
		if u, known := last[e.run[t]]; known {
			e.edge(e.commit(u), e.snapshot(t))
		}
		last[e.run[t]] = t
	}
}

// addRealTime orders each transaction after those that returned before its call. The edges go through a chain of
// events that stand for instants, so their number is linear.
func (e *encoding) addRealTime() {
	ended := slices.DeleteFunc(slices.Clone(e.members), func(t int32) bool { return e.txns[t].Outcome != history.OK })
	slices.SortStableFunc(ended, func(a, b int32) int { return cmp.Compare(e.txns[a].Return, e.txns[b].Return) })
	now := int32(-1)
	for _, t := range e.membersByCall() {
		call := e.txns[t].Call
		if len(ended) > 0 && e.txns[ended[0]].Return < call {
			instant := e.event(int64(call))
			if now >= 0 {
				e.edge(now, instant)
			}
			for now = instant; len(ended) > 0 && e.txns[ended[0]].Return < call; ended = ended[1:] {
				e.edge(e.commit(ended[0]), now)
			}
		}
		if now >= 0 {
			e.edge(now, e.snapshot(t))
		}
	}
}

// addSpans adds each key's writes whose order is unknown. A write whose transaction read a version of the key directly
// follows that version, except under prefix consistency. Such a chain of writes is one [polygraph.Span].
func (e *encoding) addSpans() {
	var writes []int32
	written := map[[2]int32]int32{} // by transaction and key
	for _, t := range e.members {
		for _, w := range e.write[e.start[t]:e.start[t+1]] {
			if e.open[w] {
				writes, written[[2]int32{t, e.vs.key[w]}] = append(writes, w), w
			}
		}
	}
	next, follows := map[int32]int32{}, map[int32]bool{}
	for _, w := range writes {
		for _, t := range e.readers[w] {
			if update, wrote := written[[2]int32{t, e.vs.key[w]}]; wrote && !follows[update] && e.goal.shape != behind {
				next[w], follows[update] = update, true
				break
			}
		}
	}
	keys := map[int32][]polygraph.Span{}
	for _, w := range writes {
		if follows[w] {
			continue
		}
		t, last := e.writer[w], w
		chain := []int32{t}
		for update, more := next[w]; more; update, more = next[update] {
			last, chain = update, append(chain, e.writer[update])
		}
		if len(chain) > 2 {
			e.chains = append(e.chains, chain)
		}
		span := polygraph.Span{Begin: e.begin(t), First: e.commit(t), Last: e.commit(e.writer[last]), Earliest: e.guess.call[t]}
		for _, reader := range e.readers[last] {
			if e.has(reader) {
				span.Readers = append(span.Readers, e.snapshot(reader))
			}
		}
		keys[e.vs.key[w]] = append(keys[e.vs.key[w]], span)
	}
	for _, k := range slices.Sorted(maps.Keys(keys)) {
		e.Keys = append(e.Keys, keys[k])
	}
}
