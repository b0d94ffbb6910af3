package queue

import (
	"cmp"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	q "faultlab/nodes/designs/queue"
)

// This file decides whether a request was served. A reply without work, such as an empty poll, never counts as service.
// It is left out if the history shows that no work was owed, and counts as a failure otherwise.

// refusalsMost is how often in a row a consumer may be refused while no such request of its group succeeds.
const refusalsMost = 2

// worked reports whether a reply shows that the requested work was done.
func worked(op *history.Op) bool {
	if op.Outcome != history.OK {
		return false
	}
	switch out := op.Out.(type) {
	case q.Records:
		return len(out.Records) > 0
	case q.Gone:
		return false
	case q.Assigned:
		_, leaves := op.In.(q.Leave)
		return leaves || len(out.Shards) > 0
	case q.Committed:
		return out.Seq >= op.In.(q.Commit).Seq
	}
	return true
}

// owed reports whether an operation is an ordinary request that had work to do, or got no definite reply.
func (f *facts) owed(op *history.Op) bool { return daily(op) && !f.idle()[op.Index] }

// findIdle reports, by operation, whether the reply was right to show no work.
func (f *facts) findIdle() []bool {
	idle := make([]bool, len(f.h.Ops))
	numbers := map[string]uint64{} // by producer: the highest number that started a send
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		if in, is := op.In.(q.Send); is {
			idle[i] = answered(op) && !worked(op) && in.Number < numbers[in.Producer]
			numbers[in.Producer] = max(numbers[in.Producer], in.Number)
		}
	}
	f.markIdleReads(idle)
	f.markIdleConsumers(idle)
	return idle
}

// markIdleReads marks the polls and reads that had no record to return.
func (f *facts) markIdleReads(idle []bool) {
	type mirror struct {
		region string
		shard  q.Shard
	}
	acks, shown := f.acknowledgedIf(func(q.Shard, uint64) bool { return true }), map[mirror][]ack{}
	for _, i := range f.returns() {
		op := &f.h.Ops[i]
		if gone, is := op.Out.(q.Gone); is {
			s, after, _ := reading(op.In)
			_, early := f.early(s, after+2, op.Return)
			idle[i] = gone.First > after+1 && !early
		}
		if in, is := op.In.(q.Read); is && op.Outcome == history.Failed {
			idle[i] = idle[i] || f.removed(in.Shard, op.Return)
		}
		out, ok := records(op)
		if !ok {
			continue
		}
		s, after, _ := reading(op.In)
		here := mirror{op.Region, s}
		in, isPoll := op.In.(q.Poll)
		if !isPoll && out.End > before(shown[here], op.Return+1) {
			shown[here] = append(shown[here], ack{op.Return, out.End})
		}
		acked := reached(acks[s], after+1)
		switch {
		case len(out.Records) > 0 || out.End > after:
		case isPoll && regime(in.Generation) == generationOf(s): // even a future tail is readable
			idle[i] = acked > op.Call-requestDeadline
		case !f.canonical(s, after+1):
			idle[i] = true
		case isPoll:
			idle[i] = acked > op.Call-requestDeadline
		default:
			had := before(shown[here], op.Call-requestDeadline) > after || f.mirroredSince(op, s, acked)
			idle[i] = !had || f.corrupted(op, s)
		}
	}
}

// removed reports whether a promotion had left a whole shard out of the log by the given time. Regions delete such a shard.
func (f *facts) removed(s q.Shard, at time.Duration) bool {
	return slices.ContainsFunc(f.promotions[homeOf(s)], func(p promotion) bool {
		_, declared := p.ends[s]
		return p.ends != nil && !declared && p.Generation > generationOf(s) && p.at <= at
	})
}

// mirroredSince reports whether a record that was acknowledged at a time has had enough time to reach a reader's region.
func (f *facts) mirroredSince(read *history.Op, s q.Shard, acked time.Duration) bool {
	arrived := acked + f.lagBound
	if arrived >= read.Call || f.changed(homeOf(s), acked-f.healthy, read.Return) {
		return false
	}
	origin, _ := f.served(homeOf(s), acked)
	disturbs := func(w history.Window) bool {
		cut, isCut := labs.CutOff(f.h.Members, w)
		return !isCut || cut == origin || cut == read.Region
	}
	return judging.FaultFree{Of: judging.Any, Only: disturbs, Grace: f.healthy}.Between(f.h, acked, arrived)
}

// markIdleConsumers marks the empty assignments and the refusals that a consumer got while others had the shards.
func (f *facts) markIdleConsumers(idle []bool) {
	type requests struct {
		consumerGroup
		commits bool
	}
	newest := newestGenerations(f.h)
	emptySince := map[consumerGroup]time.Duration{} // since then, every join has got an empty assignment
	refusals := map[requests]map[string]int{}       // by member, since the group's last success
	for _, i := range f.returns() {
		op := &f.h.Ops[i]
		fenced := func(r requests, member string, generation uint64) {
			if _, refused := op.Out.(q.Refused); refused {
				if refusals[r] == nil {
					refusals[r] = map[string]int{}
				}
				refusals[r][member]++
				idle[i] = generation < newest[r.consumerGroup] && refusals[r][member] <= refusalsMost
			} else if op.Outcome == history.OK {
				clear(refusals[r])
			}
		}
		switch in := op.In.(type) {
		case q.Poll:
			fenced(requests{consumerGroup{in.Home, in.Group}, false}, in.Member, in.Generation)
		case q.Commit:
			fenced(requests{consumerGroup{in.Home, in.Group}, true}, in.Member, in.Generation)
		case q.Join:
			g := consumerGroup{in.Home, in.Group}
			if op.Outcome != history.OK || worked(op) {
				delete(emptySince, g)
				continue
			}
			emptySince[g] = cmp.Or(emptySince[g], op.Return)
			idle[i] = op.Call <= emptySince[g]+f.SessionTimeout+f.AssignInterval // crashed members may hold all shards
		}
	}
}
