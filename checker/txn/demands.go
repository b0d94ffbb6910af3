package txn

import (
	"fmt"
	"slices"
	"strings"
)

// A demand is an ordering constraint: one version of a key, or each of several versions, must precede another.
type demand struct {
	first, then int32 // writes of one key; then may be initial, which no version precedes
	reader      int32 // the transaction that saw then, although it depends on first
	via, by     int32 // the intermediate transactions of that dependency, in order; -1 if there are fewer

	row       *row // if not nil, first stands for each of its writes in [low, high)
	low, high int32
}

// wants returns the constraint that the version in the first argument precedes the version in the second.
func wants(first, then, reader int32) demand {
	return demand{first: first, then: then, reader: reader, via: -1, by: -1}
}

// each splits d into constraints between two versions, and invokes the callback for each until the callback returns
// false.
func (d demand) each(do func(d demand) bool) bool {
	if d.row == nil {
		return do(d)
	}
	for i := d.low; i < d.high; i++ {
		if !do(d.one(i)) {
			return false
		}
	}
	return true
}

// one returns the part of the constraint d that concerns only write i of d's [row].
func (d demand) one(i int32) demand {
	if d.row == nil {
		return d
	}
	d.first = d.row.writes[i]
	if d.row.via != nil {
		d.via = d.row.via[i]
	}
	d.row = nil
	return d
}

// A row lists versions of one key in the order in which one session wrote or observed them. Demands on a range of the row use
// a binary tree over it, so that their cost is bounded by the tree's depth.
type row struct {
	writes []int32
	at     []int32         // for each write, the session index of the transaction that wrote or observed it
	via    []int32         // the observing transaction of each write; nil if the session wrote them all
	of     map[int32]int32 // by transaction: the index of its write in this row

	top  []int32 // a tree of the indices of the highest-ranked writes; nil until it is needed
	peak []int32 // by write: the highest rank up to it; filled on demand
}

// upTo returns how many of the row's writes the session has made or observed, up to and including its n-th transaction.
func (r *row) upTo(n int32) int32 {
	end, _ := slices.BinarySearch(r.at, n+1)
	return int32(end)
}

// demands collects the ordering constraints of a consistency model. If the version order is known, each constraint is
// only compared with that order, and only the first violated constraint is kept.
type demands struct {
	*facts
	kept []demand
}

// settled reports whether further demands cannot change the result.
func (ds *demands) settled() bool { return ds.rank != nil && len(ds.kept) > 0 }

// add adds a constraint that one version precedes another.
func (ds *demands) add(d demand) {
	if ds.rank == nil || !ds.settled() && ds.contradicts(d) {
		ds.kept = append(ds.kept, d)
	}
}

// addAll adds the constraint d for each write of r at an index in [0, end). It skips the writes of the transactions
// listed in the last argument.
func (ds *demands) addAll(r *row, end int32, d demand, but ...int32) {
	if ds.settled() || ds.rank != nil && !ds.late(r, end, d.then) {
		return
	}
	var cuts []int32
	for _, t := range but {
		if i, ok := r.of[t]; ok && i < end {
			cuts = append(cuts, i)
		}
	}
	slices.Sort(cuts)
	d.row, d.low = r, 0
	for _, i := range append(slices.Compact(cuts), end) {
		if d.high = i; d.low < d.high {
			switch {
			case ds.rank == nil:
				ds.add(d)
			case d.then < 0:
				ds.add(d.one(d.low))
			default:
				ds.add(d.one(r.latest(ds.rank, d.low, d.high)))
			}
		}
		d.low = i + 1
	}
}

// contradicts reports whether a single demand contradicts the known version order.
func (x *facts) contradicts(d demand) bool {
	return d.then < 0 || x.rank != nil && x.rank(d.then) >= 0 && x.rank(d.then) < x.rank(d.first)
}

// late reports whether some write of r at an index in [0, end) follows the given version in the known version order.
func (x *facts) late(r *row, end, version int32) bool {
	if end <= 0 {
		return false
	}
	if version < 0 {
		return true
	}
	at := x.rank(version)
	if at < 0 {
		return false
	}
	for i := len(r.peak); i < int(end); i++ {
		peak := x.rank(r.writes[i])
		if i > 0 {
			peak = max(peak, r.peak[i-1])
		}
		r.peak = append(r.peak, peak)
	}
	return r.peak[end-1] > at
}

// latest returns the index of a write with the highest rank in [low, high).
func (r *row) latest(rank func(w int32) int32, low, high int32) int32 {
	n := int32(len(r.writes))
	later := func(i, j int32) int32 {
		if i < 0 || j >= 0 && rank(r.writes[j]) > rank(r.writes[i]) {
			return j
		}
		return i
	}
	if r.top == nil {
		r.top = make([]int32, 2*n)
		for i := range n {
			r.top[n+i] = i
		}
		for i := n - 1; i > 0; i-- {
			r.top[i] = later(r.top[2*i], r.top[2*i+1])
		}
	}
	best := int32(-1)
	r.cover(low, high, func(node int32) { best = later(best, r.top[node]) })
	return best
}

// cover invokes the callback for the tree nodes that together cover the writes in [low, high). In a row of n writes,
// node n+i is write i. The parent of node i is i/2.
func (r *row) cover(low, high int32, do func(node int32)) {
	n := int32(len(r.writes))
	for low, high = low+n, high+n; low < high; low, high = low/2, high/2 {
		if low%2 == 1 {
			do(low)
			low++
		}
		if high%2 == 1 {
			high--
			do(high)
		}
	}
}

// A contradiction is a set of demands that cannot all be met. It is either a cycle of transactions whose ww hops are the
// demands, or a single demand that contradicts the known order.
type contradiction struct {
	core []demand
	hops []hop
}

// findContradiction decides a model whose ordering constraints are all known. It looks for an order of each key's
// versions that meets the constraints. If base is not nil, it looks for an order of transactions that also respects the
// edges in base. It returns a contradiction, or nil if there is such an order.
func (x *facts) findContradiction(demands []demand, base *edges) *contradiction {
	for _, d := range demands {
		if one := d.one(d.low); x.contradicts(one) {
			return &contradiction{core: []demand{one}}
		}
	}
	if x.rank != nil || len(demands) == 0 {
		return nil
	}
	node := func(w int32) int32 { return w }
	real := len(x.writer)
	var es edges
	if base != nil {
		node = func(w int32) int32 { return x.writer[w] }
		real = len(x.txns)
		es.from, es.arcs = slices.Clone(base.from), slices.Clone(base.arcs)
	}
	nodes := int32(real)
	trees := map[*row]int32{} // for each row, its first helper node minus 1
	for _, d := range demands {
		if d.high-d.low <= 2 {
			d.each(func(d demand) bool { es.add(node(d.first), node(d.then), ww); return true })
			continue
		}
		r, n := d.row, int32(len(d.row.writes))
		tree, made := trees[r]
		if !made {
			tree = nodes - 1
		}
		at := func(i int32) int32 {
			if i >= n {
				return node(r.writes[i-n])
			}
			return tree + i
		}
		if !made {
			trees[r] = tree
			nodes += n - 1
			for i := 2*n - 1; i > 1; i-- {
				es.add(at(i), at(i/2), into(i >= n))
			}
		}
		r.cover(d.low, d.high, func(i int32) { es.add(at(i), node(d.then), into(i >= n)) })
	}
	g := es.graph(int(nodes), real)
	if _, ok := g.sorted(anyEdge); ok {
		return nil
	}
	p := part{graph: g}
	l := level{p: &p, mask: maskOf(ww, wr, so, rt)}
	comps, of := l.components()
	steps := 1_000_000
	w := newWalker(&p, &steps)
	for _, comp := range comps {
		hops, _ := w.shortest(&l, ww, comp, of, true)
		if len(hops) == 0 {
			continue
		}
		c := &contradiction{}
		for i, h := range hops {
			if h.edge == ww {
				c.core = append(c.core, demandOfHop(demands, node, h))
			}
			if base == nil {
				hops[i].from, hops[i].to = x.writer[h.from], x.writer[h.to]
			}
		}
		c.hops = hops
		return c
	}
	return nil // a cycle within base, which the demands did not cause
}

// into returns the type of an edge, given whether its source is a write or a helper node that stands for many writes.
func into(write bool) edge {
	if write {
		return ww
	}
	return relay
}

// demandOfHop returns the first constraint between two versions that the cycle edge h stands for.
func demandOfHop(demands []demand, node func(w int32) int32, h hop) (found demand) {
	for _, d := range demands {
		if node(d.then) == h.to && !d.each(func(d demand) bool { found = d; return node(d.first) != h.from }) {
			return found
		}
	}
	panic("txn: an edge of a cycle matches no ordering constraint")
}

// demanding reports an anomaly if the ordering constraints cannot all be met. The function flow returns the graph of
// reads and sessions. That graph explains how demand.reader depends on demand.first if a constraint does not record the
// path itself.
func (f *findings) demanding(x *facts, name string, base *edges, demands []demand, flow func() graph) {
	c := x.findContradiction(demands, base)
	if c == nil {
		return
	}
	f.add(name, func() Anomaly {
		var txns []int32
		for _, d := range c.core {
			txns = append(txns, x.writer[d.first], d.reader)
			if d.then >= 0 {
				txns = append(txns, x.writer[d.then])
			}
			txns = append(txns, d.path()...)
		}
		a := x.anomaly("", txns...)
		a.Cycle = x.circle(c, flow)
		switch d := c.core[0]; {
		case len(c.hops) > 0:
			a.Reason = sayCycle(a.Cycle) + "; no order satisfies all of these"
		case d.then == initial:
			a.Reason = x.sayDemand(d)
		default:
			a.Reason = fmt.Sprintf("%s; but %s was written first", x.sayDemand(d), x.value(d.then))
		}
		return a
	})
}

// path returns the intermediate transactions through which the reader depends on the first version.
func (d demand) path() []int32 {
	var path []int32
	for _, t := range [...]int32{d.via, d.by} {
		if t >= 0 {
			path = append(path, t)
		}
	}
	return path
}

// sayDemand explains why version d.first must precede version d.then.
func (x *facts) sayDemand(d demand) string {
	key := x.keys.name[x.vs.key[d.first]]
	var way []string
	for _, t := range d.path() {
		way = append(way, x.name(t))
	}
	through := ""
	if len(way) > 0 {
		through = " (through " + strings.Join(way, ", ") + ")"
	}
	reader, first := x.name(d.reader), x.value(d.first)
	before := fmt.Sprintf("%s wrote %s to %s and comes before %s%s", x.name(x.writer[d.first]), first, key, reader, through)
	if d.then == initial {
		return fmt.Sprintf("%s, but %s read the initial state of %s", before, reader, key)
	}
	then := x.value(d.then)
	did := fmt.Sprintf("read %s's %s from %s", x.name(x.writer[d.then]), then, key)
	if x.writer[d.then] == d.reader {
		did = fmt.Sprintf("wrote %s to %s", then, key)
	}
	return fmt.Sprintf("%s, and %s %s, so %s must have been written before %s", before, reader, did, first, then)
}

// circle returns a contradiction as a cycle, or nil if it is not one.
func (x *facts) circle(c *contradiction, flow func() graph) []Step {
	var steps []Step
	step := func(u, v int32, e edge, key, why string) {
		steps = append(steps, Step{From: x.txns[u].Index, To: x.txns[v].Index, Edge: edgeNames[e], Key: key, Why: why})
	}
	dependency := func(u, v int32) {
		if k, w := x.readOf(u, v); w >= 0 {
			step(u, v, wr, x.keys.name[k], fmt.Sprintf("%s saw %s's %s in %s", x.name(v), x.name(u), x.value(w), x.keys.name[k]))
			return
		}
		step(u, v, so, "", x.timeWhy(u, v, so).why)
	}
	if len(c.hops) > 0 {
		core := c.core
		for _, h := range c.hops {
			if h.edge != ww {
				dependency(h.from, h.to)
				continue
			}
			step(h.from, h.to, ww, x.keys.name[x.vs.key[core[0].first]], x.sayDemand(core[0]))
			core = core[1:]
		}
		return steps
	}
	d := c.core[0]
	writer, key := x.writer[d.first], x.keys.name[x.vs.key[d.first]]
	way := slices.Compact(append(append([]int32{writer}, d.path()...), d.reader))
	if len(way) == 2 && x.run[writer] != x.run[d.reader] {
		if _, w := x.readOf(writer, d.reader); w < 0 {
			g := flow()
			way = x.way(&g, writer, d.reader)
		}
	}
	if len(way) < 2 {
		return nil
	}
	for i := 1; i < len(way); i++ {
		dependency(way[i-1], way[i])
	}
	switch {
	case d.then == initial:
		step(d.reader, writer, rw, key, fmt.Sprintf("%s saw %s in its initial state, without %s's %s", x.name(d.reader), key, x.name(writer), x.value(d.first)))
	case x.writer[d.then] == d.reader:
		step(d.reader, writer, ww, key, fmt.Sprintf("%s's %s came before %s's %s in the order of %s", x.name(d.reader), x.value(d.then), x.name(writer), x.value(d.first), key))
	default:
		step(d.reader, writer, rw, key, fmt.Sprintf("%s saw %s's %s in %s, which came before %s's %s", x.name(d.reader), x.name(x.writer[d.then]), x.value(d.then), key, x.name(writer), x.value(d.first)))
	}
	return steps
}

// readOf returns a key and a version of it that v read from u; -1 if there is none.
func (x *facts) readOf(u, v int32) (key, write int32) {
	for i := x.readFirst[v]; i < x.readFirst[v+1]; i++ {
		if w := x.readFrom[i]; w >= 0 && x.writer[w] == u {
			return x.readKey[i], w
		}
	}
	return -1, -1
}

// way returns a shortest path from one transaction to another. Consecutive session steps are merged into one.
func (x *facts) way(g *graph, from, to int32) []int32 {
	came := map[int32]int32{from: from}
	for queue := []int32{from}; len(queue) > 0; queue = queue[1:] {
		for _, a := range g.out(queue[0]) {
			if _, seen := came[a.node()]; !seen {
				came[a.node()] = queue[0]
				queue = append(queue, a.node())
			}
		}
	}
	if _, ok := came[to]; !ok {
		return nil
	}
	way := []int32{to}
	for t := to; t != from; {
		u := came[t]
		_, w := x.readOf(u, t)
		for w < 0 && u != from { // a session step: extend it as far back as possible
			if _, w := x.readOf(came[u], u); w >= 0 {
				break
			}
			u = came[u]
		}
		way = append(way, u)
		t = u
	}
	slices.Reverse(way)
	return way
}
