package nemesis

import (
	"slices"
	"time"

	"faultlab/nodes"
)

// This file has the adversary's rounds that call administrative operations when an operator should not.

func (a *adversary) hasCalls() bool { return len(a.calls) > 0 }

// operating returns the round that passes some operations to a tactic, and then waits until all nodes have recovered.
func operating(tactic func(*adversary, []*source)) func(*adversary) {
	return func(a *adversary) {
		a.waitsForAll = true
		tactic(a, a.pickOperations())
		a.recover(8)
	}
}

// pickOperations returns some of the administrative operations. At most one of them must be undone, because the
// player refuses a second such change.
func (a *adversary) pickOperations() (picked []*source) {
	changes := only(a.calls, func(x *source) bool { return a.g.hasUndo(x.form) })
	for len(picked) == 0 {
		picked = only(a.calls, func(x *source) bool { return !slices.Contains(changes, x) && a.chance(75) })
		if len(changes) > 0 && a.chance(35) {
			picked = append(picked, oneOf(a.r, changes))
		}
	}
	// The calls for one node run one after another.
	a.r.Shuffle(len(picked), func(i, j int) { picked[i], picked[j] = picked[j], picked[i] })
	return picked
}

// call starts the operations, each for the given node if its definition leaves the node open. It first ends the active
// operations that need no undo.
func (a *adversary) call(operations []*source, id nodes.ID) {
	a.stop(only(a.active, func(i int) bool { return a.s[i].Kind == Custom && !a.g.hasUndo(a.s[i].Form) })...)
	for _, x := range operations {
		f := a.slot(x).fault
		if slices.Contains(a.g.pickable(), id) && (a.g.names(f.Form, Any) || f.Role == Follower) {
			f.Nodes = []nodes.ID{id}
			f = a.g.expanded(f)
		}
		a.start(f)
	}
}

// operateOnAbsent retries the operations on a follower that has been away for some time. The leader may be deposed
// while they are pending, and is then the target of those without an undo. Otherwise the follower stays away for much
// longer.
func (a *adversary) operateOnAbsent(operations []*source) {
	leader, absent := a.group[0], a.group[1]
	deposals := 60 // percent
	if len(operations) > 0 && !slices.ContainsFunc(operations, func(x *source) bool { return a.g.hasUndo(x.form) }) {
		deposals = 85 // a long absence matters mainly to a node that misses a lasting change
	}
	a.assume(Leader)
	a.hit(a.kind(partition.Name, a.kind(outages...)), absent)
	a.sleep(a.duration(time.Second, 6*time.Second))
	for range within(a.r, 2, 4) {
		a.sleep(a.duration(600*time.Millisecond, 2*time.Second))
		a.call(operations, absent)
		operations = only(operations, func(x *source) bool { return !a.g.hasUndo(x.form) })
	}
	a.sleep(a.short() / 2)
	if a.chance(deposals) {
		a.hit(a.kind(partition.Name, clog.Name), leader)
		a.sleep(a.duration(time.Second, 3*time.Second))
		a.stop(a.active...)
		a.wait(upTo(a.count(4), cueAck, 0))
		a.call(operations, leader)
		a.sleep(a.short())
	} else {
		a.sleep(4*time.Second + a.long())
	}
}

// operateAtFailover calls the operations just after a new leader's first writes, while the old leader is cut off with
// entries that it could not commit.
func (a *adversary) operateAtFailover(operations []*source) {
	a.assume(Leader)
	a.hit(a.kind(partition.Name, a.kind(upsets...)), a.group[0])
	a.wait(upTo(within(a.r, 1, 8), cueAck, a.failover()))
	forLeader := only(operations, func(x *source) bool { return !a.g.names(x.form, Follower) })
	if len(forLeader) > 0 && a.chance(75) {
		operations = forLeader
		a.assume(assumeActor)
	}
	a.call(operations, a.group[0])
	a.sleep(100*time.Millisecond + a.short())
}

// operateWithLateReplies calls the operations for a follower while the leader hears its peers late.
func (a *adversary) operateWithLateReplies(operations []*source) {
	a.assume(Leader)
	a.block(slow.Name, between(a.group[1:], a.group[:1]))
	a.sleep(a.short())
	a.call(operations, a.group[1])
	a.sleep(time.Second)
}

// operateAndCrash calls one operation at a time, and crashes its node at a call site or soon after the call.
func (a *adversary) operateAndCrash(operations []*source) {
	for i, x := range slices.Repeat(operations, 2) {
		if i > 0 {
			a.recover(16)
		}
		id := a.callOne(x)
		a.wait(upTo(1, cueSite+atTarget, a.duration(8*time.Millisecond, 256*time.Millisecond)))
		a.restart(a.crashKind(100), id)
	}
}

// callOne calls an operation for a node that suits it, and returns that node.
func (a *adversary) callOne(x *source) nodes.ID {
	a.assume(Leader)
	id := oneOf(a.r, a.group)
	if a.g.needsLeader(x.form) {
		id = a.group[0]
	} else if a.g.names(x.form, Follower) {
		id = a.group[len(a.group)-1]
	}
	a.call([]*source{x}, id)
	return id
}
