package queue

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	q "faultlab/nodes/queue"
	"faultlab/nodes/raftlog"
)

// This file judges how the consumers of a group share the work (Q23), and what is told to those that wait (Q24).

const (
	leftWithin = time.Second           // after a member left in calm, others have its shards
	wokenUsual = 15 * time.Millisecond // from an acknowledgement to the answer of half of the polls that waited for it
	waitLeast  = 5 * time.Millisecond  // a poll that came so long before that had to wait
	tooEarly   = 60 * time.Millisecond // a poll that waits in vain may come back so much before its time: a tick and the way
)

// shared judges Q23. Under one generation all members are told of one list.
func (j *judge) shared(h *history.History) history.Result {
	type generation struct {
		home, group string
		number      uint64
	}
	type member struct {
		generation
		name string
	}
	owners := map[generation]map[q.Shard]string{}
	sizes := map[generation][2]int{} // the fewest and the most shards of a member
	joined := map[member]*history.Op{}
	type left struct {
		generation
		op int
	}
	var gone []left
	lists, alone := 0, 0
	for _, i := range inOrderOfReturn(h) {
		op := &h.Ops[i]
		out, ok := op.Out.(q.Assigned)
		if !ok {
			continue
		}
		if in, leaves := op.In.(q.Leave); leaves {
			g := generation{in.Home, in.Group, out.Generation}
			// A promotion ends all memberships. A coordinator answers before its log has the change, so that a new one may miss it.
			join := joined[member{generation{in.Home, in.Group, regime(out.Generation)}, in.Member}]
			if join != nil && op.Call-join.Return < leftWithin && op.Phase == history.Recovery && op.Call > h.Healed+healthy &&
				j.facts(h).handOvers(in.Home, join.Call, op.Return+askedOnce) == 0 {
				gone = append(gone, left{g, i})
			}
			continue
		}
		in := op.In.(q.Join)
		g := generation{in.Home, in.Group, out.Generation}
		joined[member{generation{in.Home, in.Group, regime(out.Generation)}, in.Member}] = op
		for _, l := range gone {
			if l.home == g.home && l.group == g.group && op.Call > h.Ops[l.op].Return+leftWithin && g.number <= l.number {
				return history.Refuted([]int{l.op, i}, "operation %d took a member out of group %s of keyspace %s, and %v later the group is in the same generation, %d (operation %d)",
					l.op, g.group, g.home, (op.Call - h.Ops[l.op].Return).Round(time.Millisecond), g.number, i)
			}
		}
		if isOwn(in.Group) {
			taken := 0
			for _, c := range out.Shards {
				from, to, _ := c.Shard.Span()
				taken += int(to) - int(from) + 1
			}
			if alone++; taken != 1<<16 {
				return history.Refuted([]int{i}, "operation %d joined a group of which nobody else is a member, and which has read nothing, and was to read shards with %d of %d hashes", i, taken, 1<<16)
			}
		}
		of := owners[g]
		if of == nil {
			of = map[q.Shard]string{}
			owners[g], sizes[g] = of, [2]int{len(out.Shards), len(out.Shards)}
		}
		for _, c := range out.Shards {
			if who, known := of[c.Shard]; known && who != in.Member {
				return history.Refuted([]int{i}, "operation %d was told that %s is for member %s of group %s to read, under generation %d, under which %s had it", i, c.Shard, in.Member, in.Group, g.number, who)
			}
			of[c.Shard] = in.Member
		}
		s := sizes[g]
		s = [2]int{min(s[0], len(out.Shards)), max(s[1], len(out.Shards))}
		if sizes[g] = s; s[1]-s[0] > 1 {
			return history.Refuted([]int{i}, "under generation %d of group %s of keyspace %s one member has %d shards to read, and another one %d", g.number, in.Group, in.Home, s[0], s[1])
		}
		lists++
	}
	return judging.Enough(history.Passed("all of %d times members were told what to read, no two had one shard; %d times one was alone", lists, alone), lists, 50, "members were told what to read")
}

// isOwn says that a group is one with a single member.
func isOwn(group string) bool {
	return len(group) > len(ownGroup) && group[:len(ownGroup)+1] == ownGroup+" "
}

// inOrderOfReturn is all operations by when they returned.
func inOrderOfReturn(h *history.History) []int {
	list := make([]int, len(h.Ops))
	for i := range list {
		list[i] = i
	}
	slices.SortStableFunc(list, func(a, b int) int { return int(h.Ops[a].Return - h.Ops[b].Return) })
	return list
}

// waited judges Q24: a poll that is to wait does, and no longer than until there is something.
func (j *judge) waited(h *history.History) history.Result {
	f := j.facts(h)
	acks := f.acks()
	empty := 0
	var delays []time.Duration
	for i := range h.Ops {
		op := &h.Ops[i]
		in, is := op.In.(q.Poll)
		out, ok := records(op)
		if !is || !ok || in.WaitMs == 0 || op.Call < h.Healed+healthy || f.changed(in.Home, op.Call-electedWithin, op.Return) {
			continue
		}
		took, wait := op.Return-op.Call, time.Duration(in.WaitMs)*time.Millisecond
		if len(out.Records) == 0 && !out.Sealed {
			if empty++; took < wait-tooEarly {
				return history.Refuted([]int{i}, "operation %d was to wait %v for records of %s, and was told after %v that there are none", i, wait, in.Shard, took.Round(time.Millisecond))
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
	slices.Sort(delays)
	if n := len(delays); n >= 10 && delays[n/2] > wokenUsual {
		return history.Refuted(nil, "half of %d polls that waited for a record in calm were answered %v or more after it was acknowledged; %v is promised", n, delays[n/2].Round(time.Millisecond), wokenUsual)
	}
	if empty+len(delays) < 2 {
		return judging.Missing(h, "only %d polls had to wait in calm", empty+len(delays))
	}
	return history.Passed("%d polls waited in calm until their time was over, and %d until there was something", empty, len(delays))
}

// changed says that a keyspace was promoted between two times.
func (f *facts) changed(home string, from, to time.Duration) bool {
	return slices.ContainsFunc(f.promotions[home], func(p promotion) bool { return from < p.at && p.at < to })
}

// handOvers is the most changes of leader that one group had between two times, in the region that served a keyspace then.
func (f *facts) handOvers(home string, from, to time.Duration) (most int) {
	region, _ := f.served(home, from)
	times := map[string]int{}
	for i := range f.h.Events {
		e := &f.h.Events[i]
		if b, is := e.Event.(raftlog.Leads); is && from <= e.At && e.At <= to && b.Group != q.Directory && labs.RegionOf(e.Node) == region {
			times[b.Group]++
			most = max(most, times[b.Group])
		}
	}
	return most
}

// recalled judges Q25: what is asked for again is told its place, for as long as it is among the last sends of its producer.
func (j *judge) recalled(h *history.History) history.Result {
	f := j.facts(h)
	turn := make(map[id]int, len(h.Ops)/2)
	last := map[string]int{}
	again := 0
	for i := range h.Ops {
		op := &h.Ops[i]
		in, ok := op.In.(q.Send)
		if !ok || senseless(in) {
			continue
		}
		name := id{in.Producer, in.Number}
		at, known := turn[name]
		if !known {
			last[in.Producer]++
			turn[name] = last[in.Producer]
			continue
		}
		n := f.names[name]
		if op.Out == nil || !n.placed || n.tail || last[in.Producer]-at >= q.Window {
			continue
		}
		again++
		if no, is := op.Out.(q.NotNow); is && no.Why == q.TooOld {
			return history.Refuted([]int{i}, "operation %d asked again for number %d of producer %s, which stands at %s and is the %d. last of its sends, and was told: %s", i, in.Number, in.Producer, n.at, last[in.Producer]-at+1, no.Why)
		}
	}
	return judging.Enough(history.Passed("all of %d sends that were asked for again were remembered", again), again, 10, "sends were asked for again")
}
