package graph

import (
	"cmp"
	"slices"

	"faultlab/nodes/pack"
)

// A program says what one vertex does in a step. All numbers are whole, so that the order of messages cannot matter.
type program struct {
	width  int                         // numbers in a message
	listed int                         // up to this step messages are kept apart; later ones to the same vertex are joined
	least  bool                        // joined: the least one stays. Else they are added up
	all    bool                        // every vertex works in each step, and not only those that have messages
	steps  int                         // it takes so many at least
	vertex func(m *mail, v *vertex)    // in is nil without messages
	result func(value []int64) []int64 // nil: all
}

// A vertex is one of a job.
type vertex struct {
	id    int
	out   []Tie
	value []int64
	in    []int64
}

const (
	One   = 1 << 32 // the unit of ranks
	Ranks = 24      // steps in which they are handed on
	Width = 16      // numbers in an embedding
	never = 1 << 30 // a step that does not come
)

// Programs are what can be run.
var programs = map[string]program{
	"paths":      {width: 1, least: true, vertex: paths},
	"components": {width: 1, listed: 1, least: true, vertex: components, result: func(value []int64) []int64 { return value[:1] }},
	"rank":       {width: 1, all: true, steps: Ranks + 2, vertex: rank},
	"embed":      {width: Width, vertex: embed},
	"triangles":  {width: 2, listed: never, vertex: triangles},
}

// paths finds the length of the shortest path from one vertex; who cannot be reached has no value.
func paths(m *mail, v *vertex) {
	switch {
	case m.step == 0 && v.id == m.from:
		v.value = []int64{0}
	case v.in == nil, len(v.value) > 0 && v.in[0] >= v.value[0]:
		return
	case len(v.value) > 0 && m.bug == firstStands:
		return
	default:
		v.value = []int64{v.in[0]}
	}
	for _, t := range v.out {
		m.put(t.Vertex, v.value[0]+t.Weight)
	}
}

// components finds the least vertex that each one is connected with, in whatever direction. First all learn who points to them,
// and remember it behind their value.
func components(m *mail, v *vertex) {
	switch m.step {
	case 0:
		v.value = []int64{int64(v.id)}
		for _, t := range v.out {
			m.put(t.Vertex, int64(v.id))
		}
		return
	case 1:
		v.value = append(v.value, v.in...)
		v.value[0] = slices.Min(v.value)
	default:
		if v.in == nil || v.in[0] >= v.value[0] {
			return
		}
		v.value[0] = v.in[0]
	}
	for _, t := range v.out {
		m.put(t.Vertex, v.value[0])
	}
	for _, id := range v.value[1:] {
		m.put(int(id), v.value[0])
	}
}

// rank is PageRank with a damping of 0.85. Who has no edge gives to all alike.
func rank(m *mail, v *vertex) {
	switch {
	case m.step == 0 || m.totals.Count == 0:
		return
	case m.step == 1:
		v.value = []int64{One / m.totals.Count}
	default:
		sum := m.totals.Loose / m.totals.Count
		if v.in != nil {
			sum += v.in[0]
		}
		v.value = []int64{(15*One/m.totals.Count + 85*sum) / 100}
	}
	if m.step > Ranks {
		return
	}
	if len(v.out) == 0 {
		m.loose += v.value[0]
		return
	}
	for _, t := range v.out {
		m.put(t.Vertex, v.value[0]/int64(len(v.out)))
	}
}

// Sign is the start of a vertex's embedding: +1 or -1 in each place, by chance.
func Sign(vertex int) (all [Width]int64) {
	r := pack.Mix(uint64(vertex))
	for i := range all {
		all[i] = int64(r>>i&1)*2 - 1
	}
	return all
}

// embed adds up the signs of all that point to a vertex, over three hops.
func embed(m *mail, v *vertex) {
	var sum [Width]int64
	if m.step == 0 {
		sum = Sign(v.id)
		v.value = make([]int64, Width)
	} else {
		if v.in == nil {
			return
		}
		copy(sum[:], v.in)
		for i := range sum {
			v.value[i] += sum[i]
		}
	}
	if m.step < 3 {
		for _, t := range v.out {
			m.put(t.Vertex, sum[:]...)
		}
	}
}

// triangles lists the ways u, v, w and back to u, where u is the least: w knows them.
func triangles(m *mail, v *vertex) {
	switch m.step {
	case 0:
		for _, t := range v.out {
			if t.Vertex > v.id {
				m.put(t.Vertex, int64(v.id), 0)
			}
		}
	case 1:
		for i := 0; i < len(v.in); i += 2 {
			for _, t := range v.out {
				if int64(t.Vertex) > v.in[i] {
					m.put(t.Vertex, v.in[i], int64(v.id))
				}
			}
		}
	case 2:
		var found [][2]int64
		for i := 0; i < len(v.in); i += 2 {
			if slices.ContainsFunc(v.out, func(t Tie) bool { return int64(t.Vertex) == v.in[i] }) {
				found = append(found, [2]int64{v.in[i], v.in[i+1]})
			}
		}
		slices.SortFunc(found, func(a, b [2]int64) int { return cmp.Or(cmp.Compare(a[0], b[0]), cmp.Compare(a[1], b[1])) })
		for _, f := range found {
			v.value = append(v.value, f[0], f[1])
		}
	}
}
