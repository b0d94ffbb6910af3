package graph

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nodes/designs/graph"
	"faultlab/nodes/replicated"
)

// possible reports whether a request is valid in itself, whatever the state of the graph.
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

// rejections checks B10: a request is rejected if and only if it is invalid, or refers to a deleted vertex or an expired
// result.
func rejections(f *facts) history.Result {
	no, gone := 0, map[int]time.Duration{} // gone holds the time at which each drop was acknowledged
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
		near, isNear := op.In.(graph.Near)
		_, again := f.again[i]
		if at := gone[max(w.From, near.Of)]; at > 0 && at < op.Call && !again {
			can = false
		}
		if !labs.Answered(op) || can && !refused {
			continue
		}
		result, asks := op.In.(graph.Result)
		switch {
		case !can && !refused:
			return history.Refuted([]int{i}, "%s was accepted, although it is invalid or its vertex had been deleted", describe(op))
		case !can:
			no++
		case writes && (f.drops[w.From] || again), isNear && f.drops[near.Of], asks && f.mayHaveExpired(result.Job, op.Return):
		default:
			return history.Refuted([]int{i}, "%s was valid, but was rejected with %q", describe(op), out.Why)
		}
	}
	r := history.Passed("every invalid request was rejected (%d), and no valid request was rejected", no)
	return judging.Enough(r, no, 10, "requests were invalid")
}

// mayHaveExpired reports whether a job's result may have been discarded by the given time. That is possible once
// clients have requested graph.ResultsKept jobs that may have run after this job.
func (f *facts) mayHaveExpired(job string, by time.Duration) bool {
	runs := f.runs()
	i := slices.IndexFunc(runs, func(op *history.Op) bool { return op.Out.(graph.Running).Job == job })
	if i < 0 {
		return false
	}
	later := 0
	for k := range f.h.Ops {
		op := &f.h.Ops[k]
		if _, is := op.In.(graph.Run); !is || op == runs[i] || op.Outcome == history.Failed {
			continue
		}
		if op.Call <= by && !op.Before(runs[i]) {
			later++
		}
	}
	return later >= graph.ResultsKept
}
