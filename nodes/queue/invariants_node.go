package queue

import (
	"fmt"
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/pack"
	"faultlab/nodes/replicated"
)

// What always holds of a gateway, and of a promotion that a node has in hand: as in invariants.go.

// checkSurveyed panics if a promotion is to rest on what a group had under another generation, or on silence.
func (m *move) checkSurveyed(answers []any) {
	for _, a := range answers {
		if s, ok := a.(Surveyed); !ok || s.Generation != m.generation {
			panic(fmt.Sprintf("a promotion declares what all groups have under the generation that it ends, %d: one of them says %v", m.generation, a))
		}
	}
}

// checkWaits panics if a promotion that is to wait for nobody waits for who serves.
func (m *move) checkWaits() {
	if m.now {
		panic(fmt.Sprintf("a promotion that is to wait for nobody begins with what there is: that of keyspace %s asks who serves", m.home))
	}
}

// checkAsked panics if a shard counts as unknown that not all groups were asked for.
func (r *route) checkAsked() {
	if r.turn < GroupsPerRegion {
		panic(fmt.Sprintf("each group is asked for a shard before it counts as unknown: for %v only %d were", r.shard, r.turn))
	}
}

// checkLearned panics if a gateway does not know where a shard is that it has just heard of, or knows one twice.
func (a *atlas) checkLearned(l Location) {
	if a.numbers[l.Shard] != l.Number || len(a.newest) > len(a.numbers) {
		panic(fmt.Sprintf("a gateway knows where each shard is, once: %v is in group %d, and not in %d; %d entries are of %d shards", l.Shard, l.Number, a.numbers[l.Shard], len(a.newest), len(a.numbers)))
	}
}

// checkMoves panics if a keyspace is being promoted twice, or waits for somebody though it is not to.
func (n *node) checkMoves(home string, now bool) {
	moves := 0
	for _, m := range n.moves {
		if m.home == home {
			moves++
			now = now && !m.now
		}
	}
	if moves != 1 || now {
		panic(fmt.Sprintf("a node has one promotion of a keyspace in hand, which waits for nobody if it was told so: of %s there are %d", home, moves))
	}
}

// begins and ends count the questions of a promotion that are under way: there is one at a time.
func (m *move) begins() {
	if m.rounds++; m.rounds > 1 {
		panic(fmt.Sprintf("a promotion asks one thing at a time: that of keyspace %s asks %d", m.home, m.rounds))
	}
}

func (m *move) ends() { m.rounds-- }

// checkRound panics if a promotion waits for an answer that it has.
func (m *move) checkRound() {
	if m.woken++; m.ticks != m.woken {
		panic(fmt.Sprintf("a promotion counts how long it takes: that of keyspace %s is at %d ticks after %d", m.home, m.ticks, m.woken))
	}
	if m.asking != (m.rounds > 0) {
		panic(fmt.Sprintf("a promotion goes on when it has an answer: that of keyspace %s waits: %t, for %d", m.home, m.asking, m.rounds))
	}
}

// checkFrozen panics if a promotion is to rest on where groups were under another generation, or on silence.
func (m *move) checkFrozen(answers []any) {
	if m.heard != m.ticks {
		panic(fmt.Sprintf("a region that answers is waited for: that of keyspace %s counts as silent since tick %d of %d", m.home, m.heard, m.ticks))
	}
	for _, a := range answers {
		if f, ok := a.(Frozen); !ok || f.Generation != m.generation {
			panic(fmt.Sprintf("a promotion rests on where all groups hold still under the generation that it ends, %d: one of them says %v", m.generation, a))
		}
	}
}

// checkDeclared panics if a gateway knows of other shards than those of a lineage and what follows them.
func (a *atlas) checkDeclared(k *Keyspace) {
	on := map[Shard]bool{}
	for i := range k.Lineage {
		on[k.Lineage[i].At.Shard] = true
		for _, b := range k.births(&k.Lineage[i]) {
			on[b.Child.Shard] = true
		}
	}
	if len(a.numbers) != len(on) {
		panic(fmt.Sprintf("after a promotion a gateway knows the shards that were declared, and what follows them: it knows %d, and there are %d", len(a.numbers), len(on)))
	}
}

// checkWritten panics if what a node has written of who serves what lacks something.
func (r *Regimes) checkWritten(data []byte) {
	var again Regimes
	if pack.Read(data, again.pack); !pack.Same(*r, again) {
		panic(fmt.Sprintf("what a node has learnt is written whole: version %d is not", r.Version))
	}
}

// checkLearnt panics if a node acts on what it may yet forget, or has not passed it on.
func (n *node) checkLearnt(env *replicated.Counted) {
	if others := len(env.Topology().In(n.region)) - 1; env.Sent != others {
		panic(fmt.Sprintf("a region hears of a promotion from whoever of it does: %d of %d are told", env.Sent, others))
	}
	if nodes.Unsynced(env.Disk(), regimesLog) {
		panic("a node acts on a promotion once it has that on its disk: this is not synced")
	}
}

// checkHolds panics if a gateway knows no shard for a key.
func (e *entry) checkHolds(hash uint16) {
	if e.Number == 0 || hash < e.from || hash > e.to {
		panic(fmt.Sprintf("a gateway knows a shard for each key: for hash %04x it has %v", hash, e.Shard))
	}
}

// checkTaken panics if a gateway is to pass on what was acknowledged before a promotion that it knows of.
func (r *route) checkTaken(t Taken) {
	if known := r.n.known.keyspace(r.home).Generation; t.Generation < known {
		panic(fmt.Sprintf("who knows of a promotion acknowledges nothing of before it: %v is of generation %d, and %d is known", t.At, t.Generation, known))
	}
}

// checkSaid panics if a client is to hear nothing though nothing can have been done, or an administrator what is for clients.
func checkSaid(request, answer any) {
	_, none := answer.(NotNow)
	switch request.(type) {
	case Send, Commit, Deliver, Flip:
		return
	case Split, Merge, SnapshotNow, replicated.HandOver:
	default:
		none = false
	}
	if answer == nil || none {
		panic(fmt.Sprintf("a gateway says that it cannot: to %T it says %v", request, answer))
	}
}

// checkAlike panics if an answer is put together of parts of which one is missing, or is of another generation.
func checkAlike(answers []any, generation uint64) {
	for _, a := range answers {
		d, described := a.(Described)
		t, held := a.(TailHeld)
		if !described && !held || d.Generation+t.Generation != generation {
			panic(fmt.Sprintf("an answer holds what all groups say under one generation, %d: one of them says %v", generation, a))
		}
	}
}

// answering returns then, and panics if that answers a client twice, or neither answers it nor asks on for it.
func (n *node) answering(client nodes.ID, then func(nodes.Env, []any)) func(nodes.Env, []any) {
	n.rounds++
	return func(env nodes.Env, answers []any) {
		rounds, e := n.rounds, &replicated.Counted{Env: env, To: client}
		if then(e, answers); e.Sent > 1 || e.Sent == 0 && n.rounds == rounds {
			panic(fmt.Sprintf("a client is answered once: %s is %d times", client, e.Sent))
		}
	}
}

// inTime returns patience, and panics if a gateway would give up after its client: only a poll is waited for longer.
func inTime(patience func(any) (silence, whole time.Duration)) func(any) (silence, whole time.Duration) {
	return func(request any) (silence, whole time.Duration) {
		silence, whole = patience(request)
		if _, poll := request.(Poll); !poll && whole >= time.Second {
			panic(fmt.Sprintf("a gateway gives up before its client does: it waits %v for a %T", whole, request))
		}
		return silence, whole
	}
}

// checkUndone panics if a client is to hear that nothing was done, though another try may have done it.
func (r *route) checkUndone(unsure bool) {
	switch r.body.(type) {
	case Send, Commit, Deliver:
		if unsure {
			panic(fmt.Sprintf("a gateway says that nothing was done if it knows that: of a %T another try is open", r.body))
		}
	}
}

// checkNamed panics if a range is read from a text that is not its name.
func (s span) checkNamed(text string) {
	if s.String() != text {
		panic(fmt.Sprintf("a range has one name: %q is read as %v", text, s))
	}
}

// checkWhole panics if a lineage goes on from a shard of which the region lacks the end, or if a child that is held of such a one
// goes unnoticed.
func checkWhole(held []Held, all []Stretch, ok bool) {
	open := func(p Location) bool {
		return !slices.ContainsFunc(held, func(h Held) bool { return h.Sealed && h.At.Shard == p.Shard })
	}
	if slices.ContainsFunc(all, func(s Stretch) bool { return slices.ContainsFunc(s.Parents, open) }) ||
		ok == slices.ContainsFunc(held, func(h Held) bool { return slices.ContainsFunc(h.Parents, open) }) {
		panic(fmt.Sprintf("a lineage has a child if it has all of its parents: not so %v, which counts as whole: %t", all, ok))
	}
}
