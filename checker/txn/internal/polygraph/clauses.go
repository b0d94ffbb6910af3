package polygraph

import "slices"

// A literal states that one span precedes another span of the same key. Literals 2v and 2v+1 are the two orders of
// the pair that variable v stands for.
type literal int32

// fixed marks an edge that depends on no literal.
const fixed literal = -1

func (l literal) not() literal    { return l ^ 1 }
func (l literal) variable() int32 { return int32(l >> 1) }

// A clause is a set of literals of which at least one is true in every valid order.
type clause struct {
	literals []literal // the first two are watched
	events   []int32   // the cycle that proves the clause, if it was not derived
	parents  []*clause // the clauses from which it was derived
}

// A variable is a pair of spans, and its state in the search.
type variable struct {
	spans  [2]int32
	value  literal // the literal that is true; fixed while the variable is unassigned
	level  int32
	reason *clause // nil for a decision
	marked bool
}

// A level records the state of the search before a decision, so that the decision can be undone.
type level struct{ trail, edges int }

// clauses is the state of conflict-driven clause learning.
type clauses struct {
	variables map[[2]int32]int32
	vars      []variable
	watches   [][]*clause // by literal
	trail     []literal   // the true literals, oldest first
	applied   int         // how many literals of the trail have been propagated
	levels    []level
}

// precedes returns the literal that states that span a precedes span b.
func (c *clauses) precedes(a, b int32) literal {
	if a > b {
		return c.precedes(b, a).not()
	}
	v, known := c.variables[[2]int32{a, b}]
	if !known {
		v = int32(len(c.vars))
		c.variables[[2]int32{a, b}] = v
		c.vars = append(c.vars, variable{spans: [2]int32{a, b}, value: fixed})
		c.watches = append(c.watches, nil, nil)
	}
	return literal(2 * v)
}

func (c *clauses) of(l literal) *variable { return &c.vars[l.variable()] }
func (c *clauses) holds(l literal) bool   { return c.of(l).value == l }

func (c *clauses) assign(l literal, reason *clause) {
	v := c.of(l)
	v.value, v.level, v.reason = l, int32(len(c.levels)), reason
	c.trail = append(c.trail, l)
}

// decide assumes an unassigned literal. It returns a clause whose literals are all false, or nil.
func (s *solver) decide(l literal) *clause {
	s.levels = append(s.levels, level{len(s.trail), len(s.added)})
	s.assign(l, nil)
	return s.propagate()
}

// propagate adds the edges of new literals, and assigns the literals that clauses then imply. It returns a clause
// whose literals are all false, or nil.
func (s *solver) propagate() *clause {
	for ; s.applied < len(s.trail); s.applied++ {
		l := s.trail[s.applied]
		if conflict := s.visit(l.not()); conflict != nil {
			return conflict
		}
		if conflict := s.apply(l); conflict != nil {
			return conflict
		}
	}
	return nil
}

// visit updates the clauses that watch a literal that has become false. It returns a false clause, or nil.
func (s *solver) visit(l literal) (conflict *clause) {
	s.watches[l] = slices.DeleteFunc(s.watches[l], func(c *clause) bool {
		*s.steps--
		ls := c.literals
		if ls[0] == l {
			ls[0], ls[1] = ls[1], ls[0]
		}
		if conflict != nil || s.holds(ls[0]) {
			return false
		}
		for i := 2; i < len(ls); i++ {
			if *s.steps--; !s.holds(ls[i].not()) {
				ls[1], ls[i] = ls[i], ls[1]
				s.watches[ls[1]] = append(s.watches[ls[1]], c)
				return true
			}
		}
		if s.holds(ls[0].not()) {
			conflict = c
		} else {
			s.assign(ls[0], c)
		}
		return false
	})
	return conflict
}

// resolve learns from conflicts until none is left. It returns a conflict that depends on no decision, or nil.
func (s *solver) resolve(conflict *clause) *clause {
	for conflict != nil {
		top := int32(0)
		for _, l := range conflict.literals {
			top = max(top, s.of(l).level)
		}
		if top == 0 {
			return conflict
		}
		s.backjump(top)
		learned, back := s.analyze(conflict)
		s.backjump(back)
		if ls := learned.literals; len(ls) > 1 {
			s.watches[ls[0]] = append(s.watches[ls[0]], learned)
			s.watches[ls[1]] = append(s.watches[ls[1]], learned)
		}
		s.assign(learned.literals[0], learned)
		conflict = s.propagate()
	}
	return nil
}

// analyze derives the clause of the first unique implication point. Its first literal is the only one of the current
// level. Its second literal has the next highest level, which analyze also returns.
func (s *solver) analyze(conflict *clause) (learned *clause, back int32) {
	learned = &clause{literals: []literal{fixed}}
	open, at := 0, len(s.trail)
	for c, pivot := conflict, fixed; ; c = s.of(pivot).reason {
		learned.parents = append(learned.parents, c)
		*s.steps -= len(c.literals)
		for _, l := range c.literals {
			v := s.of(l)
			if l == pivot || v.marked || v.level == 0 {
				continue
			}
			if v.marked = true; int(v.level) == len(s.levels) {
				open++
			} else {
				learned.literals = append(learned.literals, l)
			}
		}
		for at--; !s.of(s.trail[at]).marked; {
			at--
		}
		pivot = s.trail[at]
		s.of(pivot).marked = false
		if open--; open == 0 {
			learned.literals[0] = pivot.not()
			break
		}
	}
	ls := learned.literals
	for i := 1; i < len(ls); i++ {
		v := s.of(ls[i])
		if v.marked = false; v.level > back {
			back, ls[1], ls[i] = v.level, ls[i], ls[1]
		}
	}
	return learned, back
}

// backjump undoes all decisions after the first n. The events stay where those decisions moved them, so a decision
// is made again only if its spans overlap again.
func (s *solver) backjump(n int32) {
	if int(n) == len(s.levels) {
		return
	}
	to := s.levels[n]
	for _, l := range s.trail[to.trail:] {
		s.of(l).value = fixed
	}
	s.truncate(to.edges)
	s.trail, s.applied, s.levels = s.trail[:to.trail], to.trail, s.levels[:n]
}

// core returns the events in the proof of a conflict that depends on no decision.
func (s *solver) core(conflict *clause) []int32 {
	var events []int32
	seen := map[*clause]bool{}
	for todo := []*clause{conflict}; len(todo) > 0; {
		c := todo[len(todo)-1]
		if todo = todo[:len(todo)-1]; seen[c] {
			continue
		}
		seen[c] = true
		events, todo = append(events, c.events...), append(todo, c.parents...)
		for _, l := range c.literals {
			v := s.of(l)
			for _, span := range v.spans {
				events = append(events, s.span[span].First, s.span[span].Last)
			}
			if s.holds(l.not()) && v.level == 0 {
				todo = append(todo, v.reason)
			}
		}
	}
	slices.Sort(events)
	return slices.Compact(events)
}
