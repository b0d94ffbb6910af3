// Package polygraph searches for a total order of events that contains some fixed edges and in which the spans of
// each key do not overlap. Serializability, snapshot isolation and prefix consistency of a history with unknown
// version orders all have this form (Papadimitriou, JACM 1979; Cerone and Gotsman, PODC 2016).
//
// The problem is NP-complete, and the number of pairs of spans is quadratic, so the search never lists the pairs. It
// starts from a guessed order and repairs it. For two neighboring spans that overlap, it decides which comes first,
// adds the edges of that decision, and moves the few events that the edges displace. If the edges close a cycle, it
// learns a clause and backjumps, as a SAT solver does. The search is complete, and its cost depends on how wrong the
// guess is. The guess never affects whether a result is correct.
package polygraph

import "slices"

// An Edge requires that event From comes before event To.
type Edge struct{ From, To int32 }

// A Span is the lifetime of one version of a key, or of several versions that are known to be consecutive.
// Span a precedes span b if a.Last comes before b.Begin and each of a.Readers comes before b.First.
// The fixed edges must lead from Begin to First and from First to Last, where those are different events.
type Span struct {
	Begin   int32   // the event from which the first writer excludes other writers
	First   int32   // the commit of the first version
	Last    int32   // the commit of the last version
	Readers []int32 // the events that read the last version

	// Earliest is a guess of the earliest time of First.
	Earliest int64
}

// A Problem is a set of events, numbered from 0, with constraints on their order.
type Problem struct {
	Due   []int64 // by event: a guess of its latest time
	Edges []Edge
	Keys  [][]Span

	// Causal weakens the rule for readers, as parallel snapshot isolation does. A reader may come after the next
	// span, as long as no path of edges and ordered spans leads from that span to the reader.
	Causal bool
	// Misses are pairs for which no such path may lead from To to From. They apply only with Causal.
	Misses []Edge
}

// An Answer is the result of a search.
type Answer int

const (
	Unsure     Answer = iota // the budget ran out
	Possible                 // an order exists
	Impossible               // no order exists
)

// solver holds the state of one search.
type solver struct {
	*order
	clauses
	spans
	causal *causal // nil unless Problem.Causal is set
}

// Solve searches for an order and subtracts its work from steps. Work that is linear in the size of p is free.
// With Possible it returns all events in a valid order. With Impossible it returns the events that the proof uses,
// sorted by number.
func Solve(p *Problem, steps *int) (Answer, []int32) {
	o, cycle := newOrder(p.Due, p.Edges, steps)
	if o == nil {
		return Impossible, slices.Sorted(slices.Values(cycle))
	}
	s := &solver{order: o, variables: map[[2]int32]int32{}}
	s.addSpans(p.Keys)
	if p.Causal {
		s.causal = s.newCausal(p.Misses)
	}
	for *steps > 0 {
		var conflict *clause
		if a, b, found := s.overlap(); found {
			conflict = s.decide(s.choose(a, b))
		} else if broken := s.missed(); broken != nil {
			conflict = s.enforce(broken)
		} else if *steps > 0 {
			return Possible, s.events()
		}
		if conflict = s.resolve(conflict); conflict != nil {
			return Impossible, s.core(conflict)
		}
	}
	return Unsure, nil
}
