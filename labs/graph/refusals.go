package graph

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	"faultlab/nodes/graph"
	"faultlab/nodes/replicated"
)

// The promise about what can be done, and what cannot.

// possible says whether a request can be done, as far as that depends on it alone.
func possible(request any) bool {
	id, vertices := "c/1", []int{1, 2}
	switch in := request.(type) {
	case graph.Link:
		if id, vertices = in.ID, []int{in.From, in.To}; in.Weight < 1 || in.Weight > 1000 {
			return false
		}
	case graph.Unlink:
		id, vertices = in.ID, []int{in.From, in.To}
	case graph.Drop:
		id, vertices = in.ID, []int{in.Vertex}
	case graph.Near:
		if vertices = []int{in.Of}; in.Hops < 1 || in.Hops > 3 {
			return false
		}
	case graph.Run:
		if id = in.ID; in.What == "paths" {
			vertices = []int{in.From}
		}
		if !slices.Contains(append(kinds, "paths"), in.What) {
			return false
		}
	case graph.Move:
		return in.Community >= 0 && in.Community < graph.Communities && slices.Contains(graph.Shards, in.To)
	case graph.Result:
		return in.Job != "j0" && in.Job != "j9999"
	}
	for i, v := range vertices {
		if v < 1 || v > graph.Vertices || slices.Contains(vertices[:i], v) {
			return false
		}
	}
	return isID(id)
}

// refusals compares answers with what can be done.
func refusals(f *facts) history.Result {
	no, gone := 0, map[int]time.Duration{} // when a vertex surely was
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		if in, drops := op.In.(graph.Drop); drops && op.Outcome == history.OK && (gone[in.Vertex] == 0 || op.Return < gone[in.Vertex]) {
			gone[in.Vertex] = op.Return
		}
	}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		out, refused := op.Out.(replicated.Refused)
		can := possible(op.In)
		w, writes := wants(op.In)
		near, looks := op.In.(graph.Near)
		_, again := f.again[i]
		if at := gone[max(w.From, near.Of)]; at > 0 && at < op.Call && !again {
			can = false
		}
		if _, later := op.Out.(replicated.NotNow); later || op.Out == nil || op.Outcome == history.Unknown || can && !refused {
			continue
		}
		result, asks := op.In.(graph.Result)
		switch {
		case !can && !refused:
			return history.Refuted([]int{i}, "%s asked for %+v, which cannot be, and was answered %+v", op.Client, op.In, op.Out)
		case !can:
			no++
		case writes && (f.drops[w.From] || again), looks && f.drops[near.Of], asks && f.old(result.Job, op.Return):
		default:
			return history.Refuted([]int{i}, "%s asked for %+v, which can be, and was refused: %s", op.Client, op.In, out.Why)
		}
	}
	return judging.Enough(history.Passed("%d requests that cannot be done were refused, and no other one", no), no, 10, "requests cannot be done")
}

// old says that so many jobs had ended after one that its result may be gone.
func (f *facts) old(name string, at time.Duration) bool {
	j, later := f.named(name), 0
	for _, o := range f.jobs {
		if j != nil && o.ended != nil && o.end <= at && o.Job > j.Job {
			later++
		}
	}
	return later >= 8
}
