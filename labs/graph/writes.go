package graph

import (
	"slices"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	"faultlab/nodes/graph"
	"faultlab/nodes/replicated"
)

// The promises that compare what clients are told with what the logs say.

// far compares the last looks over two hops or more with the whole graph.
func far(f *facts) history.Result {
	now := founded()
	for _, b := range f.log {
		now.write(b)
	}
	now = now.snapshot()
	looks := 0
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		in, near := op.In.(graph.Near)
		found, ok := op.Out.(graph.Found)
		if !ok || !near || op.Phase != history.Final || in.Hops < 2 || in.Back {
			continue
		}
		want := []int{in.Of}
		for next, hop := 0, 0; hop < in.Hops; hop++ {
			for _, v := range want[next:] {
				next++
				for _, t := range now[v] {
					if !slices.Contains(want, t.Vertex) {
						want = append(want, t.Vertex)
					}
				}
			}
		}
		want = want[1:]
		slices.Sort(want)
		if looks++; !slices.Equal(found.Vertices, want) {
			return history.Refuted([]int{i}, "%d hops from %d lead to %d vertices, and a client was told of %d, or of others", in.Hops, in.Of, len(want), len(found.Vertices))
		}
	}
	return judging.Enough(history.Passed("%d looks over two hops or more were right", looks), looks, 100, "looks went over two hops")
}

// written wants each acknowledged write in a log, none there that nobody asked for, or more often than they did, and none refused
// but for a vertex that was dropped.
func written(f *facts) history.Result {
	logged, asked, told := map[graph.Wrote]bool{}, map[graph.Wrote]int{}, 0
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		if w, ok := wants(op.In); ok {
			first, again := f.again[i]
			if !again {
				asked[w]++
				continue
			}
			_, refused := f.h.Ops[first].Out.(replicated.Refused)
			_, before, did := wrote(&f.h.Ops[first])
			switch _, now, done := wrote(op); {
			case done && refused:
				return history.Refuted([]int{first, i}, "a write was refused, and under the same id done")
			case done && did && now != before:
				return history.Refuted([]int{first, i}, "a write got stamp %d, and under the same id stamp %d", before, now)
			}
		}
	}
	for _, b := range f.log {
		b.Shard = ""
		logged[b] = true
		if b.Stamp = 0; b.What == "unlink" && f.drops[b.To] {
			continue // its shard may have cut it
		}
		if asked[b]--; asked[b] < 0 {
			return history.Refuted(nil, "a write is in the logs more often than clients asked for it: %s from %d to %d", b.What, b.From, b.To)
		}
	}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		w, ok := wants(op.In)
		if no, refused := op.Out.(replicated.Refused); refused && ok && no.Why == graph.NoVertex && !f.drops[w.From] && possible(op.In) {
			return history.Refuted([]int{i}, "%s was told that there is no vertex %d, which nobody dropped", op.Client, w.From)
		}
		if _, w.Stamp, _ = wrote(op); !ok || w.Stamp == 0 {
			continue
		}
		if told++; !logged[w] {
			return history.Refuted([]int{i}, "a write got stamp %d, and no log has it", w.Stamp)
		}
	}
	return judging.Enough(history.Passed("%d writes that were acknowledged were done once", told), told, 200, "writes were acknowledged")
}

// wants is how a log tells of a request, but for its stamp and shard.
func wants(request any) (w graph.Wrote, ok bool) {
	switch in := request.(type) {
	case graph.Link:
		return graph.Wrote{What: "link", From: in.From, To: in.To, Weight: in.Weight}, true
	case graph.Unlink:
		return graph.Wrote{What: "unlink", From: in.From, To: in.To}, true
	case graph.Drop:
		return graph.Wrote{What: "drop", From: in.Vertex}, true
	}
	return w, false
}
