package polygraph

import (
	"cmp"
	"slices"
)

// none marks a missing span or event.
const none int32 = -1

// spans keeps a list of the spans of each key. If every span precedes the next one in its list, the order is valid.
type spans struct {
	span           []Span
	earlier, later []int32   // by span: its neighbors in the list
	users          [][]int32 // by event: the spans that contain it
	pending        heap      // the spans that may not precede their next one, earliest first
	queued         []bool
}

func (s *solver) addSpans(keys [][]Span) {
	s.users = make([][]int32, len(s.due))
	for _, key := range keys {
		first := len(s.span)
		s.span = append(s.span, key...)
		slices.SortFunc(s.span[first:], func(a, b Span) int { return cmp.Compare(s.label[a.First], s.label[b.First]) })
		for i := first; i < len(s.span); i++ {
			s.earlier, s.later = append(s.earlier, int32(i-1)), append(s.later, int32(i+1))
		}
		if len(key) > 0 {
			s.earlier[first], s.later[len(s.span)-1] = none, none
		}
	}
	s.queued = make([]bool, len(s.span))
	for i, span := range s.span {
		for _, e := range slices.Compact(append([]int32{span.Begin, span.First, span.Last}, span.Readers...)) {
			s.users[e] = append(s.users[e], int32(i))
		}
	}
	for i := range int32(len(s.span)) {
		if s.later[i] != none && !s.ordered(i, s.later[i]) {
			s.recheck(i)
		}
	}
}

// recheck queues a comparison of span a with the next span in its key's list.
func (s *solver) recheck(a int32) {
	if a != none && !s.queued[a] && s.later[a] != none {
		s.queued[a] = true
		s.pending.push(s.due[s.span[s.later[a]].First], a)
	}
}

// edges yields the edges that make span a precede span b.
func (s *solver) edges(a, b int32) func(yield func(Edge) bool) {
	return func(yield func(Edge) bool) {
		if !yield(Edge{s.span[a].Last, s.span[b].Begin}) || s.causal != nil {
			return
		}
		for _, reader := range s.span[a].Readers {
			if reader != s.span[b].First && !yield(Edge{reader, s.span[b].First}) {
				return
			}
		}
	}
}

// ordered reports whether span a precedes span b in the current order.
func (s *solver) ordered(a, b int32) bool {
	for e := range s.edges(a, b) {
		if !s.before(e.From, e.To) {
			return false
		}
	}
	return true
}

// overlap returns two spans of which neither precedes the other. Span a is the one that commits first. overlap sorts
// each key's list of spans while it searches.
func (s *solver) overlap() (a, b int32, found bool) {
	for len(s.pending) > 0 {
		a = s.pending.pop()
		s.queued[a] = false
		*s.steps -= 1 + len(s.span[a].Readers)
		switch b = s.later[a]; {
		case b == none:
		case s.before(s.span[b].First, s.span[a].First):
			s.swap(a, b)
		case !s.ordered(a, b):
			s.recheck(a)
			return a, b, true
		}
	}
	return none, none, false
}

// swap exchanges span a with span b, which directly follows it in their key's list.
func (s *solver) swap(a, b int32) {
	left, right := s.earlier[a], s.later[b]
	s.earlier[b], s.later[b], s.earlier[a], s.later[a] = left, a, b, right
	if left != none {
		s.later[left] = b
	}
	if right != none {
		s.earlier[right] = a
	}
	s.recheck(left)
	s.recheck(b)
	s.recheck(a)
}

// choose returns the more likely order of two spans that overlap: the order of their times if those do not overlap,
// and otherwise the order that displaces events the least.
func (s *solver) choose(a, b int32) literal {
	l := s.precedes(a, b)
	x, y := &s.span[a], &s.span[b]
	switch {
	case s.due[x.First] < y.Earliest:
		return l
	case s.due[y.First] < x.Earliest, s.displacement(b, a) < s.displacement(a, b):
		return l.not()
	}
	return l
}

// displacement considers the edges needed for span a to precede span b. It returns the largest distance by which one of
// them points backward in the current order.
func (s *solver) displacement(a, b int32) (worst int64) {
	for e := range s.edges(a, b) {
		worst = max(worst, s.label[e.From]-s.label[e.To])
	}
	return worst
}

// apply adds the edges of a true literal. If they close a cycle, it returns the clause that forbids the cycle.
func (s *solver) apply(l literal) *clause {
	pair := s.of(l).spans
	for e := range s.edges(pair[l&1], pair[1-l&1]) {
		moved, cycle := s.add(e, l)
		if cycle != nil {
			return forbid(l, cycle)
		}
		for _, event := range moved {
			for _, span := range s.users[event] {
				s.recheck(span)
				s.recheck(s.earlier[span])
			}
		}
	}
	return nil
}

// forbid returns the clause that l and the literals on a path are not all true. l may be fixed.
func forbid(l literal, path []arc) *clause {
	c := &clause{}
	for _, a := range append(path, arc{path[0].event, l}) {
		c.events = append(c.events, a.event)
		if a.why != fixed {
			c.literals = append(c.literals, a.why.not())
		}
	}
	slices.Sort(c.literals)
	c.literals = slices.Compact(c.literals)
	return c
}
