package multimaster

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/anomaly"
	"faultlab/labs/internal/judging"
	mm "faultlab/nodes/designs/multimaster"
	"faultlab/nodes/replicated"
)

// A flipping is a bit flip injected into a replica's memory.
type flipping struct {
	node, group string
	key         string
	request     *history.Op
	at          time.Duration // when it was requested
	found       time.Duration // when it was detected; 0 if never
	repaired    bool
}

// flippings returns the bit flips in a history.
func (j *judge) flippings(h *history.History) (list []flipping) { return flippings(h, j.layout.Find) }

func flippings(h *history.History, find func(string) *mm.Range) (list []flipping) {
	for i := range h.Ops {
		if in, is := h.Ops[i].In.(mm.Flip); is && h.Ops[i].Node != "" && h.Ops[i].Outcome != history.Failed {
			list = append(list, flipping{
				node: h.Ops[i].Node, group: find(in.Key).Group, key: in.Key, request: &h.Ops[i], at: h.Ops[i].Call,
			})
		}
	}
	if list == nil {
		return nil
	}
	for _, e := range h.Events {
		for i := range list {
			f := &list[i]
			if f.node != e.Node || e.At < f.at {
				continue
			}
			switch b := e.Event.(type) {
			case mm.Diverged:
				if b.Group == f.group && f.found == 0 {
					f.found = e.At
				}
			case mm.Digest:
				f.repaired = f.repaired || b.Group == f.group && f.found > 0
			}
		}
	}
	return list
}

// harmed reports whether e comes from a replica of the group between a bit flip in its memory and the flip's detection.
func harmed(list []flipping, e *history.Event, group string) bool {
	return slices.ContainsFunc(list, func(f flipping) bool {
		return f.node == e.Node && f.group == group && f.at <= e.At && (f.found == 0 || e.At <= f.found)
	})
}

// digestInterval returns the number of log entries between two digests, which is the index of a run's first digest.
func digestInterval(h *history.History) uint64 {
	for i := range h.Events {
		if d, is := h.Events[i].Event.(mm.Digest); is {
			return d.Index
		}
	}
	return 0
}

// memory judges O18.
func (j *judge) memory(h *history.History) history.Result {
	list := j.flippings(h)
	if len(list) == 0 {
		return history.Skipped("no bit was flipped in a replica's memory")
	}
	foundWithin := max(1, 2*replicated.CompareEvery*digestInterval(h)) // log entries
	for _, f := range list {
		written := time.Duration(0) // when the corrupted key had definitely been written again
		for i := range h.Ops {
			op := &h.Ops[i]
			if op.Call < f.at {
				continue
			}
			for k, seen := range results(op) {
				switch s := steps(op)[k]; {
				case s.Key != f.key:
				case s.F == mm.Append && written == 0:
					written = op.Return
				case s.F == mm.Read && f.found > 0 && op.Call > f.found && seen.Int != kept:
					r := history.Refuted([]int{i},
						"%s read the value %d instead of %d, although the bit flip on node %s was detected at %s",
						describe(op), seen.Int, kept, f.node, judging.Seconds(f.found))
					return judging.Against(h, r, f.request).As(anomaly.WrongRecord)
				}
			}
		}
		if written == 0 {
			return history.Skipped("the key that was corrupted on node %s was not written again", f.node)
		}
		from, to := uint64(0), uint64(0) // entries of the group since then
		for _, e := range h.Events {
			if d, is := e.Event.(mm.Digest); is && d.Group == f.group && e.At > max(written, f.found) && e.At < h.End-time.Second {
				if from == 0 {
					from = d.Index
				}
				to = max(to, d.Index)
			}
		}
		switch {
		case f.found == 0 && to-from >= foundWithin:
			r := history.Refuted(nil, "the bit flip on node %s at %s was still undetected after %d log entries of group %s",
				f.node, judging.Seconds(f.at), to-from, f.group)
			return judging.Against(h, r, f.request).As(anomaly.UndetectedDamage)
		case f.found == 0:
			return history.Skipped("only %d log entries of group %s followed the bit flip on node %s; detecting it may "+
				"take %d",
				to-from, f.group, f.node, foundWithin)
		case !f.repaired && to-from >= foundWithin:
			r := history.Refuted(nil,
				"the bit flip on node %s was detected at %s, but the replica of group %s was not repaired within %d log entries",
				f.node, judging.Seconds(f.found), f.group, to-from)
			return judging.Against(h, r, f.request).As(anomaly.UnrepairedDamage)
		}
	}
	return history.Passed("the bit flip injected into the memory of %s was detected after %s",
		list[0].node, judging.Seconds(list[0].found-list[0].at))
}
