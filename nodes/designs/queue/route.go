package queue

import (
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/replicated"
	"faultlab/nodes/wire"
)

// patience returns a node's retry timeout and total timeout for a request. A poll gets longer ones, because it may wait for
// records. A result of 0 selects the default. node.ask adds the time that slow disks need.
func patience(request any) (silence, whole time.Duration) {
	if _, is := request.(confirmPassed); is {
		return 0, confirmTicks * tick
	}
	switch request.(type) {
	case gauge, Freeze, Survey, Takeover, probeDirectory, revoke: // a failover must also end over a slow link
		return 0, slowTicks * tick
	}
	if _, is := request.(Commit); is { // to reject an unknown shard, a gateway may have to find four remote leaders
		return 0, (giveUpTicks + farTicks) * tick
	}
	b, is := request.(Poll)
	if !is {
		return 0, 0
	}
	held := max(claimTicks, min(b.WaitMs, maxWaitMs)/int(tick.Milliseconds()))
	return time.Duration(farTicks+held) * tick, time.Duration(giveUpTicks+held) * tick
}

const (
	farTicks    = 8  // a gateway retries after this many ticks without a reply, beyond a poll's wait
	giveUpTicks = 18 // and gives up after this many, just before the client does
	slowTicks   = 60 // a promotion waits this long for the reply of a group
	frozenTicks = 14 // a gateway retries a send to a frozen group this long, so that it can reply before it gives up
)

// A route finds the group for a request. The group is in region or, if that is "", in the region that serves the keyspace. It
// is the group with the number fixed, or else the one that holds shard, or else the one that covers hash.
type route struct {
	n      *node
	body   any
	region string
	home   string
	fixed  int
	shard  Shard
	hash   uint16
	turn   int // groups that did not know the shard

	generation uint64    // of a poll or commit
	arrived    time.Time // of a send
}

// accept validates and routes a client or admin request about a shard or a keyspace.
func (n *node) accept(env nodes.Env, from nodes.ID, body any) {
	r := &route{n: n, body: body}
	switch b := body.(type) {
	case Send:
		if b.Number == 0 || b.Number > 1<<62 || len(b.Values) == 0 {
			env.Send(from, Refused{Why: "a send has a number, from 1 to 2^62, and values"})
			return
		}
		r.home, r.hash = b.Home, HashOf(b.Key)
		r.arrived = env.Now()
	case Poll:
		r.home, r.shard = b.Shard.Home(), b.Shard
		r.generation = b.Generation
	case Commit:
		r.home, r.shard = b.Shard.Home(), b.Shard
		r.generation = b.Generation
	case Read:
		r.home, r.shard, r.region = b.Shard.Home(), b.Shard, n.region
	case Flip:
		r.home, r.shard, r.region = b.Shard.Home(), b.Shard, n.region
	case Join:
		r.home, r.fixed = b.Home, numberOf(b.Group)
	case Leave:
		r.home, r.fixed = b.Home, numberOf(b.Group)
	case Deliver:
		r.home, r.fixed = b.Home, numberOf(b.Home)
	case Effects:
		r.home, r.fixed = b.Home, numberOf(b.Home)
	case Split:
		at, _ := spanOf(b.Range)
		r.home, r.hash = at.home, at.middle()
	case Merge:
		at, _ := spanOf(b.Left)
		r.home, r.hash = at.home, at.to
	default:
		return
	}
	switch body.(type) {
	case Poll, Commit, Read, Flip:
		if !r.shard.possible() {
			env.Send(from, Refused{Why: "there is no such shard; describe lists the ranges and epochs"})
			return
		}
	}
	if n.atlas[r.home] == nil {
		env.Send(from, Refused{Why: "there is no such keyspace"})
		return
	}
	n.groups.Seek(env, r, body, func(env nodes.Env, answer any) { n.tell(env, from, body, answer) })
}

// manage routes an admin request about a group.
func (n *node) manage(env nodes.Env, from nodes.ID, group string, body any) {
	n.ask(env, group, body, func(env nodes.Env, answer any) { n.tell(env, from, body, answer) })
}

// tell forwards an answer to the client. If there is no answer it reports that, unless the request may have had an effect that
// makes this unsafe.
func (n *node) tell(env nodes.Env, client nodes.ID, request, answer any) {
	if r, is := answer.(tentativeRefusal); is {
		n.refuse(env, client, r)
		return
	}
	if s, is := answer.(settled); is {
		n.confirming(env, client, s.Home)(env, s.Generation, s.reply())
		return
	}
	_, none := answer.(NotNow)
	switch request.(type) {
	case Split, Merge, SnapshotNow, replicated.HandOver:
		if none || answer == nil {
			answer = NotYet{Why: "no leader has answered"}
		}
	case RemoveRegion:
		if none || answer == nil {
			answer = NotYet{Why: noDirectory}
		}
	case Join, Leave:
		if answer == nil {
			answer = wire.Error{Code: wire.Timeout, Text: "the coordinator did not answer in time"}
		}
	case Poll, Read, Effects:
		if answer == nil {
			answer = NotNow{Why: "no leader has taken it"}
		}
	}
	if answer != nil {
		env.Send(client, answer)
	}
}

// changes reports whether a request may have a lasting effect.
func changes(request any) bool {
	switch request.(type) {
	case Poll, Read, Effects:
		return false
	}
	return true
}

// Group implements replicated.Route.
func (r *route) Group() string {
	region := r.region
	if region == "" {
		region = r.n.serving(r.home)
	}
	number := 0
	switch {
	case r.fixed > 0:
		return name(region, r.fixed)
	case r.shard == (Shard{}):
		number = r.n.atlas[r.home].find(r.hash)
	default:
		number = r.n.numberOf(r.home, r.shard)
	}
	return name(region, (number-1+r.turn)%r.n.layout.perRegion+1)
}

// Heard implements replicated.Route. It reports that a request had no effect only if no other attempt can have had one.
func (r *route) Heard(env nodes.Env, answer any, unsure bool) (any, replicated.Next) {
	switch b := answer.(type) {
	case Taken:
		if b.Generation < r.n.known.keyspace(r.home).Generation {
			env.Reached("queue: an acknowledgement of before a promotion came too late")
			return nil, replicated.Again
		}
		return b.At, replicated.End
	case Elsewhere:
		tried := r.Group()
		if b.Frozen && env.Now().Sub(r.arrived) >= frozenTicks*tick {
			answer = NotNow{Why: "group " + tried + " is frozen until the directory completes or revokes a promotion"}
			break
		}
		for _, l := range b.Known {
			if a := r.n.atlas[l.Shard.Home()]; a != nil {
				a.learn(l)
			}
		}
		if r.shard == (Shard{}) {
			return nil, replicated.Elsewhere
		}
		if r.Group() != tried { // the reply gave a better guess
			r.turn = 0
			return nil, replicated.Elsewhere
		}
		if r.turn++; r.turn < r.n.layout.perRegion {
			return nil, replicated.Elsewhere
		}
		answer = NotNow{Why: "no group knows this shard"}
		if promotionsIn(r.generation) > r.n.known.keyspace(r.home).Generation {
			answer = NotNow{Why: "no group knows this generation; use the one that join returns"}
		}
	case Refused:
		// Another attempt of a commit may have preceded the newer generation.
		if _, commit := r.body.(Commit); !commit {
			return b, replicated.End
		}
	case NotNow:
	default:
		return b, replicated.End
	}
	if unsure && changes(r.body) {
		return nil, replicated.End
	}
	return answer, replicated.End
}

// towards returns the reply to a request for a shard that this group cannot serve. A gateway tries the groups in turn.
// That takes too long with more than the initial groups, so the reply then leads it along the shard's lineage.
func (m *machine) towards(s Shard) Elsewhere {
	if m.layout.perRegion == GroupsPerRegion || m.shards[s] != nil {
		return Elsewhere{}
	}
	at, _ := spanOf(s.Range)
	return m.elsewhere(at.home, at.from)
}

// numberOf returns the number of the group that holds a shard, or a guess if this node does not know the shard.
func (n *node) numberOf(home string, s Shard) int {
	if number := n.atlas[home].numbers[s]; number != 0 {
		return number
	}
	for _, m := range n.machines() {
		if m.shards[s] != nil {
			return m.Number
		}
	}
	at, _ := spanOf(s.Range)
	return n.atlas[home].find(at.from)
}

// locate finds the live shard that covers the first hash of a span, and calls then if it succeeds.
func (n *node) locate(env nodes.Env, at span, then func(nodes.Env, Located)) {
	q := Locate{at.String()}
	n.groups.Seek(env, &route{n: n, body: q, home: at.home, hash: at.from}, q, func(env nodes.Env, answer any) {
		if l, ok := answer.(Located); ok {
			then(env, l)
		}
	})
}

// askAll calls askEach for all groups of a region.
func (n *node) askAll(env nodes.Env, region string, body any, then func(env nodes.Env, answers []any)) {
	n.askEach(env, n.layout.groupsOf(region), body, then)
}

// askEach sends a request to the leaders of groups. It calls then with their answers in the same order, with nil for a
// missing answer.
func (n *node) askEach(env nodes.Env, groups []string, body any, then func(env nodes.Env, answers []any)) {
	answers := make([]any, len(groups))
	waiting := len(groups)
	if waiting == 0 {
		then(env, nil)
	}
	for i, group := range groups {
		n.ask(env, group, body, func(env nodes.Env, answer any) {
			answers[i] = answer
			if waiting--; waiting == 0 {
				then(env, answers)
			}
		})
	}
}

// describe sends Describe to all groups of this region, and replies with the combined result.
func (n *node) describe(env nodes.Env, from nodes.ID, b Describe) {
	if n.atlas[b.Home] == nil {
		env.Send(from, Refused{Why: "there is no such keyspace"})
		return
	}
	n.askAll(env, n.region, b, func(env nodes.Env, answers []any) {
		var d Described
		shards := make([][]State, len(answers))
		for i, answer := range answers {
			part, ok := answer.(Described)
			if !ok || i > 0 && part.Generation != d.Generation {
				env.Send(from, NotNow{Why: "not all groups of the region answer alike"})
				return
			}
			d, shards[i] = part, part.Shards
		}
		d.Shards = slices.Concat(shards...)
		slices.SortFunc(d.Shards, func(a, b State) int { return a.Shard.compare(b.Shard) })
		env.Send(from, d)
	})
}
