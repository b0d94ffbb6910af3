package graph

import (
	"cmp"
	"slices"

	"faultlab/nodes/pack"
)

// A program defines the computation of one vertex in one step. It uses only integers, so that the order of messages
// cannot change a result.
type program struct {
	width  int                         // the length of a message, in numbers
	listed int                         // the first step in which messages to the same vertex are combined
	least  bool                        // messages are combined by their minimum, and not by their sum
	all    bool                        // every vertex runs in each step, even if it has no message
	steps  int                         // the minimum number of steps
	vertex func(m *mail, v *vertex)    // runs one vertex; v.in is nil if it has no message
	result func(value []int64) []int64 // extracts the result from a value; nil keeps the whole value
}

// A vertex is the state of one vertex during a job.
type vertex struct {
	id    int
	out   []Tie
	value []int64
	in    []int64
}

const (
	One   = 1 << 32 // the fixed-point representation of a rank of 1
	Ranks = 24      // the number of PageRank iterations
	Width = 16      // the number of dimensions of an embedding
	never = 1 << 30 // a step that no job reaches
)

// programs holds the algorithms that a job can run, by name.
var programs = map[string]program{
	"paths":      {width: 1, least: true, vertex: paths},
	"components": {width: 1, listed: 1, least: true, vertex: components, result: func(value []int64) []int64 { return value[:1] }},
	"rank":       {width: 1, all: true, steps: Ranks + 2, vertex: rank},
	"embed":      {width: Width, vertex: embed},
	"triangles":  {width: 2, listed: never, vertex: triangles},
}

// paths computes the length of the shortest path from the job's source to each vertex. An unreachable vertex has no
// value.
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

// components labels each vertex with the lowest vertex of its weakly connected component. In the first two steps, each
// vertex learns the sources of its incoming edges, and stores them after the label in its value.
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

// rank computes PageRank with a damping factor of 0.85. A vertex without outgoing edges distributes its rank evenly over
// all vertices.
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

// Sign returns the initial embedding of a vertex: a pseudorandom +1 or -1 in each dimension.
func Sign(vertex int) (all [Width]int64) {
	r := pack.Mix(uint64(vertex))
	for i := range all {
		all[i] = int64(r>>i&1)*2 - 1
	}
	return all
}

// embed computes a vertex's embedding. It considers every walk of 1 to 3 edges that ends at the vertex. Each walk adds
// [Sign] of its first vertex to the embedding.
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

// triangles finds the directed cycles of length 3. Each cycle u -> v -> w -> u is found once, with u as its lowest
// vertex. The pair (u, v) is appended to the value of vertex w.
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
