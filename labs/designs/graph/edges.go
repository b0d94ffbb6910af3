package graph

import (
	"fmt"
	"slices"
	"strconv"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/checker/linear"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
	"faultlab/nodes/designs/graph"
)

// initial reports whether the initial graph has an edge from one vertex to another.
func initial(from, to int) bool {
	return graph.Is(from) &&
		slices.ContainsFunc(graph.Founding()[from], func(t graph.Tie) bool { return t.Vertex == to })
}

// linearizable checks B1: links, unlinks and one-hop queries of outgoing edges are linearizable. It models each vertex
// as a set. The set holds the neighbours that were added or removed relative to the initial graph. The check skips
// vertices that may have been deleted, and vertices that may have an edge to a deleted vertex.
func linearizable(f *facts) history.Result {
	shaky := map[int]bool{} // vertices that may be dropped, or that have such a neighbour
	for v, ties := range graph.Founding() {
		shaky[v] = f.drops[v] || slices.ContainsFunc(ties, func(t graph.Tie) bool { return f.drops[t.Vertex] })
	}
	for i := range f.h.Ops {
		if in, ok := f.h.Ops[i].In.(graph.Link); ok && f.drops[in.To] {
			shaky[in.From] = true
		}
	}
	change := func(op *history.Op, from, to int, links bool) []linear.Op {
		key, value := fmt.Sprint("vertex ", from), strconv.Itoa(to)
		switch {
		case shaky[from]:
			return nil
		case links != initial(from, to):
			return []linear.Op{linear.From(op, linear.Add{Key: key, Value: value}, nil)}
		}
		return []linear.Op{linear.From(op, linear.Remove{Key: key, Value: value}, nil)}
	}
	view := func(op *history.Op) []linear.Op {
		if _, again := f.again[op.Index]; again {
			return nil
		}
		switch in := op.In.(type) {
		case graph.Link:
			return change(op, in.From, in.To, true)
		case graph.Unlink:
			return change(op, in.From, in.To, false)
		case graph.Near:
			out, ok := op.Out.(graph.Found)
			if !ok || in.Hops != 1 || in.Back || shaky[in.Of] {
				return nil
			}
			differ := []string{}
			for _, v := range out.Vertices {
				if !initial(in.Of, v) {
					differ = append(differ, strconv.Itoa(v))
				}
			}
			for _, t := range graph.Founding()[in.Of] {
				if !slices.Contains(out.Vertices, t.Vertex) {
					differ = append(differ, strconv.Itoa(t.Vertex))
				}
			}
			return []linear.Op{linear.From(op, linear.Members{Key: fmt.Sprint("vertex ", in.Of)}, differ)}
		}
		return nil
	}
	r := checker.Linearizable[string]{Model: linear.Set(), View: view, AtLeast: 200}.Check(f.h)
	if r.Verdict == history.Fail {
		r.Reason += ". The set holds the neighbours that differ from the initial graph"
	}
	return r
}

// bothEnds checks B6, using the one-hop queries of the final phase. An edge must appear both in the outgoing edges of
// its source and in the incoming edges of its target. No edge may lead to a deleted vertex.
func bothEnds(f *facts) history.Result {
	type edge struct{ from, to int }
	type end struct {
		op  int
		all []int
	}
	out, back := map[int]end{}, map[int]end{}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		in, near := op.In.(graph.Near)
		if found, ok := op.Out.(graph.Found); ok && near && op.Phase == history.Final && in.Hops == 1 {
			if in.Back {
				back[in.Of] = end{i, found.Vertices}
			} else {
				out[in.Of] = end{i, found.Vertices}
			}
		}
	}
	gone := map[int]bool{}
	writes, _ := f.applied()
	for _, b := range writes {
		if b.What == "drop" {
			gone[b.From] = true
		}
	}
	crossing, checked := 0, map[edge]bool{}
	for _, v := range hot(poolSafe) {
		source := out[v]
		for _, to := range source.all {
			if gone[to] {
				return history.Refuted([]int{source.op}, "%s returned vertex %d, which had been deleted", describe(&f.h.Ops[source.op]), to)
			}
			if target, ok := back[to]; ok && !slices.Contains(target.all, v) {
				return history.Refuted([]int{source.op, target.op}, "%s returned an edge to vertex %d, but vertex %d has no such incoming edge",
					describe(&f.h.Ops[source.op]), to, to)
			}
			checked[edge{v, to}] = true
		}
		for _, from := range back[v].all {
			if source, ok := out[from]; ok && !slices.Contains(source.all, v) {
				return history.Refuted([]int{source.op, back[v].op}, "%s returned an edge from vertex %d, but vertex %d has no such outgoing edge",
					describe(&f.h.Ops[back[v].op]), from, from)
			}
			checked[edge{from, v}] = true
		}
	}
	for e := range checked {
		if shardAtFirst(e.from) != shardAtFirst(e.to) {
			crossing++
		}
	}
	r := history.Passed("source and target vertices agreed on %s after %s",
		plural.Count(crossing, "cross-shard edge"), plural.Count(len(gone), "vertex deletion"))
	return judging.Enough(judging.Enough(r, crossing, 100, "cross-shard edges were read"), len(gone), 5, "vertices were dropped")
}

// far checks B8: the multi-hop queries of the final phase return the right vertices. It computes the expected results
// by applying the clients' writes to the initial graph.
func far(f *facts) history.Result {
	writes, knownUntil := f.applied()
	if knownUntil < f.h.End {
		return judging.Missing(f.h, "the outcome of a write at %s is unknown", judging.Seconds(knownUntil))
	}
	now := founded()
	for _, b := range writes {
		now.write(b)
	}
	now = now.snapshot()
	queries := 0
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		in, _ := op.In.(graph.Near)
		found, ok := op.Out.(graph.Found)
		if !ok || op.Phase != history.Final || in.Hops < 2 || in.Back {
			continue
		}
		queries++
		want := now.within(in.Of, in.Hops)
		if slices.Equal(found.Vertices, want) {
			continue
		}
		for _, v := range want {
			if !slices.Contains(found.Vertices, v) {
				return history.Refuted([]int{i}, "%s did not return vertex %d, which is within that distance", describe(op), v)
			}
		}
		return history.Refuted([]int{i}, "%s returned a list of length %d, "+
			"which is not the sorted list of the vertices within that distance (%d expected)",
			describe(op), len(found.Vertices), len(want))
	}
	r := history.Passed("%s returned the right vertices", plural.Count(queries, "multi-hop query"))
	return judging.Enough(r, queries, 100, "multi-hop queries were answered after recovery")
}
