package txn

import (
	"maps"
	"slices"
	"strings"

	"faultlab/checker/txn/internal/polygraph"
)

// judge decides the consistency models that the known dependencies leave undecided, from the strongest to the weakest.
// It skips any model that is implied by a model that holds.
func (r *registers) judge(searches []*search) {
	f := r.found
	tl := r.timeline()
	if !f.opts.wants("prefix", "prefix-cerone", "update-atomic", "parallel-snapshot-isolation", "monotonic-view", "repeatable-read", "per-key-sequential") {
		weak := f.opts.wants("monotonic-atomic-view", "monotonic-reads", "monotonic-writes", "read-your-writes", "writes-follow-reads")
		if weak && !f.breaks("strict-serializable") && r.witness(&r.graph, maskOf(so, rt), tl, r.zones(tl)) {
			return // fast path: all models hold
		}
		// Models that were not requested stay undecided if they cost more to check than the requested models.
		f.open = append(f.open, "prefix", "parallel-snapshot-isolation", "consistent-view", "repeatable-read", "per-key-sequential")
		if weak {
			f.weak(r.facts)
		} else {
			f.open = append(f.open, "monotonic-atomic-view", "monotonic-reads", "monotonic-writes", "read-your-writes", "writes-follow-reads")
		}
		return
	}
	zones := r.zones(tl)
	s := &searcher{registers: r, tl: tl, answers: map[string]outcome{}, proven: map[string]bool{}}
	all, wanted := goals, f.opts.wanted()
	if f.inner {
		all = goals[:2] // the models that eachKey looks at
	}
	// Try to prove models first: once a model holds, the models that it implies need no check.
	for _, g := range all {
		if s.proven[g.model] || f.decided(g) {
			continue
		}
		switch {
		case g.shape == anyWalk && r.quickWitness(g, tl, zones), s.answer(g).Answer == polygraph.Possible:
			s.prove(g.model)
		case g.shape == anyWalk && g.base.has(so) && wanted[g.anomaly]:
			r.inferCycles(g, tl) // a cycle is a better example than a set of transactions
		}
	}
	if !s.proven["causal"] {
		f.weak(r.facts)
	}
	f.prefix(searches)
	for _, g := range all {
		if s.proven[g.model] || f.decided(g) && !f.also(g) {
			continue
		}
		if found := s.answer(g); found.Answer == polygraph.Possible {
			s.prove(g.model)
		} else {
			f.unproven(s.puzzle, g, found, tl.byCall)
		}
	}
	if !s.proven["update-atomic"] && !f.breaks("update-atomic") && !f.inner {
		f.leaveUnordered("update-atomic", "update-atomic-violation", "the reads do not show the order of some writes to a register")
	}
	if !s.proven["strict-serializable"] {
		f.eachKey(r.compiled, nil, func(txns []Txn, one *findings) {
			k := newRegisters(txns, one.opts)
			k.found = one
			k.find()
		})
	}
}

// A searcher searches a register history for an order that satisfies a consistency model (a [goal]). It solves each
// goal at most once.
type searcher struct {
	*registers
	tl      *timeline
	puzzle  *puzzle // made when first needed
	answers map[string]outcome
	proven  map[string]bool
	core    []int32 // the transactions that made the previous goal impossible
}

func (s *searcher) prove(model string) { maps.Copy(s.proven, below(model)) }

func (s *searcher) answer(g goal) outcome {
	found, known := s.answers[g.model]
	if known {
		return found
	}
	if s.puzzle == nil {
		s.puzzle = s.newPuzzle(s.tl)
	}
	steps := s.found.opts.Steps
	// Try the few transactions that violated an earlier model first, because they often violate this model too.
	if found = s.puzzle.solve(g, s.core, &steps); found.Answer != polygraph.Impossible {
		found = s.puzzle.solve(g, s.tl.byCall, &steps)
	}
	if found.Answer == polygraph.Impossible {
		s.core = found.core
	}
	s.found.spent += s.found.opts.Steps - steps
	s.answers[g.model] = found
	return found
}

// unproven records that no order of the given transactions satisfies g, or that the search for one exhausted its step
// budget.
func (f *findings) unproven(p *puzzle, g goal, found outcome, txns []int32) {
	if found.Answer == polygraph.Impossible {
		f.add(g.anomaly, func() Anomaly { return p.noOrder(g, p.shrink(g, found.core, txns)) })
		return
	}
	for _, m := range append([]string{g.model}, g.also...) {
		f.giveUp(m, g.anomaly, "for an order of the writes to each key")
	}
}

// decided reports whether g needs no search. That is so if g's consistency model is already violated, and g's anomaly
// was not requested, is already found, or is hidden by a cycle in the known order.
func (f *findings) decided(g goal) bool {
	return f.breaks(g.model) && (!f.sought(g.anomaly) ||
		slices.ContainsFunc(f.names(), func(name string) bool { return strings.HasPrefix(name, "G0") || strings.HasPrefix(name, "G1c") }))
}

// also reports whether some model that depends on the same search as g is not known to be violated. Such a model is weaker:
// it allows a transaction's reads to disagree with its own earlier reads and writes.
func (f *findings) also(g goal) bool {
	return slices.ContainsFunc(g.also, func(m string) bool { return !f.breaks(m) })
}

// known returns the dependencies that hold in every order of versions, with the sessions if the goal includes them.
func (r *registers) known(g goal) (es edges) {
	for n := range int32(r.graph.nodes()) {
		for _, a := range r.graph.out(n) {
			es.add(n, a.node(), a.edge())
		}
	}
	if g.base.has(so) {
		r.eachSession(func(u, v int32) { es.add(u, v, so) })
	}
	return es
}

// quickWitness reports whether a greedy search proves a serializability goal. It needs less memory than the solver.
func (r *registers) quickWitness(g goal, tl *timeline, zones *zones) bool {
	es := r.known(g)
	known := es.graph(r.graph.nodes(), r.graph.real)
	return r.witness(&known, g.base, tl, zones)
}

// rounds is the maximum number of inference rounds in inferCycles.
const rounds = 8

// inferCycles tries to show a violation of a serializability goal with sessions as a cycle. It extends the known dependencies
// by two rules. A write that precedes a reader (through dependencies and, depending on the goal, sessions and real time)
// precedes the version that the reader read. A write that follows that version follows the reader. A resulting cycle is
// reported.
func (r *registers) inferCycles(g goal, tl *timeline) {
	es := r.known(g)
	order := *tl
	if !g.base.has(rt) {
		order.byEnd = nil
	}
	type pair struct {
		a, b int32
		e    edge
	}
	how := map[pair]demand{}
	for round := range rounds {
		known := es.graph(r.graph.nodes(), r.graph.real)
		if left := core(&known, &order); len(left) > 0 {
			p := known.cut(left, tl, r.run)
			l := level{p: &p, mask: maskOf(ww, wr, rw) | g.base}
			comps, of := l.components()
			s := &search{f: r.found, c: r.compiled, walker: newWalker(&p, &r.found.steps), why: func(u, v int32, e edge) reason {
				if d, ok := how[pair{u, v, e}]; ok {
					return reason{r.keys.name[r.vs.key[d.first]], r.sayDemand(d), d.reader}
				}
				return r.why(u, v, e)
			}}
			for _, comp := range comps {
				for _, first := range []edge{ww, rw, wr} {
					if hops, _ := s.shortest(&l, first, comp, of, true); hops != nil {
						s.f.add(g.anomaly, func() Anomaly { return s.explain(hops) })
						break
					}
				}
			}
			return
		}
		demands, _ := r.led(&known, g.base.has(rt), round > 0)
		before := len(es.from)
		for _, d := range demands {
			p := pair{r.writer[d.first], d.reader, ww}
			switch {
			case d.then >= 0 && r.writer[d.then] != d.reader && r.readsFrom(d.reader, d.first):
				p = pair{d.reader, r.writer[d.then], rw}
			case d.then >= 0:
				p.b = r.writer[d.then]
			}
			if _, ok := how[p]; !ok && p.a != p.b {
				how[p] = d
				es.add(p.a, p.b, p.e)
			}
		}
		if len(es.from) == before && round > 0 {
			return
		}
	}
}

// newPuzzle returns the ordering problem for a register history, in which the order of each key's writes is unknown.
func (r *registers) newPuzzle(tl *timeline) *puzzle {
	p := &puzzle{compiled: r.compiled, graph: &r.graph, open: map[int32]bool{}, readers: map[int32][]int32{}, guess: r.guessTimes(tl)}
	for _, w := range r.writes {
		p.open[w] = true
	}
	r.eachRead(func(t, _, from int32) {
		if from >= 0 {
			p.readers[from] = append(p.readers[from], t)
		}
	})
	return p
}

// openLists decides the models that depend on the order of appends that no read observed. If the transactions are
// serializable, any order of those appends that agrees with the rest is valid. For weaker models the order can matter: under
// snapshot isolation, for example, two writers of one key are never concurrent.
func (f *findings) openLists(l *lists) {
	tl := l.timeline()
	p := &puzzle{compiled: l.compiled, graph: &l.graph, open: map[int32]bool{}, guess: tl}
	var es edges
	for n := range int32(l.graph.nodes()) {
		for _, a := range l.graph.out(n) {
			es.add(n, a.node(), a.edge())
		}
	}
	for k := range int32(len(l.keys.name)) {
		var ws []int32
		for _, w := range l.unreads[l.unread[k]:l.unread[k+1]] {
			if len(ws) == 0 || l.writer[ws[len(ws)-1]] != l.writer[w] {
				ws, p.open[w] = append(ws, w), true
			}
		}
		for i := 1; i < len(ws); i++ {
			es.add(l.writer[ws[i-1]], l.writer[ws[i]], ww)
			es.add(l.writer[ws[i]], l.writer[ws[i-1]], ww)
		}
	}
	wide := es.graph(l.graph.nodes(), l.graph.real)
	left := core(&wide, tl)
	whole := wide.cut(left, tl, l.run)
	stands := map[mask]bool{} // by base: whether transactions are serializable
	for _, g := range goals {
		if g.shape == anyWalk {
			stands[g.base] = !f.breaks(g.model)
		}
		if stands[g.base] || f.decided(g) && !f.also(g) {
			continue
		}
		within := level{p: &whole, mask: maskOf(ww, wr, rw) | g.base}
		comps, _ := within.components()
		for _, comp := range comps {
			var members []int32
			for _, n := range whole.members(comp) {
				if int(n) < l.graph.real {
					members = append(members, n)
				}
			}
			steps := f.opts.Steps
			if found := p.solve(g, members, &steps); found.Answer != polygraph.Possible {
				f.unproven(p, g, found, members)
			}
		}
	}
}
