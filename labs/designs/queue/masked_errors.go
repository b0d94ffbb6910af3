package queue

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/internal/soften"
	"faultlab/labs/internal/exempt"
	"faultlab/labs/internal/judging"
	q "faultlab/nodes/designs/queue"
)

// This file judges replies whose errors a retry would hide.

// askedOnce is a latency below which a reply cannot have come from a retry.
const askedOnce = 100 * time.Millisecond

// cursorAge returns the age that a cursor may have at a coordinator or in a mirror.
func (b *bounds) cursorAge() time.Duration { return max(b.mirroredBy(), b.AssignInterval+time.Second) }

// aloneFrom returns the time from which each client sends a request to one gateway only, and waits for it until the deadline.
// Clients count from the last return of an operation for which precedesHeal is true.
func (j *judge) aloneFrom(h *history.History) time.Duration {
	healed := h.Healed
	for i := range h.Ops {
		if op := &h.Ops[i]; precedesHeal(op) {
			healed = max(healed, op.Return)
		}
	}
	return healed + j.aloneAfter
}

// heard judges, for Q27, that each request gets some reply, even if it is only NotYet.
func (j *judge) heard(h *history.History) (result history.Result) {
	var tally exempt.Tally
	defer tally.AddTo(&result)
	asked, alone := 0, j.aloneFrom(h)
	for i := range h.Ops {
		op := &h.Ops[i]
		if op.Phase != history.Recovery && op.Phase != history.Final || op.Call < alone || isInvalid(op.In) {
			continue
		}
		if op.Out == nil && op.Return == h.End {
			continue // the run ended before the request's deadline
		}
		switch op.In.(type) {
		case q.Send, q.Commit, q.Deliver, q.Flip:
			tally.Request(op, knownOutcome, op.Out == nil)
			continue
		}
		if in, waits := op.In.(q.Poll); waits && op.Out == nil && j.facts(h).handOvers(in.Home, op.Call, op.Return) > 1 {
			tally.Request(op, oneHandOver, true)
			continue
		}
		if asked++; op.Out == nil {
			return refute(h, []int{i}, "got no reply from gateway %s for %s, although all faults had healed",
				op.Node, op.Return-op.Call)
		}
	}
	return history.Passed("%s to a single gateway got a reply after the last fault", plural.Count(asked, "request"))
}

// resumed judges Q41: a consumer that joins starts near its group's cursor, and mirrors have that cursor too.
func (j *judge) resumed(h *history.History) (result history.Result) {
	var tally exempt.Tally
	defer tally.AddTo(&result)
	f := j.facts(h)
	read, knownBy := f.dealt(), j.cursorAge()
	unstalled := soften.With(h, nil) // each violation states which stalls can excuse it
	told := 0
	var late history.Result
	for i := range h.Ops {
		op := &h.Ops[i]
		home := keyspaceOf(op.In)
		if d, is := op.In.(q.Describe); is {
			home = d.Home
		} else if _, joins := op.In.(q.Join); !joins {
			continue
		}
		if op.Call < j.healthy || tally.Request(op, noPromotion, f.changed(home, op.Call-j.healthy, op.Return)) ||
			tally.Request(op, faultFree, !j.steady.Between(unstalled, op.Call-j.healthy, op.Return)) {
			continue
		}
		check := func(group string, s q.Shard, seq uint64) {
			if generationOf(s) != f.generation(home, op.Call) { // a promotion may have truncated it
				return
			}
			told++
			committed := read[progress{home + " " + group, s}]
			if seq < before(committed, op.Call-knownBy) {
				higher := slices.IndexFunc(committed, func(a ack) bool { return a.seq > seq }) // the offsets may decrease
				since := max(committed[higher].at, op.Call-j.healthy)
				late = late.Or(refute(h, []int{i},
					"shows committed offset %d for shard %s in region %s, but group %s had committed a higher offset more than %s earlier",
					seq, s, op.Region, group, knownBy).Late(since, op.Return, op.Call-since-knownBy))
			}
		}
		switch in := op.In.(type) {
		case q.Join:
			out, _ := op.Out.(q.Assigned)
			for _, c := range out.Shards {
				check(in.Group, c.Shard, c.Seq)
			}
		case q.Describe:
			out, _ := op.Out.(q.Described)
			for _, s := range out.Shards {
				if !tally.Request(op, intactMirror, f.corrupted(op, s.Shard)) { // or else it is truncated for its repair
					check(plainGroup, s.Shard, cursorOf(s, plainGroup))
					check(sinkGroup, s.Shard, cursorOf(s, sinkGroup))
				}
			}
		}
	}
	r := history.Passed("replies showed %s, all up to date", plural.Count(told, "committed offset"))
	return late.Or(judging.EnoughFaultFree(h, r, told, 2, "committed offsets were returned"))
}

// counted judges Q42. After a change of leader the count may be too low, because the old leader may have applied the delivery.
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
		for k := i + 1; k < len(h.Ops) && h.Ops[k].Call < op.Return; k++ { // a concurrent delivery may have come first
			if other, is := h.Ops[k].In.(q.Deliver); is && other.Home == in.Home && slices.ContainsFunc(other.Names, func(n string) bool { return slices.Contains(in.Names, n) }) {
				fresh = 0
			}
		}
		out, ok := op.Out.(q.Delivered)
		if ok && out.Fresh < fresh && op.Return-op.Call < askedOnce && j.steady.Between(h, op.Call-j.failover, op.Return) && !f.stirred(op, time.Second) {
			return refute(h, []int{i}, "delivered %s, but the sink counted only %d as new",
				plural.Count(fresh, "new record"), out.Fresh)
		}
	}
	if len(delivered) == 0 {
		return judging.Missing(h, "no record was delivered to the sink")
	}
	return history.Passed("the sink received %s and, while no fault was active, mistook no first delivery for a "+
		"duplicate", plural.Count(len(delivered), "record")).
		Summarized("%s delivered", plural.Count(len(delivered), "record"))
}
