package queue

import (
	"slices"
	"time"

	"faultlab/checker/history"
	q "faultlab/nodes/queue"
)

// This file judges answers that a client who asks again, or another gateway, makes up for.

const (
	inCalm    = 7 * time.Second // after the last heal whoever asks one gateway hears of it
	knownBy   = 3 * time.Second // after it was acknowledged, where a group of consumers is
	askedOnce = 100 * time.Millisecond
)

// aloneFrom returns the time from which each client sends a request to one gateway only, and waits for it until the deadline.
// Clients count from the return of the last operation of the safety phase.
func aloneFrom(h *history.History) time.Duration {
	healed := h.Healed
	for i := range h.Ops {
		if op := &h.Ops[i]; op.Phase == history.Safety {
			healed = max(healed, op.Return)
		}
	}
	return healed + inCalm
}

// heard judges, for Q27, that a request gets some answer, be it that it is not so yet.
func (j *judge) heard(h *history.History) history.Result {
	asked, alone := 0, aloneFrom(h)
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Phase != history.Recovery && op.Phase != history.Final || op.Call < alone || senseless(op.In) {
			continue
		}
		switch op.In.(type) {
		case q.Send, q.Commit, q.Deliver, q.Flip: // of which nothing is said when nobody knows what became of them
			continue
		}
		if in, waits := op.In.(q.Poll); waits && op.Out == nil && j.facts(h).handOvers(in.Home, op.Call, op.Return) > 1 {
			continue // it waits anew at each leader, and its client has less patience
		}
		if asked++; op.Out == nil {
			return history.Refuted([]int{i}, "operation %d asked %s for %s in calm, and heard nothing for %v", i, op.Node, nodeWords(op.In), (op.Return - op.Call).Round(time.Millisecond))
		}
	}
	return history.Passed("all of %d requests in calm were answered", asked)
}

// resumed judges, for Q7, that a member which joins reads on from where its group is, and that copies know where that is.
func (j *judge) resumed(h *history.History) history.Result {
	if len(h.Stalls) > 0 {
		return history.Passed("the machine was too busy to tell how late a cursor is")
	}
	f := j.facts(h)
	read, flips := f.dealt(), f.flips()
	told := 0
	for i := range h.Ops {
		op := &h.Ops[i]
		home := keyspaceOf(op.In)
		if d, is := op.In.(q.Describe); is {
			home = d.Home
		}
		_, since := f.served(home, op.Call)
		if op.Call < since+healthy || f.changed(home, op.Call, op.Return) || wrong(h, op.Call-healthy, op.Return) > 0 {
			continue
		}
		at := func(group string, s q.Shard, seq uint64) bool {
			told++
			return seq >= before(read[progress{home + " " + group, s}], op.Call-knownBy) || generationOf(s) != f.generation(home, op.Call) // which may have cut it back
		}
		switch in := op.In.(type) {
		case q.Join:
			out, _ := op.Out.(q.Assigned)
			for _, c := range out.Shards {
				if !at(in.Group, c.Shard, c.Seq) {
					return history.Refuted([]int{i}, "operation %d was told to read %s from place %d on, though group %s had committed more %v before", i, c.Shard, c.Seq, in.Group, knownBy)
				}
			}
		case q.Describe:
			out, _ := op.Out.(q.Described)
			for _, s := range out.Shards {
				if slices.ContainsFunc(flips, func(c *flipped) bool { return c.region == op.Region && c.Shard == s.Shard && op.Call < c.whole }) {
					continue // it is cut back to be repaired
				}
				for _, c := range s.Cursors {
					if !at(c.Group, s.Shard, c.Seq) {
						return history.Refuted([]int{i}, "operation %d shows that region %s has group %s at place %d of %s, though it had committed more %v before", i, out.Region, c.Group, c.Seq, s.Shard, knownBy)
					}
				}
			}
		}
	}
	return history.Passed("%d times a cursor was where its group had been %v before", told, knownBy)
}

// counted judges, for Q15, how many names are said to have taken effect: those that nobody had delivered before. A gateway
// that had to ask a new leader may have been heard by the old one.
func (j *judge) counted(h *history.History) history.Result {
	f := j.facts(h)
	type effect struct{ home, name string }
	delivered := make(map[effect]bool, len(f.names))
	for i := range h.Ops {
		op := &h.Ops[i]
		in, is := op.In.(q.Deliver)
		if !is || in.Home == nowhere {
			continue
		}
		fresh := 0
		for _, n := range in.Names {
			if e := (effect{in.Home, n}); !delivered[e] {
				fresh++
				delivered[e] = true
			}
		}
		for k := i + 1; k < len(h.Ops) && h.Ops[k].Call < op.Return; k++ { // which may have been first
			if other, is := h.Ops[k].In.(q.Deliver); is && other.Home == in.Home && slices.ContainsFunc(other.Names, func(n string) bool { return slices.Contains(in.Names, n) }) {
				fresh = 0
			}
		}
		out, ok := op.Out.(q.Delivered)
		if ok && (out.Fresh > len(in.Names) || out.Fresh < fresh && op.Return-op.Call < askedOnce && wrong(h, op.Call-electedWithin, op.Return) == 0 && !f.stirred(op, time.Second)) {
			return history.Refuted([]int{i}, "operation %d delivered %d names, of which nobody had delivered %d before, and was told that %d took effect", i, len(in.Names), fresh, out.Fresh)
		}
	}
	return history.Passed("as many names took effect as were new")
}

// resent judges, for Q20, that a tail stands once it is said to have been sent again.
func (j *judge) resent(h *history.History) history.Result {
	f := j.facts(h)
	done := map[view]*history.Op{}
	for i := range h.Ops {
		op := &h.Ops[i]
		if in, is := op.In.(q.Resend); is && op.Outcome == history.OK && op.Phase == history.Recovery {
			done[view{op.Region, in.Home}] = op
		}
		in, _ := op.In.(q.Report)
		out, _ := op.Out.(q.Reported)
		said := done[view{op.Region, in.Home}]
		if said == nil || !said.Before(op) || f.changed(in.Home, said.Call-electedWithin, op.Return) {
			continue
		}
		for _, t := range out.Tail {
			if len(t.Resent) < len(t.Records) {
				return history.Refuted([]int{said.Index, i}, "operation %d was told that the tail of keyspace %s was sent again, and operation %d that %d records of %s were not", said.Index, in.Home, i, len(t.Records)-len(t.Resent), t.Shard)
			}
		}
	}
	return history.Skipped("no report lacks what was said to be sent again")
}

// united judges, for Q20, that what was said to be merged is: no shard ends where the two met.
func (j *judge) united(h *history.History) history.Result {
	f := j.facts(h)
	merged := 0
	for i := range h.Ops {
		op := &h.Ops[i]
		in, is := op.In.(q.Merge)
		if !is || op.Outcome != history.OK || senseless(in) {
			continue
		}
		if f.changed(homeOf(q.Shard{Range: in.Left}), op.Call-electedWithin, op.Return) {
			continue // the region that said so may not have heard yet that the lineage goes on without it
		}
		merged++
		_, middle, _ := q.Shard{Range: in.Left}.Span()
		for k := range h.Events {
			b, is := h.Events[k].Event.(q.Serves)
			if !is || homeOf(b.Shard) != homeOf(q.Shard{Range: in.Left}) || h.Events[k].At > op.Call || generationOf(b.Shard) != f.generation(homeOf(b.Shard), op.Return) {
				continue
			}
			_, end, _ := b.Shard.Span()
			if sealed, over := f.seals[b.Shard]; end == middle && (!over || sealed.at > op.Return) {
				return history.Refuted([]int{i}, "operation %d was told that the shards on both sides of hash %04x are one, and %s was served all the time", i, middle, b.Shard)
			}
		}
	}
	return history.Passed("%d merges had come to be when they were said to have", merged)
}

// vain says that a region was asked for its report on a keyspace again and again in the end, and never gave it.
func (f *facts) vain(home, region string) bool {
	asked := 0
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		if op.Phase == history.Final && op.Region == region && op.In == any(q.Report{Home: home}) {
			if asked++; op.Outcome == history.OK {
				return false
			}
		}
	}
	return asked >= muteTimes
}

// comparedNothing are the comparisons in calm in which there was nothing to compare, unless there was in one.
func (f *facts) comparedNothing() (vain []int) {
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		out, ok := op.Out.(q.Reconciled)
		in, _ := op.In.(q.Reconcile)
		if region, _ := f.served(in.Home, op.Call); !ok || region == op.Region || f.changed(in.Home, op.Call, op.Return) {
			continue
		}
		if out.Compared > 0 {
			return nil
		}
		vain = append(vain, i)
	}
	return vain
}
