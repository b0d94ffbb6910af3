package graph

import (
	"slices"

	engine "faultlab/nodes/designs/graph"
)

// A whole is the entire graph in one data structure: the outgoing edges of each vertex, or nil if the vertex does not
// exist.
type whole [][]engine.Tie

// founded returns a copy of the initial graph.
func founded() whole {
	w := make(whole, engine.Vertices+1)
	for v := 1; v < len(w); v++ {
		w[v] = append([]engine.Tie{}, engine.Founding()[v]...)
	}
	return w
}

// write applies a link, an unlink or a drop to the graph.
func (w whole) write(b engine.Wrote) {
	if b.What == "drop" {
		w[b.From] = nil
		return
	}
	if w[b.From] == nil {
		return
	}
	w[b.From] = slices.DeleteFunc(w[b.From], func(t engine.Tie) bool { return t.Vertex == b.To })
	if b.What == "link" {
		w[b.From] = append(w[b.From], engine.Tie{Vertex: b.To, Weight: b.Weight})
	}
}

// snapshot returns a copy of the graph. The copy omits edges that lead to deleted vertices.
func (w whole) snapshot() whole {
	all := make(whole, len(w))
	for v, ties := range w {
		if ties != nil {
			all[v] = make([]engine.Tie, 0, len(ties))
			for _, t := range ties {
				if w[t.Vertex] != nil {
					all[v] = append(all[v], t)
				}
			}
		}
	}
	return all
}

// sum returns the number of edges and their checksum.
func (w whole) sum() (edges int, sum uint64) {
	for v, ties := range w {
		edges += len(ties)
		for _, t := range ties {
			sum += engine.EdgeSum(v, t)
		}
	}
	return edges, sum
}

// within returns the other vertices that are at most hops edges away from a vertex, sorted.
func (w whole) within(from, hops int) []int {
	found, next := []int{from}, 0
	for range hops {
		for _, v := range found[next:] {
			next++
			for _, t := range w[v] {
				if !slices.Contains(found, t.Vertex) {
					found = append(found, t.Vertex)
				}
			}
		}
	}
	slices.Sort(found[1:])
	return found[1:]
}

// compute is the oracle: it computes a job's result sequentially, with other algorithms than the nodes use.
func (w whole) compute(what string, from int) [][]int64 {
	all := make([][]int64, len(w))
	switch what {
	case "paths":
		if w[from] != nil {
			w.paths(from, all)
		}
	case "components":
		w.components(all)
	case "rank":
		w.rank(all)
	case "embed":
		w.embed(all)
	case "triangles":
		w.triangles(all)
	}
	return all
}

// components labels each vertex with the lowest vertex of its weakly connected component, using union-find.
func (w whole) components(all [][]int64) {
	parent := make([]int, len(w))
	for v := range parent {
		parent[v] = v
	}
	root := func(v int) int {
		for parent[v] != v {
			parent[v] = parent[parent[v]]
			v = parent[v]
		}
		return v
	}
	for v, ties := range w {
		for _, t := range ties {
			a, b := root(v), root(t.Vertex)
			parent[max(a, b)] = min(a, b)
		}
	}
	for v := range w {
		if w[v] != nil {
			all[v] = []int64{int64(root(v))}
		}
	}
}

func (w whole) rank(all [][]int64) {
	count := int64(0)
	for _, ties := range w {
		if ties != nil {
			count++
		}
	}
	rank := make([]int64, len(w))
	for v := range w {
		rank[v] = engine.One / count
	}
	for range engine.Ranks {
		next, loose := make([]int64, len(w)), int64(0)
		for v, ties := range w {
			if ties != nil && len(ties) == 0 {
				loose += rank[v]
			}
			for _, t := range ties {
				next[t.Vertex] += rank[v] / int64(len(ties))
			}
		}
		for v := range next {
			rank[v] = (15*engine.One/count + 85*(next[v]+loose/count)) / 100
		}
	}
	for v := range w {
		if w[v] != nil {
			all[v] = []int64{rank[v]}
		}
	}
}

func (w whole) embed(all [][]int64) {
	now := make([][engine.Width]int64, len(w))
	for v := range w {
		if w[v] != nil {
			now[v], all[v] = engine.Sign(v), make([]int64, engine.Width)
		}
	}
	for range 3 {
		next := make([][engine.Width]int64, len(w))
		for v, ties := range w {
			for _, t := range ties {
				for i, n := range now[v] {
					next[t.Vertex][i] += n
				}
			}
		}
		now = next
		for v := range w {
			for i := range all[v] {
				all[v][i] += now[v][i]
			}
		}
	}
}

func (w whole) triangles(all [][]int64) {
	for u := range w { // in ascending order, so that each result list is sorted
		ways := slices.Clone(w[u])
		slices.SortFunc(ways, func(a, b engine.Tie) int { return a.Vertex - b.Vertex })
		for _, v := range ways {
			for _, x := range w[v.Vertex] {
				if v.Vertex > u && x.Vertex > u && slices.ContainsFunc(w[x.Vertex], func(t engine.Tie) bool { return t.Vertex == u }) {
					all[x.Vertex] = append(all[x.Vertex], int64(u), int64(v.Vertex))
				}
			}
		}
	}
}

// paths computes the shortest distances from one vertex with Dijkstra's algorithm.
func (w whole) paths(from int, all [][]int64) {
	next := &heap{{Vertex: from}}
	for len(*next) > 0 {
		near := next.pop()
		if all[near.Vertex] != nil {
			continue
		}
		all[near.Vertex] = []int64{near.Weight}
		for _, t := range w[near.Vertex] {
			if all[t.Vertex] == nil {
				next.push(engine.Tie{Vertex: t.Vertex, Weight: near.Weight + t.Weight})
			}
		}
	}
}

// A heap is a binary min-heap of vertices, ordered by the distance in Weight.
type heap []engine.Tie

func (h *heap) push(t engine.Tie) {
	all := append(*h, t)
	for i := len(all) - 1; i > 0 && all[i].Weight < all[(i-1)/2].Weight; i = (i - 1) / 2 {
		all[i], all[(i-1)/2] = all[(i-1)/2], all[i]
	}
	*h = all
}

func (h *heap) pop() engine.Tie {
	all := *h
	first, last := all[0], len(all)-1
	all[0] = all[last]
	all = all[:last]
	for i := 0; 2*i+1 < last; {
		least := 2*i + 1
		if least+1 < last && all[least+1].Weight < all[least].Weight {
			least++
		}
		if all[i].Weight <= all[least].Weight {
			break
		}
		all[i], all[least] = all[least], all[i]
		i = least
	}
	*h = all
	return first
}
