package queuestages

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/project/queuestages/msg"
)

// This file checks that the generations and assignments of a consumer group follow its members.

// unsettledFor is how long the members of a group are unknown after a fault, or after an unserved join or leave. It allows
// 8 s for a delayed join to take effect, and then the session that this join starts.
const unsettledFor = 8*time.Second + sessionMost

// A consumerID names a consumer in a consumer group.
type consumerID struct{ group, member string }

// consumerOf returns the consumer that a request names. ok is false for a send or a read.
func consumerOf(in any) (_ consumerID, ok bool) {
	switch in := in.(type) {
	case msg.Join:
		return consumerID{in.Group, in.Member}, true
	case msg.Leave:
		return consumerID{in.Group, in.Member}, true
	}
	c, ok := claimOf(in)
	return consumerID{c.group, c.member}, ok
}

// evenShares fails if the numbers of shards of two members differ by more than 1 in a generation.
func (x *index) evenShares() history.Result {
	given := map[membership][]assignment{} // without member
	for _, a := range x.assignments() {
		if a.left {
			continue
		}
		generation := membership{group: a.group, generation: a.generation}
		for _, b := range given[generation] {
			if difference := len(a.shards) - len(b.shards); difference < -1 || difference > 1 {
				return violated("in generation %d of %s, %s gave %v to %s, and %s gave %v to %s; their shares may differ by at most 1",
					a.generation, a.group, b.op, b.shards, b.member, a.op, a.shards, a.member)
			}
		}
		given[generation] = append(given[generation], a)
	}
	return history.Passed("the shares of the members were even")
}

// additions fails if a join returns a generation in which its consumer was not a member. That is a generation from before
// the consumer's first request, or one that a leave of the consumer has returned.
func (x *index) additions() history.Result {
	firstCall := map[consumerID]*history.Op{}
	for i := range x.h.Ops {
		if id, ok := consumerOf(x.h.Ops[i].In); ok {
			firstCall[id] = cmp.Or(firstCall[id], &x.h.Ops[i])
		}
	}
	generations, leaves := map[string]watermark{}, map[membership]*history.Op{}
	for _, a := range x.assignments() {
		generations[a.group] = generations[a.group].raised(a.generation, a.op)
		if a.left {
			leaves[a.membership] = a.op
			continue
		}
		without := leaves[a.membership]
		if m := generations[a.group].before(firstCall[consumerID{a.group, a.member}].Call); m.value == a.generation {
			without = m.op
		}
		if without != nil {
			return violated("%s returned generation %d of %s, which %s had returned when %s was not a member; "+
				"adding a member must start a new generation", a.op, a.generation, a.group, without, a.member)
		}
	}
	return history.Passed("each new member started a generation")
}

// A roster holds the requests of one consumer group.
type roster struct {
	*index
	group    string
	requests map[string][]*history.Op // by consumer, in the order of their calls
	unserved []*history.Op            // joins and leaves
	faults   *history.History         // its windows include the time in which a late duplicate of a join may arrive
}

// followsMembers judges the periods in which the requests and the bounds of a session determine a group's members.
func (x *index) followsMembers() history.Result {
	rosters := map[string]*roster{}
	faults := judging.UntilLastCopy(x.h)
	for i := range x.h.Ops {
		op := &x.h.Ops[i]
		id, ok := consumerOf(op.In)
		if !ok {
			continue
		}
		if rosters[id.group] == nil {
			rosters[id.group] = &roster{index: x, group: id.group, requests: map[string][]*history.Op{}, faults: faults}
		}
		r := rosters[id.group]
		r.requests[id.member] = append(r.requests[id.member], op)
		if _, fenced := claimOf(op.In); !fenced && !served(op) {
			r.unserved = append(r.unserved, op)
		}
	}
	result := history.Passed("no consumer sent a request")
	for _, group := range slices.Sorted(maps.Keys(rosters)) {
		result = result.Or(rosters[group].stable()).Or(rosters[group].complete())
	}
	return result
}

// undisturbed reports whether the bounds of a session apply from the call of one operation to the return of another.
func (r *roster) undisturbed(from, to *history.Op) bool {
	mayApplyLate := func(op *history.Op) bool { return op.Call <= to.Return && from.Call <= op.Return+unsettledFor }
	faultFree := judging.FaultFree{Of: judging.Any, Grace: unsettledFor - sessionMost}
	return !slices.ContainsFunc(r.unserved, mayApplyLate) && faultFree.Between(r.faults, from.Call-sessionMost, to.Return)
}

// presence reports whether a consumer was definitely a member, or definitely no member, from the effect of one operation to
// the return of another. The period must be undisturbed.
func (r *roster) presence(consumer string, from, to *history.Op) (present, absent bool) {
	var staysUntil, goneAt time.Duration
	for _, op := range r.requests[consumer] {
		if op.Call > to.Return {
			break
		}
		succeeded := op.Outcome == history.OK
		switch op.In.(type) {
		case msg.Join:
			goneAt = op.Return + sessionMost
			if succeeded && (op == from || op.Return <= max(from.Call, staysUntil)) {
				staysUntil = op.Call + sessionLeast
			}
		case msg.Leave:
			staysUntil = 0
			if op == from {
				goneAt = 0
			} else if succeeded {
				goneAt = min(goneAt, op.Return)
			}
		default: // a poll or a commit may renew a session
			if op.Call < goneAt {
				goneAt = op.Return + sessionMost
			}
		}
	}
	return staysUntil >= to.Return, goneAt <= from.Call
}

// stable fails if the generation changed while no member could have been added or removed.
func (r *roster) stable() history.Result {
	first, last := map[int]*history.Op{}, map[int]*history.Op{} // by generation: the first reply and the last call that show it
	for _, op := range r.replied {
		if id, _ := consumerOf(op.In); id.group != r.group {
			continue
		}
		c, _ := claimOf(op.In)
		generation := c.generation
		if out, ok := op.Out.(msg.Assigned); ok {
			generation = out.Generation
		}
		first[generation] = cmp.Or(first[generation], op)
		if last[generation] == nil || last[generation].Call < op.Call {
			last[generation] = op
		}
	}
	generations, consumers := slices.Sorted(maps.Keys(first)), slices.Collect(maps.Keys(r.requests))
	for i := 1; i < len(generations); i++ {
		from, to := last[generations[i-1]], first[generations[i]]
		mayChange := func(consumer string) bool {
			present, absent := r.presence(consumer, from, to)
			return !present && !absent
		}
		// G1 and G2 report an old generation that follows a new one.
		if from.Call <= to.Return && r.undisturbed(from, to) && !slices.ContainsFunc(consumers, mayChange) {
			return violated("%s showed generation %d of %s, and %s showed generation %d, although no member had come or gone; "+
				"no fault was active, so a member stays for %s after a join",
				from, generations[i-1], r.group, to, generations[i], judging.Limit(sessionLeast))
		}
	}
	return history.Passed("the generation changed only with the members")
}

// complete fails if every possible member has received its assignment of a generation, and a shard is in none of them.
func (r *roster) complete() history.Result {
	joins := slices.DeleteFunc(r.assignments(), func(a assignment) bool { return a.left || a.group != r.group })
	given := map[membership][]string{}
	for _, a := range joins {
		given[a.membership] = a.shards
	}
	for _, a := range joins {
		if !r.undisturbed(a.op, a.op) {
			continue
		}
		var members, owned []string
		allKnown := true
		for consumer := range r.requests {
			if _, absent := r.presence(consumer, a.op, a.op); !absent {
				shards, known := given[membership{r.group, consumer, a.generation}]
				members = append(members, consumer)
				owned = append(owned, shards...)
				allKnown = allKnown && known
			}
		}
		slices.Sort(members)
		for _, shard := range r.shards {
			if allKnown && !slices.Contains(owned, shard) {
				return violated("no member owns %s in generation %d of %s; at %s, all consumers but %v had left, or had been silent for %s",
					shard, a.generation, r.group, a.op, members, judging.Limit(sessionMost))
			}
		}
	}
	return history.Passed("the members owned all shards")
}
