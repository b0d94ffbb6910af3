package nemesis

import (
	"slices"
	"time"

	"faultlab/internal/retune"
	"faultlab/nodes"
)

// This file has the rows that vary what other rows hold constant for the replicas of a built-in design: Raft's messages
// share the fate of its heartbeats, a node loses its disk once, and the knobs never change.

// Types of Raft message. No leader steps down while only appends are lost, but no entry commits either.
var (
	appendTypes   = []string{"raft.MsgApp", "raft.MsgAppResp"}
	failoverTypes = []string{"raft.MsgPreVote", "raft.MsgPreVoteResp", "raft.MsgVote", "raft.MsgVoteResp", "raft.MsgSnap"}
)

func (a *adversary) canSelectRaft() bool {
	return a.canSelectTypes() && slices.Contains(a.g.MessageTypes, appendTypes[0])
}

// raftRounds returns rounds that each lose or delay one type of Raft message. If the run may be long, the first rounds
// outlast the design's timeouts.
func (a *adversary) raftRounds() Schedule {
	if a.canLast() && a.kind(loss.Name) != "" {
		long := func() time.Duration { return min(a.duration(mediumOutage/3, mediumOutage), a.g.Scale.Outage) }
		a.raftRound(loss.Name, oneOf(a.r, appendTypes), long())
		a.raftRound(loss.Name, oneOf(a.r, failoverTypes), (long() / 2).Truncate(time.Millisecond))
	}
	for end := a.now + a.over/2; a.now < end; {
		name := oneOf(a.r, oneOf(a.r, [][]string{appendTypes, failoverTypes}))
		a.raftRound(a.kind(loss.Name, slow.Name), name, min(a.over/4, a.duration(time.Second, 6*time.Second)))
	}
	if a.s.Thinned() {
		return a.s
	}
	return a.truncated()
}

// raftRound adds one fault on all links. For a type that only a failover or a catch-up sends, it also crashes a leader.
func (a *adversary) raftRound(kind, name string, length time.Duration) {
	a.sleep(min(a.over/8, a.duration(2*time.Second, 4*time.Second)))
	f := a.onTypes(kind, length)
	if f.Kind == "" {
		return
	}
	end := a.now + length
	f.Types = []string{name}
	typed := a.start(f.from.kind.set.absolute().apply(f))
	if slices.Contains(failoverTypes, name) {
		a.stopAfter(a.start(a.fault(crashes, Leader, 0, a.over)), (length / 2).Truncate(time.Millisecond))
	}
	a.stopAfter(typed, end-a.now)
}

// repeatedWipes returns rounds that each wipe one node twice. The second wipe comes while the node rejoins, or afterwards.
func (a *adversary) repeatedWipes() Schedule {
	for a.sleep(min(a.over/8, a.long())); a.now < a.over; a.sleep(replacedWithin) {
		a.cast()
		a.stopAfter(a.hit(wipe.Name, a.group[0]), a.short())
		a.sleep(oneOf(a.r, []time.Duration{a.short(), a.long()}))
		a.stopAfter(a.hit(wipe.Name, a.group[0]), a.short())
	}
	return a.truncated()
}

func (a *adversary) canRetune() bool { return has[retuner](a.cluster) && len(a.g.Knobs) > 0 }

// changedKnobs returns restarts with other knob values: of one node, of all nodes in turn, and of all at once.
func (a *adversary) changedKnobs() Schedule {
	all := a.g.Topology.IDs()
	for n := a.r.IntN(3); a.now < a.over; n++ {
		a.sleep(min(a.over/4, a.duration(3*time.Second, 12*time.Second)))
		a.cast()
		turns := [][]nodes.ID{all}
		switch n % 3 {
		case 1:
			turns = [][]nodes.ID{a.group[:1]}
		case 2:
			turns = slices.Collect(slices.Chunk(all, 1))
		}
		set := a.otherKnobs()
		for _, ids := range turns {
			f := a.on(kill.Name, ids...)
			f.Set = set
			a.stopAfter(a.start(f), a.short())
			a.sleep(a.short())
		}
	}
	return a.truncated()
}

// otherKnobs returns random values for most knobs. A knob that the run sets keeps its value, because the user or a known
// bug may need it.
func (a *adversary) otherKnobs() (words []string) {
	unset := func(k nodes.Knob) bool { _, set := a.g.Topology.Knobs[k.Name]; return !set }
	for _, k := range only(a.g.Knobs, unset) {
		if a.chance(75) {
			words = append(words, k.Name+"="+k.Format(retune.Pick(a.r, k)))
		}
	}
	return words
}
