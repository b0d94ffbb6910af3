package polygraph

import (
	"math/rand/v2"
	"slices"
	"testing"

	"faultlab/internal/rotation"
)

// random returns a small problem whose guesses are useless. Each event is in at most one span of a key.
func random(r *rand.Rand) *Problem {
	n := int32(8 + r.IntN(8))
	p := &Problem{Causal: r.IntN(3) == 0}
	for range n {
		p.Due = append(p.Due, r.Int64N(10))
	}
	pair := func() Edge {
		from := r.Int32N(n - 1)
		return Edge{from, from + 1 + r.Int32N(n-1-from)}
	}
	for range r.IntN(4) {
		p.Edges = append(p.Edges, pair())
		if p.Causal {
			p.Misses = append(p.Misses, Edge{r.Int32N(n), r.Int32N(n)})
		}
	}
	for range 3 {
		var spans []Span
		for _, e := range r.Perm(int(n))[:3+r.IntN(2)] {
			e := int32(e)
			s := Span{Begin: e, First: e, Last: e, Earliest: r.Int64N(10)}
			for range r.IntN(3) {
				if reader := r.Int32N(n); reader > e {
					s.Readers, p.Edges = append(s.Readers, reader), append(p.Edges, Edge{e, reader})
				}
			}
			spans = append(spans, s)
		}
		p.Keys = append(p.Keys, spans)
	}
	return p
}

// closure holds, for each event, the set of the events that it leads to.
type closure [16]uint16

func (c *closure) leads(from, to int32) bool { return c[from]>>to&1 == 1 }

func (c *closure) add(from, to int32) {
	for e := range int32(len(c)) {
		if e == from || c.leads(e, from) {
			c[e] |= c[to] | 1<<to
		}
	}
}

// exists tries both orders of every pair of spans. allowed restricts the orders that it tries.
func exists(p *Problem, fixed []Edge, allowed func(a, b Span) bool) bool {
	var pairs [][2]Span
	for _, spans := range p.Keys {
		for i := range spans {
			for j := range i {
				pairs = append(pairs, [2]Span{spans[i], spans[j]})
			}
		}
	}
	var try func(c closure, misses []Edge, pairs [][2]Span) bool
	try = func(c closure, misses []Edge, pairs [][2]Span) bool {
		for e := range int32(len(c)) {
			if c.leads(e, e) || slices.ContainsFunc(misses, func(m Edge) bool { return m.From == e && c.leads(m.To, e) }) {
				return false
			}
		}
		if len(pairs) == 0 {
			return true
		}
		for i := range 2 {
			a, b, next, more := pairs[0][i], pairs[0][1-i], c, slices.Clip(misses)
			next.add(a.Last, b.Begin)
			for _, reader := range a.Readers {
				if p.Causal {
					more = append(more, Edge{reader, b.First})
				} else if reader != b.First {
					next.add(reader, b.First)
				}
			}
			if allowed(a, b) && try(next, more, pairs[1:]) {
				return true
			}
		}
		return false
	}
	var c closure
	for _, e := range fixed {
		c.add(e.From, e.To)
	}
	return try(c, p.Misses, pairs)
}

func TestSolverAgreesWithBruteForce(t *testing.T) {
	answers := map[Answer]int{}
	for seed := range uint64(3000) {
		seed += rotation.FirstSeed(3000) - 1
		p, steps := random(rand.New(rand.NewPCG(seed, 1))), 1_000_000
		answer, events := Solve(p, &steps)
		answers[answer]++
		if want := exists(p, p.Edges, func(a, b Span) bool { return true }); answer == Unsure || (answer == Possible) != want {
			t.Fatalf("seed %d: answer %d, but an order exists: %v", seed, answer, want)
		}
		if answer != Possible {
			continue
		}
		edges := slices.Clone(p.Edges)
		for i := 1; i < len(events) && !p.Causal; i++ {
			edges = append(edges, Edge{events[i-1], events[i]})
		}
		if !exists(p, edges, func(a, b Span) bool { return slices.Index(events, a.First) < slices.Index(events, b.First) }) {
			t.Fatalf("seed %d: the order %v is invalid", seed, events)
		}
	}
	if rotation.Full() && (answers[Possible] < 100 || answers[Impossible] < 100) {
		t.Errorf("answers: %v", answers)
	}
}

func TestLabelsStayInOrderWhenEventsCrowdIntoOneGap(t *testing.T) {
	const n = 2000
	due, steps := make([]int64, n), 0
	for e := range due {
		due[e] = int64(e)
	}
	o, _ := newOrder(due, nil, &steps)
	for e := int32(2); e < n; e++ {
		o.add(Edge{e, 1}, 0)
	}
	events := o.events()
	if len(events) != n || events[n-1] != 1 {
		t.Fatalf("%d events, of which %d is the last", len(events), events[len(events)-1])
	}
	for i := 1; i < n; i++ {
		if !o.before(events[i-1], events[i]) {
			t.Fatalf("the labels of events %d and %d do not increase", events[i-1], events[i])
		}
	}
}
