package txn

import (
	"math"
	"slices"
)

// Values of readFrom for reads without a source write.
const (
	initial int32 = -1 // the read returned the initial state
	silent  int32 = -2 // the read says nothing about versions
)

// facts is the common form of list and register histories. For each committed transaction, it has the versions of other
// transactions that it read, in program order, and the last version that it wrote of each key. A repeated read of a key is
// listed only if it saw a different version than it should have.
type facts struct {
	*compiled
	readFirst  []int32 // by transaction: the index of its first read
	readKey    []int32
	readFrom   []int32 // a write, initial or silent
	writeFirst []int32 // by transaction: its first index in writes
	writes     []int32

	// rank returns a write's position in the known version order of its key, or -1 if it has none. Writes of equal rank are
	// unordered. rank is nil if no order is known, so that one has to be searched for.
	rank func(w int32) int32
}

// gather records in x the last write of each key by each committed transaction.
func (x *facts) gather() {
	x.writeFirst = make([]int32, len(x.txns)+1)
	for t := range int32(len(x.txns)) {
		x.writeFirst[t] = int32(len(x.writes))
		if !x.in[t] {
			continue
		}
		for f := x.start[t]; f < x.start[t+1]; f++ {
			if w := x.write[f]; w >= 0 && !x.middle[w] {
				x.writes = append(x.writes, w)
			}
		}
	}
	x.writeFirst[len(x.txns)] = int32(len(x.writes))
}

// wrote returns a transaction's last write of a key, or -1.
func (x *facts) wrote(t, k int32) int32 {
	for _, w := range x.writes[x.writeFirst[t]:x.writeFirst[t+1]] {
		if x.vs.key[w] == k {
			return w
		}
	}
	return -1
}

// reads invokes the callback for each read of transaction t, except for reads whose source is [silent].
func (x *facts) reads(t int32, do func(i, k, from int32)) {
	for i := x.readFirst[t]; i < x.readFirst[t+1]; i++ {
		if x.readFrom[i] != silent {
			do(i, x.readKey[i], x.readFrom[i])
		}
	}
}

// facts returns the facts about the transactions on cycles. That suffices because, with a known version order, every
// violation of a model is a cycle of dependencies, sessions and real time.
func (l *lists) facts(searches []*search) *facts {
	cyclic := *l.compiled
	cyclic.in = make([]bool, len(l.txns))
	for _, s := range searches {
		for _, t := range s.p.node {
			if int(t) < len(l.txns) {
				cyclic.in[t] = true
			}
		}
	}
	x := &facts{compiled: &cyclic, readFirst: make([]int32, len(l.txns)+1)}
	for t := range int32(len(l.txns)) {
		x.readFirst[t] = int32(len(x.readKey))
		if !x.in[t] {
			continue
		}
		for f := l.start[t]; f < l.start[t+1]; f++ {
			op := l.op(f, t)
			if op.Kind != Read || !l.known(t, op) || l.again(t, f) {
				continue
			}
			k := l.key[f]
			from := initial
			n := l.others(t, k, l.places(k, len(op.List)))
			if l.follows(f) {
				n = l.before(t, f)
			}
			switch {
			case l.isStray(f, op):
				from = silent
			case n < 0:
				continue
			case n > 0:
				from = l.versions(k)[n-1]
			}
			x.readKey = append(x.readKey, k)
			x.readFrom = append(x.readFrom, from)
		}
	}
	x.readFirst[len(l.txns)] = int32(len(x.readKey))
	x.gather()
	x.rank = func(w int32) int32 {
		switch {
		case l.astray[w]:
			return -1
		case l.place[w] >= 0:
			return l.place[w]
		}
		// No read observed this write, so it follows all observed writes. If a read observed an earlier write of the
		// same transaction, the whole transaction precedes the transactions that have no observed write.
		for p := l.prev[l.wop[w]]; p >= 0; p = l.prev[p] {
			if v := l.write[p]; v >= 0 && l.place[v] >= 0 {
				return math.MaxInt32 - 1
			}
		}
		return math.MaxInt32
	}
	return x
}

// again reports whether a read returned the same as its transaction's previous read. It is then not a new observation of
// other transactions' writes (axiom INT of Cerone, Bernardi and Gotsman 2015).
func (l *lists) again(t, f int32) bool {
	for p := l.prev[f]; p >= 0 && l.write[p] < 0; p = l.prev[p] {
		if op := l.op(p, t); l.known(t, op) {
			return slices.Equal(op.List, l.op(f, t).List)
		}
	}
	return false
}

// flow returns the graph of wr dependencies, with session order if sessions is set.
func (x *facts) flow(sessions bool) graph {
	var es edges
	for t := range int32(len(x.txns)) {
		if !x.in[t] {
			continue
		}
		x.reads(t, func(_, _, from int32) {
			if from >= 0 && x.writer[from] != t && x.in[x.writer[from]] {
				es.add(x.writer[from], t, wr)
			}
		})
	}
	if sessions {
		x.eachSession(func(u, v int32) { es.add(u, v, so) })
	}
	return es.graph(len(x.txns), len(x.txns))
}

// eachSession invokes the callback for each pair of consecutive transactions in a session: see [compiled.sessions].
func (x *facts) eachSession(do func(u, v int32)) {
	var last []int32
	for _, t := range x.byCall() {
		r := x.run[t]
		if r < 0 || !x.in[t] {
			continue
		}
		for int(r) >= len(last) {
			last = append(last, -1)
		}
		if last[r] >= 0 {
			do(last[r], t)
		}
		last[r] = t
	}
}

// sorted returns the nodes in a topological order of the edges in m. ok is false if those edges have a cycle.
func (g *graph) sorted(m mask) (order []int32, ok bool) {
	indegree := make([]int32, g.nodes())
	for _, a := range g.arcs {
		if m.has(a.edge()) {
			indegree[a.node()]++
		}
	}
	order = make([]int32, 0, g.nodes())
	for n, d := range indegree {
		if d == 0 {
			order = append(order, int32(n))
		}
	}
	for head := 0; head < len(order); head++ {
		for _, a := range g.out(order[head]) {
			if !m.has(a.edge()) {
				continue
			}
			if indegree[a.node()]--; indegree[a.node()] == 0 {
				order = append(order, a.node())
			}
		}
	}
	return order, len(order) == g.nodes()
}
