package replicated

import (
	"cmp"
	"slices"

	"faultlab/nodes"
)

// This file detects, stops and repairs a replica whose state has diverged.
//
// The same log must produce the same state. Members therefore emit a checksum of their state at fixed intervals of entries,
// and send some of these checksums to the leader. The checksum of a majority of the voters counts as correct. If any member,
// including the leader, reports a different one, the leader puts the correct checksum in the log.
//
// A member with a different checksum finds out when it applies that entry. It drops its state so that it serves nothing,
// transfers the leadership if it has it, and copies the state of another member. If no majority agrees, the correct state is
// unknown and nothing is done.

// CompareEvery is the interval between comparisons of the replicas' states, counted in state checksums ([StateDigest]).
const CompareEvery = 4

const (
	comparisons = 8 // the number of recent comparisons that a member remembers
	askEvery    = 6 // ticks after which a stopped replica repeats its request for a state
)

// Agreed is a log entry that records the state checksum that a majority of replicas had at an earlier log index.
type Agreed struct {
	Index uint64
	Sum   uint64
}

// A comparison holds the checksums of the members' states at one log index.
type comparison struct {
	index uint64
	sums  map[nodes.ID]uint64
}

// The stopped type holds the recovery status of a replica that has discarded its state because the state diverged.
type stopped struct {
	at     uint64      // the last entry before it stopped
	missed []entry     // the entries that it has skipped since
	given  *GivenState // another member's state, which may be ahead of this replica's log
	ticks  int
}

type entry struct {
	index uint64
	data  []byte
}

// report emits the checksum of the state, and sends it to the leader if a comparison is due.
func (m *member) report(env nodes.Env) {
	d := StateDigest{Group: m.Name, Index: m.index, Sum: m.sum(), Snapshot: m.kept, Kept: m.log.Kept()}
	if own := m.n.d.Digest; own != nil {
		sized := d
		sized.LogBytes, sized.SnapshotBytes = m.log.Growth()
		env.Emit(own(sized, m.state))
	} else {
		env.Emit(d)
	}
	if m.index%m.comparing() != 0 {
		return
	}
	m.compare(env, env.ID(), d)
	if leader := m.log.Leader(); leader != env.ID() && leader != "" {
		env.Send(leader, d)
	}
}

// comparing returns the number of entries between two comparisons.
func (m *member) comparing() uint64 { return CompareEvery * uint64(m.n.d.DigestEvery) }

func (m *member) comparison(index uint64) *comparison {
	return &m.compared[index/m.comparing()%comparisons]
}

// compare records a member's checksum. If a majority agrees but not all members do, the leader proposes the majority's
// checksum.
func (m *member) compare(env nodes.Env, from nodes.ID, d StateDigest) {
	c := m.comparison(d.Index)
	if d.Index > c.index {
		*c = comparison{d.Index, map[nodes.ID]uint64{}}
	}
	voters := m.log.Voters()
	if d.Index < c.index || !slices.Contains(voters, from) {
		return
	}
	c.sums[from] = d.Sum
	said := map[uint64]int{}
	for _, sum := range c.sums {
		said[sum]++
	}
	for sum, n := range said { // at most one checksum has a majority
		if m.lead != nil && len(said) > 1 && n > len(voters)/2 {
			m.lead.enqueue(proposal{body: Agreed{d.Index, sum}})
		}
	}
}

// agreed stops this replica if its checksum differed from the majority's. A replica that has restored a state or restarted
// since then no longer knows its checksum, and continues.
func (m *member) agreed(env nodes.Env, a Agreed) {
	then := m.comparison(a.Index)
	own, known := then.sums[env.ID()]
	if then.index != a.Index || !known || own == a.Sum {
		return
	}
	env.Logf("%s: this replica diverged from the others after entry %d, and stops until it has copied their state",
		m.Name, a.Index)
	env.Reached("replicated: a replica that differed was stopped")
	env.Emit(Diverged{Group: m.Name, Index: a.Index, Sum: own, Others: a.Sum})
	m.Leading(env, false, 0)
	m.stopped = &stopped{at: m.index}
	m.clear()
	m.ask(env)
}

// ask requests a copy of the state from the other voters, for a replica that stopped because it diverged. If the
// replica is the leader, ask also transfers the leadership.
func (m *member) ask(env nodes.Env) {
	s := m.stopped
	if s == nil {
		return
	}
	m.resume(env) // the log may have reached the given state by an entry without requests
	s.ticks++
	if m.stopped == nil || s.ticks%askEvery != 1 {
		return
	}
	others := slices.DeleteFunc(m.log.Voters(), func(id nodes.ID) bool { return id == env.ID() })
	for _, id := range others {
		if s.given == nil {
			env.Send(id, GiveState{Group: m.Name, After: s.at})
		}
	}
	if m.log.Leading() && len(others) > 0 {
		m.log.Transfer(env, others[s.ticks/askEvery%len(others)])
	}
}

// give sends a snapshot to a stopped replica, or offers it if it is large.
func (n *Node) give(env nodes.Env, from nodes.ID, r GiveState) {
	m := n.member(r.Group)
	if m == nil || m.stopped != nil || m.index < r.After {
		return
	}
	m.log.SnapshotThen(env, r.After, func(env nodes.Env) {
		offer, data, whole := m.log.Offer()
		reply := GivenState{Group: r.Group, Index: offer.Index, State: data}
		if !whole {
			reply.Offer = &offer
		}
		env.Send(from, reply)
	})
}

func (n *Node) given(env nodes.Env, from nodes.ID, r GivenState) {
	switch m := n.member(r.Group); {
	case m == nil || m.stopped == nil || m.stopped.given != nil:
	case r.Index < m.stopped.at: // the reply to an earlier request; m.stopped.missed lacks the entries that follow it
	case r.Offer != nil:
		m.log.Fetch(env, from, *r.Offer, func(env nodes.Env, state []byte) {
			n.given(env, from, GivenState{Group: r.Group, Index: r.Index, State: state})
		})
	default:
		m.stopped.given = &r
		m.resume(env)
	}
}

// resume installs the state received from another member, once this replica's log has reached that state's index. It
// then applies the later entries.
func (m *member) resume(env nodes.Env) {
	s := m.stopped
	if s.given == nil || s.given.Index > m.log.Applied() {
		return
	}
	m.Restore(s.given.Index, s.given.State)
	for _, e := range s.missed {
		if e.index > s.given.Index {
			m.Apply(env, e.index, e.data)
		}
	}
	m.log.SnapshotSoon() // replace the snapshot of the diverged state
	env.Logf("%s: this replica has copied the state of the others", m.Name)
	env.Reached("replicated: a replica was given the state of the others")
	if m.log.Leading() {
		m.Leading(env, true, m.log.Term())
	}
}

// sortedKeys returns the keys of a map in sorted order, so that iteration is deterministic.
func sortedKeys[K cmp.Ordered, V any](m map[K]V) []K {
	if len(m) == 0 {
		return nil
	}
	keys := make([]K, 0, len(m))
	for key := range m {
		keys = append(keys, key)
	}
	slices.Sort(keys)
	return keys
}
