package txn

import (
	"math"

	"faultlab/checker/history"
)

// An edge is the type of a dependency: why one transaction follows another.
type edge uint8

const (
	ww    edge = iota // it wrote the next version
	wr                // it read the other's write
	rw                // it wrote a version that the other did not see
	so                // it followed in the session
	rt                // it started after the other had returned
	relay             // continues through a helper node; the edge into the helper has the real type
)

var edgeNames = [...]string{"ww", "wr", "rw", "process", "realtime", "relay"}

// An arc is the target of an edge and its type.
type arc uint32

func to(node int32, e edge) arc { return arc(node)<<3 | arc(e) }
func (a arc) node() int32       { return int32(a >> 3) }
func (a arc) edge() edge        { return edge(a & 7) }

// edges is a list of edges, in the order in which they were found.
type edges struct {
	from []int32
	arcs []arc
}

func (e *edges) add(from, node int32, kind edge) {
	e.from = append(e.from, from)
	e.arcs = append(e.arcs, to(node, kind))
}

// A graph holds the arcs out of node n in arcs[first[n]:first[n+1]]. Nodes numbered graph.real or higher are helper
// nodes and not transactions. An edge into a helper node continues, through relay edges, to every node that the helper
// node leads to.
type graph struct {
	first []int32
	arcs  []arc
	real  int

	local []int32 // scratch space for cut: by node, its number in the part + 1; 0 between cuts
}

func (e *edges) graph(nodes, real int) graph {
	first := make([]int32, nodes+2)
	for _, n := range e.from {
		first[n+2]++
	}
	for i := 2; i < len(first); i++ {
		first[i] += first[i-1]
	}
	arcs := make([]arc, len(e.arcs))
	for i, n := range e.from {
		arcs[first[n+1]] = e.arcs[i]
		first[n+1]++
	}
	return graph{first: first[:nodes+1], arcs: arcs, real: real}
}

// missed adds, for each group, an rw edge from each reader to each writer other than the reader itself. It returns the new
// number of nodes. If a group has many readers and writers, the edges go through helpers. For each i, one helper leads to the
// writers up to i and one to the writers from i on, so that a reader can reach all writers except itself.
func (e *edges) missed(nodes int, readers, writers *graph) int {
	own := map[int32]int32{}
	var late []int32
	for k := range int32(readers.nodes()) {
		early := readers.out(k)
		if len(early) == 0 || len(writers.out(k)) == 0 {
			continue
		}
		late = late[:0]
		for _, a := range writers.out(k) {
			if u := a.node(); len(late) == 0 || late[len(late)-1] != u {
				late = append(late, u)
			}
		}
		if len(early)*len(late) <= 8*(len(early)+len(late)) {
			for _, a := range early {
				for _, u := range late {
					if u != a.node() {
						e.add(a.node(), u, rw)
					}
				}
			}
			continue
		}
		clear(own)
		distinct := late[:0] // a reader that appeared twice among the writers would reach itself
		for _, u := range late {
			if _, again := own[u]; !again {
				own[u] = int32(len(distinct))
				distinct = append(distinct, u)
			}
		}
		late = distinct
		up, down := int32(nodes), int32(nodes+len(late)) // up+i leads to writers 0 to i, down+i to writers i to the last
		nodes += 2 * len(late)
		for i, u := range late {
			i := int32(i)
			e.add(up+i, u, relay)
			e.add(down+i, u, relay)
			if i > 0 {
				e.add(up+i, up+i-1, relay)
				e.add(down+i-1, down+i, relay)
			}
		}
		for _, a := range early {
			i, both := own[a.node()]
			if !both {
				e.add(a.node(), down, rw)
				continue
			}
			if i > 0 {
				e.add(a.node(), up+i-1, rw)
			}
			if int(i) < len(late)-1 {
				e.add(a.node(), down+i+1, rw)
			}
		}
	}
	return nodes
}

func (g *graph) out(n int32) []arc { return g.arcs[g.first[n]:g.first[n+1]] }
func (g *graph) nodes() int        { return len(g.first) - 1 }

// endless is the end of a transaction whose outcome is unknown.
const endless = math.MaxInt64

// A timeline holds the real-time order of a graph's transactions: transaction a precedes transaction b if end[a] <
// call[b].
type timeline struct {
	call, end     []int64
	byCall, byEnd []int32 // all transactions in the graph; byEnd without those that never end
}

func (c *compiled) timeline() *timeline {
	tl := &timeline{call: make([]int64, len(c.txns)), end: make([]int64, len(c.txns))}
	for t := range c.txns {
		tl.call[t], tl.end[t] = int64(c.txns[t].Call), endless
		if c.txns[t].Outcome == history.OK {
			tl.end[t] = int64(c.txns[t].Return)
		}
	}
	byCall, byEnd := c.order()
	tl.byCall, tl.byEnd = c.taken(byCall), c.taken(byEnd)
	return tl
}

// taken returns the given transactions that count as committed.
func (c *compiled) taken(all []int32) []int32 {
	taken := make([]int32, 0, len(all))
	for _, t := range all {
		if c.in[t] {
			taken = append(taken, t)
		}
	}
	return taken
}

// inOrder traverses a graph in an order that respects both its edges and real time, as far as that is possible. It
// invokes called(t) for each transaction t, in call order, once all transactions that ended before t have been visited.
// It invokes visit(t) for each node t once all predecessors of t have been visited. It returns false if nodes remain,
// which means that there is a cycle.
func inOrder(g *graph, tl *timeline, called, visit func(t int32)) bool {
	_, all := peel(g, tl, called, visit)
	return all
}

// peel repeatedly removes every node without a predecessor. The remaining nodes lie on a cycle or after one. Real time needs
// no edges: a transaction can be removed once all transactions that ended before its call are gone, and those are a prefix of
// byEnd.
func peel(g *graph, tl *timeline, call, visit func(t int32)) (gone []bool, all bool) {
	n := g.nodes()
	indegree := make([]int32, n)
	for _, a := range g.arcs {
		indegree[a.node()]++
	}
	gone = make([]bool, n)
	called := make([]bool, n) // real time allows its removal
	queue := make([]int32, 0, n)
	for h := g.real; h < n; h++ {
		called[h] = true
		if indegree[h] == 0 {
			queue = append(queue, int32(h))
		}
	}
	e, c := 0, 0 // the removed prefix of byEnd, and the removable prefix of byCall
	head := 0
	for {
		for e < len(tl.byEnd) && gone[tl.byEnd[e]] {
			e++
		}
		for c < len(tl.byCall) && (e == len(tl.byEnd) || tl.call[tl.byCall[c]] <= tl.end[tl.byEnd[e]]) {
			t := tl.byCall[c]
			called[t] = true
			if call != nil {
				call(t)
			}
			if indegree[t] == 0 {
				queue = append(queue, t)
			}
			c++
		}
		if head == len(queue) {
			break
		}
		for ; head < len(queue); head++ {
			t := queue[head]
			gone[t] = true
			if visit != nil {
				visit(t)
			}
			for _, a := range g.out(t) {
				if indegree[a.node()]--; indegree[a.node()] == 0 && called[a.node()] {
					queue = append(queue, a.node())
				}
			}
		}
	}
	return gone, len(queue) == len(tl.byCall)+n-g.real
}

// core returns the nodes that may lie on a cycle of data dependencies and real time. They remain after repeatedly removing
// nodes without a predecessor, and then nodes without a successor. The core of a strictly serializable history is empty.
func core(g *graph, tl *timeline) []int32 {
	gone, all := peel(g, tl, nil, nil)
	if all {
		return nil
	}
	return trim(g, tl, gone)
}

// trim repeatedly removes the remaining nodes that have no successor, and returns the rest in order.
func trim(g *graph, tl *timeline, gone []bool) []int32 {
	n := g.nodes()
	in := make([]bool, n)
	for _, t := range tl.byCall {
		in[t] = !gone[t]
	}
	for h := g.real; h < n; h++ {
		in[h] = !gone[h]
	}
	var back edges
	outdegree := make([]int32, n)
	for t := range int32(n) {
		if !in[t] {
			continue
		}
		for _, a := range g.out(t) {
			if in[a.node()] {
				back.add(a.node(), t, a.edge())
				outdegree[t]++
			}
		}
	}
	b := back.graph(n, g.real)
	ended := make([]bool, n) // real time allows its removal: no remaining node was called after it ended
	var queue []int32
	free := func(t int32) {
		ended[t] = true
		if in[t] && outdegree[t] == 0 {
			queue = append(queue, t)
		}
	}
	for t := range int32(n) {
		if in[t] && (int(t) >= g.real || tl.end[t] == endless) {
			free(t)
		}
	}
	c, e := len(tl.byCall)-1, len(tl.byEnd)-1
	for head := 0; ; {
		for c >= 0 && !in[tl.byCall[c]] {
			c--
		}
		for e >= 0 && (c < 0 || tl.end[tl.byEnd[e]] >= tl.call[tl.byCall[c]]) {
			free(tl.byEnd[e])
			e--
		}
		if head == len(queue) {
			break
		}
		for ; head < len(queue); head++ {
			t := queue[head]
			in[t] = false
			for _, a := range b.out(t) {
				if outdegree[a.node()]--; outdegree[a.node()] == 0 && ended[a.node()] {
					queue = append(queue, a.node())
				}
			}
		}
	}
	var left []int32
	for t := range int32(n) {
		if in[t] {
			left = append(left, t)
		}
	}
	return left
}
