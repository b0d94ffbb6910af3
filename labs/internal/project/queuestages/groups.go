package queuestages

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/project/queuestages/msg"
)

// A session must last at least sessionLeast after a join, and must have ended sessionMost after it.
const (
	sessionLeast = 2 * time.Second
	sessionMost  = 5 * time.Second
)

// groupGuarantees returns the guarantees about consumer groups.
func (s setup) groupGuarantees() []labs.Guarantee {
	rebalances := s.guarantee("G4", "rebalances",
		fmt.Sprintf("Without faults, a consumer that stops sending heartbeats is removed after %s to %s. "+
			"The members share all shards evenly, and the generation changes only when a member is added or removed.",
			judging.Limit(sessionLeast), judging.Limit(sessionMost)),
		func(x *index) history.Result { return x.followsMembers().Or(x.rebalances()) })
	rebalances.Class = labs.ClassLiveness
	return []labs.Guarantee{
		s.guarantee("G1", "one-owner",
			"Within one generation of a consumer group, each consumer's shards are fixed and no shard has two "+
				"owners. The members' numbers of shards differ by at most 1. "+
				"The generation number never decreases, and it increases when a consumer is added or leaves.",
			func(x *index) history.Result {
				owners := x.oneOwner()
				if owners.Verdict == history.Fail {
					return owners
				}
				return x.evenShares().Or(x.additions()).Or(owners)
			}),
		s.guarantee("G2", "fenced",
			"A poll or commit is refused if and only if its generation is not the consumer group's current one, "+
				"or the consumer does not own the shard.",
			(*index).fenced),
		s.guarantee("G3", "cursors",
			"A consumer group's cursor (its committed position in a shard) never moves back. "+
				"Only an accepted commit moves it.",
			(*index).cursors),
		rebalances,
	}
}

// A membership is a member of a consumer group in one generation.
type membership struct {
	group, member string
	generation    int
}

// A claim records the shard, the consumer and the group generation of one poll or commit request.
type claim struct {
	membership
	shard string
}

func claimOf(in any) (claim, bool) {
	switch in := in.(type) {
	case msg.Poll:
		return claim{membership{in.Group, in.Member, in.Generation}, in.Shard}, true
	case msg.Commit:
		return claim{membership{in.Group, in.Member, in.Generation}, in.Shard}, true
	}
	return claim{}, false
}

// An assignment is a reply to a join or a leave.
type assignment struct {
	membership
	shards []string // sorted
	left   bool
	op     *history.Op
}

// assignments returns the replies to joins and leaves in the order of their arrival. A group that no consumer has joined
// may call its generation 0 or 1, and the result has 0 for both.
func (x *index) assignments() (all []assignment) {
	firstJoin := map[string]*history.Op{} // by consumer group
	for _, op := range x.replied {
		out, _ := op.Out.(msg.Assigned)
		switch in := op.In.(type) {
		case msg.Join:
			firstJoin[in.Group] = cmp.Or(firstJoin[in.Group], op)
			all = append(all, assignment{membership{in.Group, in.Member, out.Generation}, slices.Sorted(slices.Values(shardsOf(out))), false, op})
		case msg.Leave:
			if join := firstJoin[in.Group]; out.Generation == 1 && (join == nil || join.Return > op.Call) {
				out.Generation = 0
			}
			all = append(all, assignment{membership{in.Group, in.Member, out.Generation}, nil, true, op})
		}
	}
	return all
}

func (x *index) oneOwner() history.Result {
	generations := map[string]watermark{}
	first, owners := map[membership]assignment{}, map[claim]assignment{}
	for _, a := range x.assignments() {
		if m := generations[a.group].before(a.op.Call); a.generation < m.value {
			return violated("%s returned generation %d of %s, but %s had already returned generation %d",
				a.op, a.generation, a.group, m.op, m.value)
		}
		generations[a.group] = generations[a.group].raised(a.generation, a.op)
		f, seen := first[a.membership]
		switch {
		case a.left && seen:
			return violated("%s returned generation %d of %s, in which %s was a member according to %s; a leave must start a new generation",
				a.op, a.generation, a.group, a.member, f.op)
		case a.left:
			continue
		case seen && !slices.Equal(f.shards, a.shards):
			return violated("in generation %d of %s, %s owns %v according to %s, but %v according to %s; a new assignment needs a new generation",
				a.generation, a.group, a.member, f.shards, f.op, a.shards, a.op)
		}
		first[a.membership] = a
		for _, shard := range a.shards {
			owned := claim{membership{group: a.group, generation: a.generation}, shard}
			if o, taken := owners[owned]; taken && o.member != a.member {
				return violated("in generation %d of %s, %s gave %s to %s, and %s gave it to %s",
					a.generation, a.group, o.op, shard, o.member, a.op, a.member)
			}
			owners[owned] = a
		}
	}
	return enough(len(owners), 10, "shard assignment", "had one owner each")
}

func (x *index) fenced() history.Result {
	generations := map[string]watermark{}
	given := map[membership]assignment{}
	lastSeen := map[membership]*history.Op{} // the last join to be called that returned a generation; without member
	for _, a := range x.assignments() {
		generations[a.group] = generations[a.group].raised(a.generation, a.op)
		if a.left {
			continue
		}
		given[a.membership] = a
		if g := (membership{group: a.group, generation: a.generation}); lastSeen[g] == nil || lastSeen[g].Call < a.op.Call {
			lastSeen[g] = a.op
		}
	}
	accepted, refused := 0, 0
	for i := range x.h.Ops {
		op := &x.h.Ops[i]
		c, _ := claimOf(op.In)
		a, known := given[c.membership]
		owns := slices.Contains(a.shards, c.shard)
		issued := generations[c.group].before(op.Call+1).value >= c.generation
		switch {
		case !known, !issued && isRefusal(op.Out): // a future generation may have started after the refusal
		case op.Outcome == history.OK:
			if m := generations[c.group].before(op.Call); m.value > c.generation {
				return violated("%s was accepted from %s in generation %d of %s, but %s had already returned generation %d",
					op, c.member, c.generation, c.group, m.op, m.value)
			}
			if accepted++; !owns {
				return violated("%s was accepted for %s, but %s owns only %v according to %s", op, c.shard, c.member, a.shards, a.op)
			}
		case isRefusal(op.Out):
			refused++
			if join := lastSeen[membership{group: c.group, generation: c.generation}]; owns && op.Before(join) {
				return violated("%s was refused, but %s owns %s in generation %d of %s, which was still current at %s",
					op, c.member, c.shard, c.generation, c.group, join)
			}
		}
	}
	if r := x.strangers(generations); r.Verdict == history.Fail {
		return r
	}
	if r := x.handovers(); r.Verdict == history.Fail {
		return r
	}
	return enough(accepted, 10, "accepted request", fmt.Sprintf("came from current owners, and %d were refused", refused))
}

// strangers fails if a poll or commit was accepted from a consumer that had never joined, or in a generation that had
// not started. The parameter generations holds the replies of each consumer group.
func (x *index) strangers(generations map[string]watermark) history.Result {
	firstJoin := map[consumerID]*history.Op{} // that may have taken effect
	for i := range x.h.Ops {
		op := &x.h.Ops[i]
		if in, ok := op.In.(msg.Join); ok && op.Outcome != history.Failed {
			id := consumerID{in.Group, in.Member}
			firstJoin[id] = cmp.Or(firstJoin[id], op)
		}
	}
	for _, op := range x.replied {
		c, fenced := claimOf(op.In)
		switch join := firstJoin[consumerID{c.group, c.member}]; {
		case !fenced:
		case join == nil || join.Call > op.Return:
			return violated("%s was accepted from %s, which had never joined %s", op, c.member, c.group)
		case c.generation < 1:
			return violated("%s was accepted in generation %d of %s, in which no member owns a shard", op, c.generation, c.group)
		case c.generation > generations[c.group].before(op.Call+1).value:
			for _, a := range x.assignments() {
				if a.group == c.group && a.generation < c.generation && op.Before(a.op) {
					return violated("%s was accepted in generation %d of %s, which had not started: %s later returned generation %d",
						op, c.generation, c.group, a.op, a.generation)
				}
			}
		}
	}
	return history.Passed("only members were served, and only in generations that had started")
}

// A cursorID names a consumer group's cursor in a shard.
type cursorID struct{ group, shard string }

// handovers fails if a commit was accepted after a later generation had been given the cursor. Unlike the real-time
// check, it also finds a commit that overlaps the join.
func (x *index) handovers() history.Result {
	accepted := map[cursorID][]*history.Op{}
	for _, op := range x.replied {
		if in, ok := op.In.(msg.Commit); ok {
			id := cursorID{in.Group, in.Shard}
			accepted[id] = append(accepted[id], op)
		}
	}
	for _, a := range x.assignments() {
		for _, cursor := range a.op.Out.(msg.Assigned).Shards {
			for _, op := range accepted[cursorID{a.group, cursor.Shard}] {
				// A commit that ended before the join started is reported by guarantee G3 (cursors) instead.
				if in := op.In.(msg.Commit); in.Generation < a.generation && in.Seq > cursor.Seq && !op.Before(a.op) {
					return violated("%s moved the cursor of %s in %s to %d in generation %d, after %s had given the cursor %d to generation %d",
						op, a.group, cursor.Shard, in.Seq, in.Generation, a.op, cursor.Seq, a.generation)
				}
			}
		}
	}
	return history.Passed("no previous owner moved a cursor after its shard was reassigned")
}

func (x *index) cursors() history.Result {
	type value struct {
		cursorID
		seq int
	}
	requested := map[value]*history.Op{} // the first commit that may have taken effect
	for i := range x.h.Ops {
		op := &x.h.Ops[i]
		if in, ok := op.In.(msg.Commit); ok && op.Outcome != history.Failed {
			v := value{cursorID{in.Group, in.Shard}, in.Seq}
			requested[v] = cmp.Or(requested[v], op)
		}
	}
	known, commits := map[cursorID]watermark{}, 0
	for _, op := range x.replied {
		var shown []value
		switch in := op.In.(type) {
		case msg.Join:
			for _, c := range op.Out.(msg.Assigned).Shards {
				shown = append(shown, value{cursorID{in.Group, c.Shard}, c.Seq})
			}
		case msg.Commit:
			seq := op.Out.(msg.Committed).Seq
			if commits++; seq < in.Seq {
				return violated("%s committed position %d of %s, but returned the cursor %d", op, in.Seq, in.Shard, seq)
			}
			shown = []value{{cursorID{in.Group, in.Shard}, seq}}
		}
		for _, v := range shown {
			if commit := requested[v]; v.seq != 0 && (commit == nil || commit.Call > op.Return) {
				return violated("%s returned the cursor %d of %s in %s, but no commit of that position could have been accepted by then",
					op, v.seq, v.group, v.shard)
			}
			if m := known[v.cursorID].before(op.Call); v.seq < m.value {
				return violated("%s returned the cursor %d of %s in %s, but %s had already returned %d",
					op, v.seq, v.group, v.shard, m.op, m.value)
			}
			known[v.cursorID] = known[v.cursorID].raised(v.seq, op)
		}
	}
	return enough(commits, 10, "accepted commit", "moved no cursor back")
}

// rebalances judges the final phase up to each group's first leave. One member of each group joins once, and the others
// keep joining. A node that does not serve those joins violates R1.
func (x *index) rebalances() history.Result {
	joins, closed := map[string][]assignment{}, map[string]bool{}
	for _, a := range x.assignments() {
		switch {
		case a.op.Phase != history.Final || closed[a.group]:
		case a.left:
			closed[a.group] = true
		default:
			joins[a.group] = append(joins[a.group], a)
		}
	}
	if len(joins) == 0 {
		return history.Doubted("no join succeeded at the end of the run")
	}
	for _, group := range slices.Sorted(maps.Keys(joins)) {
		if r := x.settled(group, joins[group]); r.Verdict != history.Pass {
			return r
		}
	}
	return history.Passed("%s rebalanced after a member stopped sending heartbeats",
		plural.Count(len(joins), "consumer group"))
}

// settled judges the final joins of one group.
func (x *index) settled(group string, joins []assignment) history.Result {
	latest, active := map[string]assignment{}, map[string]bool{}
	var changed time.Duration // by then, each member had joined and the silent one had stopped
	for _, a := range joins {
		previous, again := latest[a.member]
		if !again {
			changed = a.op.Return
		} else if active[a.member] = true; a.op.Return-previous.op.Call > sessionLeast {
			return history.Scarce("two successful joins of %s were more than %s apart, so its session may have ended",
				a.member, judging.Limit(sessionLeast))
		}
		latest[a.member] = a
	}
	late := slices.DeleteFunc(slices.Clone(joins), func(a assignment) bool { return a.op.Call < changed+sessionMost })
	if len(late) == 0 {
		return history.Scarce("no member of %s joined %s after the last change of members", group, judging.Limit(sessionMost))
	}
	for _, a := range late {
		if a.generation != late[0].generation {
			return violated("%s returned generation %d of %s, and %s returned generation %d, although no member had come or gone for %s",
				late[0].op, late[0].generation, group, a.op, a.generation, judging.Limit(sessionMost))
		}
	}
	var owned []string
	for _, member := range slices.Sorted(maps.Keys(active)) {
		if latest[member].op.Call < changed+sessionMost {
			return history.Scarce("the joins of %s failed at the end of the run", member)
		}
		owned = append(owned, latest[member].shards...)
	}
	for _, shard := range x.shards {
		if !slices.Contains(owned, shard) {
			return violated("no active member of %s owns %s at %s, although the other members had been silent for %s",
				group, shard, late[len(late)-1].op, judging.Limit(sessionMost))
		}
	}
	for _, a := range late {
		if n := len(a.shards) * len(active); n <= len(x.shards)-len(active) || n >= len(x.shards)+len(active) {
			return violated("%s gave %d of %d shards to %s, but %s has %s; their shares may differ by at most 1",
				a.op, len(a.shards), len(x.shards), a.member, group, plural.Count(len(active), "active member"))
		}
	}
	return history.Passed("the consumer group reached a stable assignment")
}
