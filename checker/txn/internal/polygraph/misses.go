package polygraph

import (
	"cmp"
	"slices"
)

// causal is the state of the check for Problem.Causal. The check visits the misses and the spans in a cycle, and ends
// after one whole round without a violation.
type causal struct {
	misses []Edge
	at     int     // the next item to check: a miss, or a span after the misses
	from   []int32 // by event: the span through which a search reached it, or none
}

func (s *solver) newCausal(misses []Edge) *causal {
	return &causal{misses: misses, from: make([]int32, len(s.due))}
}

// missed returns a clause that the current order violates because a reader misses a version that leads to it.
// It returns nil if there is no such reader, or if the budget runs out.
func (s *solver) missed() *clause {
	c := s.causal
	if c == nil {
		return nil
	}
	items := len(c.misses) + len(s.span)
	for range items {
		if *s.steps--; *s.steps <= 0 {
			return nil
		}
		if c.at < len(c.misses) {
			if path := s.leads(c.misses[c.at].To, c.misses[c.at].From); path != nil {
				return forbid(fixed, path)
			}
		} else if a := int32(c.at - len(c.misses)); s.later[a] != none {
			for _, reader := range s.span[a].Readers {
				if path := s.leads(s.span[s.later[a]].First, reader); path != nil {
					return forbid(s.precedes(a, s.later[a]), path)
				}
			}
		}
		c.at = (c.at + 1) % items
	}
	return nil
}

// leads returns a path of fixed edges and ordered spans from one event to another, or nil if there is none.
func (s *solver) leads(from, to int32) []arc {
	if !s.before(from, to) {
		return nil
	}
	s.stamp += 2
	queue := append(s.moved[:0], to)
	reach := func(event, next, span int32) {
		if *s.steps--; s.seen[event] != s.stamp && !s.before(event, from) {
			s.seen[event], s.via[event].event, s.causal.from[event] = s.stamp, next, span
			queue = append(queue, event)
		}
	}
	for i := 0; i < len(queue) && s.seen[from] != s.stamp; i++ {
		event := queue[i]
		for _, a := range s.arcs[backward][event] {
			if a.why == fixed {
				reach(a.event, event, none)
			}
		}
		for _, b := range s.users[event] {
			if a := s.earlier[b]; a != none && s.span[b].Begin == event {
				reach(s.span[a].Last, event, a)
			}
		}
	}
	if s.moved = queue; s.seen[from] != s.stamp {
		return nil
	}
	path := []arc{{to, fixed}}
	for event := from; event != to; event = s.via[event].event {
		step := arc{event, fixed}
		if a := s.causal.from[event]; a != none {
			// Consecutive spans of one key need only the literal of the first and the last.
			for s.via[event].event != to && s.causal.from[s.via[event].event] == s.later[s.causal.from[event]] {
				event = s.via[event].event
			}
			step.why = s.precedes(a, s.later[s.causal.from[event]])
		}
		path = append(path, step)
	}
	return path
}

// enforce makes progress on a clause that the current order violates. It assumes the current order of one pair after
// another, the most certain first, so that the conflict reverses the least certain pair. It returns a false clause,
// or nil if an assumption has already satisfied c.
func (s *solver) enforce(c *clause) *clause {
	gap := func(l literal) int64 {
		pair := s.of(l).spans
		return s.span[pair[l&1]].Earliest - s.due[s.span[pair[1-l&1]].First]
	}
	slices.SortStableFunc(c.literals, func(a, b literal) int { return cmp.Compare(gap(b), gap(a)) })
	for _, l := range c.literals {
		if s.holds(l) {
			return nil
		}
		if !s.holds(l.not()) {
			if conflict := s.decide(l.not()); conflict != nil {
				return conflict
			}
		}
	}
	return c
}
