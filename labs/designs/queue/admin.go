package queue

import (
	"fmt"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
	q "faultlab/nodes/designs/queue"
)

// This file judges that admin operations complete, and have taken effect when they are acknowledged (Q20).

// doneWithin returns the time in which an admin operation completes after the last fault. It may have to wait for an election
// and then for the mirrors.
func (b *bounds) doneWithin() time.Duration { return b.healthy }

// done judges that an admin operation completes if it is requested often enough, and for long enough.
func (j *judge) done(h *history.History) history.Result {
	type pending struct {
		first  time.Duration
		ops    []int // the attempts before the first success
		done   bool
		rounds int           // attempts that do not overlap; concurrent ones do the same work
		until  time.Duration // when the last of those returned
	}
	open := map[string]*pending{}
	var order []*pending
	lost := j.lossOf(h)
	for i := range h.Ops {
		op := &h.Ops[i]
		switch op.In.(type) {
		case q.Split, q.Merge, q.Promote, q.PromoteNow, q.SnapshotNow, q.Reconcile, q.Resend, q.Lead, q.RemoveRegion:
		default:
			continue
		}
		if op.Phase != history.Recovery && !lost.remedies(op) || isInvalid(op.In) {
			continue
		}
		key := fmt.Sprintf("%s %s %v", op.Region, typeName(op.In), op.In)
		// A request has new work to do after a promotion, or after a pause in which the load may have undone its effect.
		switch in := op.In.(type) {
		case q.Split, q.Merge:
			if w := open[key]; w != nil && op.Call > w.until+min(j.SplitAfter, j.MergeAfter)-j.LoadWindow/2 {
				delete(open, key)
			}
		case q.Promote:
			key += fmt.Sprint(j.facts(h).generation(in.Home, op.Call))
		case q.Resend:
			key += fmt.Sprint(j.facts(h).generation(in.Home, op.Call))
		}
		w := open[key]
		if w == nil {
			w = &pending{first: op.Call}
			open[key] = w
			order = append(order, w)
		}
		switch op.In.(type) {
		case q.Resend, q.Reconcile, q.SnapshotNow: // each request has new work to do
			if op.Outcome == history.OK {
				delete(open, key)
			}
		}
		w.done = w.done || op.Outcome == history.OK
		if w.done {
			continue
		}
		w.ops = append(w.ops, i)
		if op.Call >= w.until {
			w.rounds, w.until = w.rounds+1, op.Return
		}
	}
	done, tail := 0, 0
	for _, n := range j.facts(h).names {
		if n.tail {
			tail++
		}
	}
	var late history.Result
	for _, w := range order {
		if w.done {
			done++
		}
		if len(w.ops) == 0 {
			continue
		}
		last := &h.Ops[w.ops[len(w.ops)-1]]
		attempts := 5
		if _, resend := last.In.(q.Resend); resend {
			attempts += tail / j.ResendBatch // each attempt appends one batch
		}
		if over := last.Return - w.first - j.doneWithin(); over > 0 && w.rounds >= attempts {
			late = late.Or(refute(h, w.ops[len(w.ops)-5:],
				"was the last of %d attempts in %s, and none succeeded although no fault hindered it",
				len(w.ops), last.Return-w.first).Late(w.first, last.Return, over))
		}
	}
	r := history.Passed("%s completed in time after the last fault", plural.Count(done, "admin operation"))
	return late.Or(judging.EnoughFaultFree(h, r, done, 1, "admin operations completed after the last fault"))
}

// resent judges, for Q20, that a report shows the whole tail as resent once a Resend has succeeded.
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
		if said == nil || !said.Before(op) || f.changed(in.Home, said.Call-promotionKnown, op.Return) {
			continue
		}
		for _, t := range out.Tail {
			if len(t.Resent) < len(t.Records) {
				return refute(h, []int{said.Index, i}, "shows %s of shard %s as not resent, although %s had succeeded",
					plural.Count(len(t.Records)-len(t.Resent), "record"), t.Shard, cite(said))
			}
		}
	}
	return history.Skipped("no record was still reported as missing after a successful resend")
}

// united judges, for Q20, that an acknowledged merge has taken effect: no open shard ends at the old boundary.
func (j *judge) united(h *history.History) history.Result {
	f := j.facts(h)
	merged := 0
	for i := range h.Ops {
		op := &h.Ops[i]
		in, is := op.In.(q.Merge)
		if !is || op.Outcome != history.OK || isInvalid(in) {
			continue
		}
		if f.changed(homeOf(q.Shard{Range: in.Left}), op.Call-promotionKnown, op.Return) {
			continue // the replying region may not have known yet that it had lost the keyspace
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
				return refute(h, []int{i}, "for the boundary at hash %04x succeeded, but the old shard %s was still served", middle, b.Shard)
			}
		}
	}
	return history.Passed("%s of shards had taken effect when acknowledged", plural.Count(merged, "merge"))
}
