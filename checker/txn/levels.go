package txn

import (
	"slices"
	"strings"

	"faultlab/checker/history"
)

// cycles finds and explains the cycles of a graph, from the worst class to the mildest, in each strongly connected component
// of all dependencies and real time. Whether a class occurs is decided exactly. Only the search for the shortest example
// stops when the steps are used up.
//
// A cycle is not reported if a cycle that implies it was found in the same component. Process and realtime forms are not
// reported unless they violate an additional model. cycles returns the searches, for use by prefix.
func (f *findings) cycles(c *compiled, g *graph, why func(u, v int32, e edge) reason) []*search {
	tl := c.timeline()
	left := core(g, tl)
	if len(left) == 0 {
		return nil
	}
	whole := g.cut(left, tl, c.run)
	all := level{p: &whole, mask: maskOf(ww, wr, rw, so, rt)}
	comps, _ := all.components()
	var searches []*search
	for _, comp := range comps {
		part := whole
		if members := whole.members(comp); len(members) < len(left) {
			part = g.cut(members, tl, c.run)
		}
		searches = append(searches, &search{f: f, c: c, why: why, walker: newWalker(&part, &f.steps)})
	}
	for _, form := range forms {
		allowed := f.useful(form.suffix)
		for _, s := range searches {
			s.run(form, allowed)
		}
	}
	for _, s := range searches {
		if f.sought(longFork) {
			s.fork()
		}
	}
	return searches
}

// prefix checks prefix consistency. It skips the check if a stronger model holds, or if prefix consistency is already
// violated and its anomaly was not requested.
func (f *findings) prefix(searches []*search) {
	if f.breaks("strong-session-snapshot-isolation") && (!f.breaks("prefix") || f.sought("prefix-violation")) {
		for _, s := range searches {
			s.prefix()
		}
	}
}

// prefix looks for cycles in which each anti-dependency directly follows a wr or session edge. In such a cycle, a transaction
// saw a write but missed an earlier one (Cerone, Bernardi and Gotsman 2015; with sessions).
func (s *search) prefix() {
	l := &level{p: s.p, mask: maskOf(ww, wr, rw, so), behind: true}
	comps, of := l.components()
	for _, comp := range comps {
		for _, first := range []edge{wr, so} {
			var sources []int32
			for _, state := range comp {
				if of[state&^1] == of[comp[0]] || state&1 == 1 {
					sources = append(sources, state&^1)
				}
			}
			if c, _ := s.shortest(l, first, sources, nil, true); c != nil {
				s.f.add("prefix-violation", func() Anomaly { return s.explain(c) })
				break
			}
		}
	}
}

// A form is an additional order, such as process order or real time, that cycles may use besides data dependencies.
type form struct {
	suffix string
	mask   mask
}

var forms = [...]form{{"", 0}, {"-process", maskOf(so)}, {"-realtime", maskOf(so, rt)}}

// The classes of cycles by their edge types, the worst first.
const (
	g0           = "G0"                 // ww
	g1c          = "G1c"                // ww and wr
	gSingle      = "G-single-item"      // and just one rw
	gNonadjacent = "G-nonadjacent-item" // or more, but never two in a row
	g2           = "G2-item"            // or however many
	longFork     = "long-fork"
	lostUpdate   = "lost-update"
)

// useful returns the cycle anomalies with the given name suffix (see [form]) that are worth a search. Without a suffix,
// all are. With a suffix, an anomaly must be requested by name, or violate a model that no cycle has violated yet.
func (f *findings) useful(suffix string) map[string]bool {
	broken := map[string]bool{}
	cycles := slices.DeleteFunc(f.names(), func(name string) bool {
		return name != lostUpdate && !strings.HasPrefix(name, "G0") && !strings.HasPrefix(name, "G1c") && !strings.HasPrefix(name, "G2") && !strings.HasPrefix(name, "G-")
	})
	for _, m := range brokenBy(cycles) {
		broken[m] = true
	}
	asked := f.opts.explicit()
	useful := map[string]bool{}
	for _, class := range []string{g0, g1c, gSingle, gNonadjacent, g2} {
		name := class + suffix
		useful[name] = suffix == "" || asked[name]
		for _, m := range brokenBy([]string{name}) {
			useful[name] = useful[name] || !broken[m]
		}
	}
	return useful
}

// A search looks for each class of cycle within one component.
type search struct {
	*walker
	f     *findings
	c     *compiled
	why   func(u, v int32, e edge) reason
	found []sighting
}

// A sighting is a cycle that was found: its name and one of its nodes.
type sighting struct {
	name string
	node int32
}

// covered reports whether a cycle that implies this anomaly was found in component comp.
func (s *search) covered(name string, of []int32, comp int32) bool {
	for _, x := range s.found {
		if of[2*x.node] == comp && implies(x.name, name) {
			return true
		}
	}
	return false
}

func (s *search) run(form form, allowed map[string]bool) {
	order := maskOf(ww, wr) | form.mask
	s.plain(g0+form.suffix, allowed, &level{p: s.p, mask: maskOf(ww) | form.mask, only: s.sure()}, ww)
	s.plain(g1c+form.suffix, allowed, &level{p: s.p, mask: order}, wr, ww)
	single, apart, any := gSingle+form.suffix, gNonadjacent+form.suffix, g2+form.suffix
	if !allowed[single] && !allowed[apart] && !allowed[any] {
		return
	}
	full := &level{p: s.p, mask: order | maskOf(rw)}
	comps, of := full.components()
	if len(comps) == 0 {
		return
	}
	if allowed[single] || allowed[apart] {
		s.singles(single, apart, &level{p: s.p, mask: order}, of)
	}
	if allowed[any] {
		for i, comp := range comps {
			if !s.covered(any, of, int32(i)) {
				s.take(any, full, rw, comp, of)
			}
		}
	}
}

// sure marks all nodes except transactions with an unknown outcome. It returns nil if there are no such transactions.
// An unknown transaction is in the graph because it was read from, so either it committed or the read saw an aborted
// write. A write cycle through that transaction is G1 in both cases, but is not G0 for a model that allows aborted
// reads.
func (s *search) sure() []bool {
	var sure []bool
	for i, n := range s.p.node {
		if int(n) >= len(s.c.txns) || s.c.txns[n].Outcome != history.Unknown {
			continue
		}
		if sure == nil {
			sure = slices.Repeat([]bool{true}, s.p.nodes())
		}
		sure[i] = false
	}
	return sure
}

// plain reports one cycle for each strongly connected component of l. It tries the given edge types in order for the
// cycle's first edge.
func (s *search) plain(name string, allowed map[string]bool, l *level, types ...edge) {
	if !allowed[name] {
		return
	}
	comps, of := l.components()
	for i, comp := range comps {
		if s.covered(name, of, int32(i)) {
			continue
		}
		for _, first := range types {
			if s.take(name, l, first, comp, of) {
				break
			}
		}
	}
}

// take records a shortest cycle of a component through an edge of the given type, and reports whether there is such a
// cycle.
func (s *search) take(name string, l *level, first edge, comp, of []int32) bool {
	c, _ := s.shortest(l, first, comp, of, true)
	if c != nil {
		s.add(name, c)
	}
	return c != nil
}

// singles reports cycles without adjacent rw edges, one for each component that such walks form. It prefers a cycle
// with a single rw edge. The parameter within maps each state of a walk to its component when walks are unrestricted.
func (s *search) singles(single, apart string, order *level, within []int32) {
	l := &level{p: s.p, mask: order.mask | maskOf(rw), apart: true}
	comps, of := l.components()
	unsure := false
	for i, comp := range comps {
		if s.covered(single, of, int32(i)) {
			continue
		}
		var sources []int32
		for _, state := range comp {
			if state&1 == 1 {
				continue
			}
			for _, a := range s.p.out(state / 2) {
				if a.edge() == rw && of[2*a.node()+1] == int32(i) {
					sources = append(sources, state)
					break
				}
			}
		}
		if len(sources) == 0 {
			continue
		}
		c, complete := s.shortest(order, rw, sources, within, false)
		if c == nil && !complete && !unsure {
			unsure = true
			if u := lone(order, s.steps); u >= 0 {
				c = s.cycle(order, u, rw, 0, nil, 0)
			}
		}
		switch {
		case c != nil:
			s.add(single, c)
		case !s.covered(apart, of, int32(i)):
			s.take(apart, l, rw, sources, of)
		}
	}
}

// add reports a cycle.
func (s *search) add(name string, hops []hop) {
	s.found = append(s.found, sighting{name, hops[0].from})
	s.f.add(name, func() Anomaly { return s.explain(hops) })
	if isLongFork(hops) {
		s.f.add(longFork, func() Anomaly { return s.explain(hops) })
	}
}

// isLongFork reports whether two readers disagree on the order of two writes: each saw one write and missed the other.
func isLongFork(hops []hop) bool {
	if len(hops) != 4 || hops[0].edge != hops[2].edge || hops[1].edge != hops[3].edge {
		return false // snapshot isolation allows two rw edges in a row
	}
	return maskOf(hops[0].edge, hops[1].edge) == maskOf(rw, wr)
}

// fork looks for a long fork among all cycles, because the cycles reported so far are only the shortest or the worst.
func (s *search) fork() {
	p := s.p
	each := func(n int32, e edge, do func(to int32) bool) bool {
		var follow func(arcs []arc) bool
		follow = func(arcs []arc) bool {
			for _, a := range arcs {
				*s.steps--
				switch to := a.node(); {
				case a.edge() != e && a.edge() != relay:
				case int(to) < p.real:
					if !do(to) {
						return false
					}
				case !follow(p.out(to)):
					return false
				}
			}
			return true
		}
		for i, a := range p.out(n) {
			if a.edge() == e && !follow(p.out(n)[i:i+1]) {
				return false
			}
		}
		return true
	}
	var sources edges // the writers that each transaction read from
	for n := range int32(p.real) {
		each(n, wr, func(to int32) bool { sources.add(to, n, wr); return true })
	}
	from := sources.graph(p.nodes(), p.real)
	for a := range int32(p.real) { // a missed w, which b saw; b missed v, which a saw
		if *s.steps < 0 {
			s.f.giveUp("", longFork, "for a cycle")
			return
		}
		if len(from.out(a)) == 0 {
			continue
		}
		more := each(a, rw, func(w int32) bool {
			return each(w, wr, func(b int32) bool {
				return b == a || each(b, rw, func(v int32) bool {
					if v == w || !slices.Contains(from.out(a), to(v, wr)) {
						return true
					}
					s.f.add(longFork, func() Anomaly {
						return s.explain([]hop{{a, w, rw}, {w, b, wr}, {b, v, rw}, {v, a, wr}})
					})
					return false
				})
			})
		})
		if !more {
			return
		}
	}
}

// explain turns a cycle into an example that starts at its earliest transaction.
func (s *search) explain(hops []hop) Anomaly {
	least := 0
	for i := range hops {
		if s.p.node[hops[i].from] < s.p.node[hops[least].from] {
			least = i
		}
	}
	hops = append(slices.Clone(hops[least:]), hops[:least]...)
	var a Anomaly
	var txns []int32
	for _, h := range hops {
		u, v := s.p.node[h.from], s.p.node[h.to]
		r := s.why(u, v, h.edge)
		a.Cycle = append(a.Cycle, Step{From: s.c.txns[u].Index, To: s.c.txns[v].Index, Edge: edgeNames[h.edge], Key: r.key, Why: r.why})
		txns = append(txns, u)
		if r.witness >= 0 {
			txns = append(txns, r.witness)
		}
	}
	a.Reason = sayCycle(a.Cycle)
	a.Ops = s.c.indices(txns)
	return a
}
