package queue

import (
	"math"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/anomaly"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/labs/internal/exempt"
	"faultlab/labs/internal/judging"
	q "faultlab/nodes/designs/queue"
	"faultlab/nodes/raftlog"
)

// This file judges how the consumers of a group share the shards (Q23), and the replies to long polls (Q24).

const (
	leftWithin = time.Second           // after a member leaves without faults, until others have its shards
	wokenUsual = 15 * time.Millisecond // the median time from an acknowledgement to the reply to a poll that waited for it
	waitLeast  = 5 * time.Millisecond  // a poll that was called this long before an acknowledgement had to wait
)

// shared judges Q23. Within one generation, all members' assignments come from the same list.
func (j *judge) shared(h *history.History) history.Result {
	type generation struct {
		home, group string
		number      uint64
	}
	owners := map[generation]map[q.Shard]string{}
	sizes := map[generation][2]int{}   // the fewest and the most shards of a member
	joined := map[q.Join]*history.Op{} // each member's last acknowledged join, until it leaves
	type left struct {
		generation
		op int
	}
	var gone []left
	lists, alone := 0, 0
	used := newUntil(h)
	for _, i := range j.facts(h).returns() {
		op := &h.Ops[i]
		out, ok := op.Out.(q.Assigned)
		if in, leaves := op.In.(q.Leave); leaves {
			g := generation{in.Home, in.Group, out.Generation}
			join := joined[q.Join(in)]
			delete(joined, q.Join(in)) // a second leave removes no member
			// A promotion ends all memberships. A coordinator replies before the change is logged, so a new one may miss it.
			isMember := ok && join != nil && regime(join.Out.(q.Assigned).Generation) == regime(out.Generation)
			recovered := op.Phase == history.Recovery && op.Call > h.Healed+j.healthy
			if isMember && recovered && op.Call-join.Return < leftWithin &&
				j.facts(h).handOvers(in.Home, join.Call, op.Return+askedOnce) == 0 {
				gone = append(gone, left{g, i})
			}
			continue
		}
		if !ok {
			continue
		}
		in := op.In.(q.Join)
		g := generation{in.Home, in.Group, out.Generation}
		joined[in] = op
		for _, l := range gone {
			if l.home == g.home && l.group == g.group && op.Call > h.Ops[l.op].Return+leftWithin && g.number <= l.number {
				return refute(h, []int{l.op, i},
					"shows group %s of keyspace %s still in generation %d, %s after a consumer left it",
					g.group, g.home, g.number, op.Call-h.Ops[l.op].Return).As(anomaly.Unfinished)
			}
		}
		if op.Return < used[consumerGroup{in.Home, in.Group}] {
			taken := 0
			for _, c := range out.Shards {
				from, to, _ := c.Shard.Span()
				taken += int(to) - int(from) + 1
			}
			if alone++; taken != 1<<16 {
				return refute(h, []int{i},
					"made the client the only consumer of a new group, but its shards cover only %d of %d hashes",
					taken, 1<<16).As(anomaly.Imbalance)
			}
		}
		of := owners[g]
		if of == nil {
			of = map[q.Shard]string{}
			owners[g], sizes[g] = of, [2]int{len(out.Shards), len(out.Shards)}
		}
		for _, c := range out.Shards {
			if who, known := of[c.Shard]; known && who != in.Member {
				return refute(h, []int{i},
					"assigned shard %s to consumer %s in generation %d of group %s, in which consumer %s already had that shard",
					c.Shard, in.Member, g.number, in.Group, who).As(anomaly.ConflictingOwners)
			}
			of[c.Shard] = in.Member
		}
		s := sizes[g]
		s = [2]int{min(s[0], len(out.Shards)), max(s[1], len(out.Shards))}
		if sizes[g] = s; s[1]-s[0] > 1 {
			return refute(h, []int{i}, "shows that in generation %d of group %s, one consumer has %s and another has %d",
				g.number, in.Group, plural.Count(s[0], "shard"), s[1]).As(anomaly.Imbalance)
		}
		lists++
	}
	r := history.Passed("all %d shard assignments were balanced and did not overlap; %d of them were in groups with a "+
		"single consumer", lists, alone)
	return judging.Enough(r, lists, 50, "joins were answered")
}

// newUntil returns, for each consumer group, the time until which it got only the joins of one member.
func newUntil(h *history.History) map[consumerGroup]time.Duration {
	founders, until := map[consumerGroup]string{}, map[consumerGroup]time.Duration{}
	for i := range h.Ops {
		var g consumerGroup
		switch in := h.Ops[i].In.(type) {
		case q.Join:
			g = consumerGroup{in.Home, in.Group}
			if _, known := until[g]; !known {
				founders[g], until[g] = in.Member, math.MaxInt64
			}
			if founders[g] == in.Member {
				continue
			}
		case q.Poll:
			g = consumerGroup{in.Home, in.Group}
		case q.Commit:
			g = consumerGroup{in.Home, in.Group}
		default:
			continue
		}
		until[g] = min(until[g], h.Ops[i].Call)
	}
	return until
}

// inOrderOfReturn returns the indices of all operations, sorted by return time.
func inOrderOfReturn(h *history.History) []int {
	list := make([]int, len(h.Ops))
	for i := range list {
		list[i] = i
	}
	slices.SortStableFunc(list, func(a, b int) int { return int(h.Ops[a].Return - h.Ops[b].Return) })
	return list
}

// waited judges Q24: a long poll waits, but only until there is a record.
func (j *judge) waited(h *history.History) (result history.Result) {
	var tally exempt.Tally
	defer tally.AddTo(&result)
	f := j.facts(h)
	acks := f.acks()
	empty := 0
	var delays []time.Duration
	for i := range h.Ops {
		op := &h.Ops[i]
		in, is := op.In.(q.Poll)
		out, ok := records(op)
		if !is || !ok || in.WaitMs == 0 || op.Call < h.Healed+j.healthy {
			continue
		}
		if tally.Request(op, noPromotion, f.changed(in.Home, op.Call-promotionKnown, op.Return)) {
			continue
		}
		took, wait := op.Return-op.Call, time.Duration(in.WaitMs)*time.Millisecond
		if len(out.Records) == 0 && !out.Sealed {
			if empty++; took < wait-j.Tick-2*waitLeast {
				return refute(h, []int{i}, "for shard %s returned no records after %s, but should have waited for %s",
					in.Shard, took, wait).
					As(anomaly.WrongReply)
			}
		}
		if n := len(out.Records); n > 0 {
			list := acks[in.Shard]
			at := slices.IndexFunc(list, func(a ack) bool { return a.seq >= out.Records[0].Seq })
			if at >= 0 && list[at].at > op.Call+waitLeast {
				delays = append(delays, op.Return-list[at].at)
			}
		}
	}
	if median, above := medianAbove(delays, wokenUsual); above {
		return refute(h, nil, "in %d long polls, the median delay from acknowledgement to reply was %s; the limit is %s",
			len(delays), median, wokenUsual).As(anomaly.HighLatency)
	}
	r := history.Passed("%s waited until the timeout, and %d until a record arrived", plural.Count(empty, "poll"), len(delays))
	return judging.EnoughFaultFree(h, r, empty+len(delays), 10, "polls had to wait after recovery")
}

// handOvers returns the most changes of leader that any one group had between two times, in the region that served a keyspace
// then.
func (f *facts) handOvers(home string, from, to time.Duration) (most int) {
	region, _ := f.served(home, from)
	times := map[string]int{}
	for _, e := range f.turns {
		if b, is := e.Event.(raftlog.Leads); is && from <= e.At && e.At <= to && b.Group != q.Directory && labs.RegionOf(e.Node) == region {
			times[b.Group]++
			most = max(most, times[b.Group])
		}
	}
	return most
}

// recalled judges Q25: a retry gets its original offset while it is within its producer's deduplication window.
func (j *judge) recalled(h *history.History) history.Result {
	f := j.facts(h)
	turn := make(map[id]int, len(h.Ops)/2)
	last := map[string]int{}
	again := 0
	for i := range h.Ops {
		op := &h.Ops[i]
		in, ok := op.In.(q.Send)
		if !ok || isInvalid(in) {
			continue
		}
		name := id{in.Producer, in.Number}
		at, known := turn[name]
		if !known {
			last[in.Producer]++
			turn[name] = last[in.Producer]
			if f.names[name].tail { // a resend may append it in several parts, each of which takes a slot of the window
				last[in.Producer] += (len(in.Values) + j.ResendBatch - 2) / j.ResendBatch
			}
			continue
		}
		n := f.names[name]
		if op.Out == nil || !n.placed || n.tail || last[in.Producer]-at >= j.DedupWindow {
			continue
		}
		again++
		if overQuota(op) && f.knownToLeader(n, op) {
			return refute(h, []int{n.op, i}, "repeated the acknowledged record %s, but was refused for the quota", name)
		}
		if no, is := op.Out.(q.NotNow); is && no.Why == q.TooOld {
			r := refute(h, []int{i},
				"repeated record %s and was rejected as too old, but its producer had made only %s since",
				name, plural.Count(last[in.Producer]-at, "send"))
			return judging.Against(h, r, &h.Ops[n.op])
		}
	}
	return judging.Enough(history.Passed("none of %d retried sends was rejected as too old within the deduplication "+
		"window", again), again, 10, "sends were repeated")
}
