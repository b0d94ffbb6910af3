package txn

import (
	"fmt"
	"slices"
)

// weak checks the models below snapshot isolation that dependency cycles do not decide: monotonic atomic view, read atomic,
// causal and prefix consistency, and the session guarantees. Each model is a set of demands of the form "this version
// precedes that one" (Biswas and Enea, "On the Complexity of Checking Transactional Consistency", OOPSLA 2019). It holds if
// the demands contradict neither each other nor the known order.
func (f *findings) weak(x *facts) {
	reads, sessions := func() graph { return x.flow(false) }, func() graph { return x.flow(true) }
	f.demanding(x, "receding-read", x.wrBase(false), x.atomicViewDemands(false), reads)
	if f.counts["receding-read"] == 0 {
		f.demanding(x, "fractured-read", x.wrBase(false), x.atomicViewDemands(true), reads)
	}
	if !f.breaks("causal") || f.sought("causal-violation") {
		demands, ok := x.causal()
		if !ok {
			f.leave("causal", "causal-violation",
				fmt.Sprintf("%d transactions in %d sessions are too many to track their causal order", len(x.txns), x.runs()))
		}
		f.demanding(x, "causal-violation", x.wrBase(true), demands, sessions)
	}
	if f.breaks("causal") || slices.Contains(f.open, "causal") {
		s := x.sessionRows()
		own, reads, writes := s.ownWrites(), s.monotonicReads(), s.monotonicWrites()
		f.demanding(x, "read-your-writes-violation", nil, own, sessions)
		f.demanding(x, "monotonic-reads-violation", nil, reads, sessions)
		f.demanding(x, "monotonic-writes-violation", nil, writes, sessions)
		if !f.has("pram-violation") { // each of the three may hold alone, under a different version order
			f.demanding(x, "pram-violation", nil, slices.Concat(own, reads, writes), sessions)
		}
		f.demanding(x, "writes-follow-reads-violation", nil, s.writesFollowReads(), sessions)
	}
}

// has reports whether an anomaly, or one that implies it, was found.
func (f *findings) has(name string) bool {
	return slices.ContainsFunc(f.names(), func(found string) bool { return implies(found, name) })
}

// breaks reports whether the anomalies found so far violate a model.
func (f *findings) breaks(model string) bool {
	return len(f.counts) > 0 && slices.Contains(brokenBy(f.names()), model)
}

// sought reports whether an anomaly was requested by name and has not been found yet. It is then searched for even if the
// models that forbid it are already violated.
func (f *findings) sought(name string) bool {
	return len(f.opts.Anomalies) > 0 && f.opts.explicit()[name] && !f.has(name)
}

// wrBase returns the wr edges, and the session edges if sessions is set. It returns nil for lists, whose known version order
// is already checked against these edges by the search for cycles.
func (x *facts) wrBase(sessions bool) *edges {
	if x.rank != nil {
		return nil
	}
	var es edges
	for t := range int32(len(x.txns)) {
		if x.in[t] {
			x.reads(t, func(_, _, from int32) {
				if from >= 0 && x.writer[from] != t {
					es.add(x.writer[from], t, wr)
				}
			})
		}
	}
	if sessions {
		x.eachSession(func(u, v int32) { es.add(u, v, so) })
	}
	return &es
}

// atomicViewDemands returns the ordering constraints of monotonic atomic view: after a transaction has read from a
// writer, its later reads see all writes of that writer. If the parameter "any" is true, its earlier reads must see
// them too.
func (x *facts) atomicViewDemands(any bool) []demand {
	var demands []demand
	for t := range int32(len(x.txns)) {
		if !x.in[t] {
			continue
		}
		x.reads(t, func(i, _, from int32) {
			if from < 0 || x.writer[from] == t {
				return
			}
			x.reads(t, func(j, k, then int32) {
				if j == i || j < i && !any {
					return
				}
				if w := x.wrote(x.writer[from], k); w >= 0 && w != then && (then < 0 || x.writer[then] != x.writer[w]) {
					demands = append(demands, wants(w, then, t))
				}
			})
		})
	}
	return demands
}

// runs returns the number of session runs.
func (x *facts) runs() int {
	n := int32(0)
	for _, r := range x.run {
		n = max(n, r+1)
	}
	return int(n)
}

// chains holds the writes of each key by session run, in session order.
type chains struct {
	place []int32 // by transaction: its index in its run
	byKey [][]chain
}

type chain struct {
	run    int32
	at     []int32 // indices in the run
	writes []int32
}

func (x *facts) chains() chains {
	c := chains{place: make([]int32, len(x.txns)), byKey: make([][]chain, len(x.keys.name))}
	next := make([]int32, x.runs())
	for _, t := range x.byCall() {
		r := x.run[t]
		if r < 0 || !x.in[t] {
			continue
		}
		c.place[t] = next[r]
		next[r]++
		for _, w := range x.writes[x.writeFirst[t]:x.writeFirst[t+1]] {
			k := x.vs.key[w]
			i := slices.IndexFunc(c.byKey[k], func(h chain) bool { return h.run == r })
			if i < 0 {
				i = len(c.byKey[k])
				c.byKey[k] = append(c.byKey[k], chain{run: r})
			}
			h := &c.byKey[k][i]
			h.at, h.writes = append(h.at, c.place[t]), append(h.writes, w)
		}
	}
	return c
}

// last returns the last write of a chain by a transaction numbered at most n, or -1.
func (h *chain) last(n int32) int32 {
	i, _ := slices.BinarySearch(h.at, n+1)
	if i == 0 {
		return -1
	}
	return h.writes[i-1]
}

// mostClocks limits the number of vector clock entries (transactions times sessions) in [facts.causal], to bound its
// memory.
const mostClocks = 400_000_000

// causal returns the ordering constraints of causal consistency: a transaction reads no version older than a write that
// precedes the transaction through sessions and reads. ok is false if the history exceeds mostClocks.
func (x *facts) causal() (demands []demand, ok bool) {
	g := x.flow(true)
	return x.led(&g, false, false)
}

// led demands that a transaction reads no version older than a write that precedes it in g, which includes sessions. If timed
// is set, real time counts too.
//
// Vector clocks record how far each session run had advanced before a transaction. Only the last write of each run counts,
// because the session orders the others before it. Writes that also precede the version that was read are skipped. The work
// is thus transactions times sessions (after "AWDIT: An Optimal Weak Database Isolation Tester", PLDI 2025).
//
// If missed is set, led also returns demands for the writes that follow the version that was read, with that version as
// first. Those writes follow the reader.
func (x *facts) led(g *graph, timed, missed bool) (demands []demand, ok bool) {
	runs, nodes := x.runs(), 0
	number := make([]int32, g.nodes()) // the clock of each node that needs one; clock 0 never advances
	for t := range number {
		if t >= len(x.txns) || x.in[t] {
			nodes++
			number[t] = int32(nodes)
		}
	}
	if nodes*runs > mostClocks {
		return nil, false
	}
	c := x.chains()
	clock := make([]int32, (nodes+1)*runs)
	of := func(t int32) []int32 { return clock[int(number[t])*runs : (int(number[t])+1)*runs] }
	tl := x.timeline()
	now := make([]int32, runs) // the joined clocks of the transactions that ended before the current call
	join := func(theirs []int32, t int32) {
		for r, n := range of(t) {
			if n > theirs[r] {
				theirs[r] = n
			}
		}
		if int(t) < g.real {
			theirs[x.run[t]] = max(theirs[x.run[t]], c.place[t]+1)
		}
	}
	ended := 0
	called := func(t int32) {
		if !timed {
			return
		}
		for ; ended < len(tl.byEnd) && tl.end[tl.byEnd[ended]] < tl.call[t]; ended++ {
			join(now, tl.byEnd[ended])
		}
		mine := of(t)
		for r, n := range now {
			mine[r] = max(mine[r], n)
		}
	}
	visit := func(t int32) {
		if int(t) < g.real {
			mine := of(t)
			x.reads(t, func(_, k, from int32) {
				for i := range c.byKey[k] {
					h := &c.byKey[k][i]
					if mine[h.run] == 0 {
						continue
					}
					w := h.last(mine[h.run] - 1)
					if w < 0 || w == from || from >= 0 && (x.writer[w] == x.writer[from] || of(x.writer[from])[h.run] > c.place[x.writer[w]]) {
						continue
					}
					demands = append(demands, wants(w, from, t))
				}
			})
		}
		for _, a := range g.out(t) {
			join(of(a.node()), t)
		}
	}
	order := *tl
	if !timed {
		order.byEnd = nil
	}
	if !inOrder(g, &order, called, visit) {
		return nil, true // g itself has a cycle
	}
	if !missed {
		return demands, true
	}
	x.eachRead(func(t, k, from int32) {
		if from < 0 {
			return
		}
		u := x.writer[from]
		for i := range c.byKey[k] {
			h := &c.byKey[k][i]
			at, _ := slices.BinarySearchFunc(h.writes, c.place[u], func(w, place int32) int {
				if w == from || of(x.writer[w])[x.run[u]] <= place {
					return -1
				}
				return 1
			})
			if at < len(h.writes) && x.writer[h.writes[at]] == t {
				at++
			}
			if at == len(h.writes) {
				continue
			}
			if v := x.writer[h.writes[at]]; of(v)[x.run[t]] <= c.place[t] {
				demands = append(demands, wants(from, h.writes[at], t))
			}
		}
	})
	return demands, true
}

func (x *facts) eachRead(do func(t, k, from int32)) {
	for t := range int32(len(x.txns)) {
		if x.in[t] {
			x.reads(t, func(_, k, from int32) { do(t, k, from) })
		}
	}
}
