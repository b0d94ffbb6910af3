package graph

import (
	"cmp"
	"math"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nodes/designs/graph"
	"faultlab/nodes/replicated"
)

// A write represents all operations that share one write ID. It records the first operation and the first acknowledged
// operation.
type write struct {
	graph.Wrote // Stamp is 0 if no operation was acknowledged

	first, acked *history.Op
	settled      bool // a reply or the request itself shows whether the write was applied
}

// collectWrites groups the history's write operations by ID and stores the groups in f.writes. It records retries in
// f.again. It records the target vertices of Drop requests in f.drops.
func (f *facts) collectWrites() {
	byID := map[string]*write{}
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		wanted, is := wants(op.In)
		if !is {
			continue
		}
		if wanted.What == "drop" {
			f.drops[wanted.From] = true
		}
		id := nameOf(op.In)
		w := byID[id]
		if w == nil || id == "" {
			w = &write{Wrote: wanted, first: op, settled: !possible(op.In)}
			byID[id], f.writes = w, append(f.writes, w)
		} else {
			f.again[i] = w.first.Index
		}
		w.settled = w.settled || labs.Answered(op)
		exists := min(wanted.From, wanted.To) >= 0 && max(wanted.From, wanted.To) <= graph.Vertices // or B10 fails
		if out, ok := op.Out.(graph.Written); ok && w.acked == nil && exists {
			w.Wrote = wanted // a refused manual request may have used the id first
			w.acked, w.Stamp = op, out.Stamp
		}
	}
}

// applied returns the writes that took effect, sorted by timestamp. The list is complete for the writes that started
// before knownUntil. The list normally comes from the clients' history. If a write has an unknown outcome and the nodes
// reported their logs, the list comes from those logs instead.
func (f *facts) applied() (writes []graph.Wrote, knownUntil time.Duration) {
	knownUntil = math.MaxInt64
	for _, w := range f.writes {
		switch {
		case w.acked != nil:
			writes = append(writes, w.Wrote)
		case w.settled:
		case len(f.log) > 0:
			return f.log, math.MaxInt64
		default:
			knownUntil = min(knownUntil, w.first.Call)
		}
	}
	slices.SortStableFunc(writes, func(a, b graph.Wrote) int { return cmp.Compare(a.Stamp, b.Stamp) })
	return writes, knownUntil
}

// writtenOnce checks B9: all acknowledgements of a write have the same timestamp, and none follows a rejection.
func writtenOnce(f *facts) history.Result {
	rejected, acked := map[string]*history.Op{}, map[string]*history.Op{}
	acks := 0
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		w, is := wants(op.In)
		if !is {
			continue
		}
		id := nameOf(op.In)
		switch out := op.Out.(type) {
		case replicated.Refused:
			if out.Why == graph.NoVertex && !f.drops[w.From] && possible(op.In) {
				return history.Refuted([]int{i}, "%s was rejected for a missing vertex, but no client deleted vertex %d", describe(op), w.From)
			}
			if acked[id] == nil {
				rejected[id] = op
			}
		case graph.Written:
			if before := rejected[id]; before != nil {
				return history.Refuted([]int{before.Index, i}, "%s was rejected, but its retry at %s was acknowledged",
					describe(before), judging.Seconds(op.Call))
			}
			if before := acked[id]; before != nil && before.Out != op.Out {
				return history.Refuted([]int{before.Index, i},
					"%s was applied twice: it got timestamp %d, and its retry at %s got timestamp %d",
					describe(before), before.Out.(graph.Written).Stamp, judging.Seconds(op.Call), out.Stamp)
			}
			acked[id] = op
			acks++
		}
	}
	r := history.Passed("no write was applied twice (%s, %s)", plural.Count(len(acked), "write"), plural.Count(len(f.again), "retry"))
	return judging.Enough(r, acks, 200, "writes were acknowledged")
}

// logged checks B19. The shards' logs must contain every acknowledged write. No write may appear in the logs more often
// than clients requested it.
func logged(f *facts) history.Result {
	inLog, requested := map[graph.Wrote]bool{}, map[graph.Wrote]int{}
	for _, w := range f.writes {
		wanted, _ := wants(w.first.In)
		requested[wanted]++
	}
	for _, entry := range f.log {
		b := entry
		b.Shard = ""
		inLog[b] = true
		if b.Stamp = 0; b.What == "unlink" && f.drops[b.To] {
			continue // the shard may have cut the edge itself
		}
		if requested[b]--; requested[b] < 0 {
			return history.Refuted(nil,
				"the logs have the %s more often than clients requested it; shard %s has it at timestamp %d",
				describeWrite(b), entry.Shard, entry.Stamp)
		}
	}
	acked := 0
	for _, w := range f.writes {
		if w.acked == nil {
			continue
		}
		if acked++; !inLog[w.Wrote] {
			return history.Refuted([]int{w.acked.Index},
				"%s was acknowledged with timestamp %d, but is in no shard's log", describe(w.acked), w.Stamp)
		}
	}
	return judging.Enough(history.Passed("the shards' logs match %s",
		plural.Count(acked, "acknowledged write")), acked, 1, "writes were acknowledged")
}

// wants returns the expected log entry for a write request. The entry's timestamp and shard are not set. ok is false if
// the request is not a write.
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
