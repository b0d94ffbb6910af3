package replicated

import (
	"cmp"
	"maps"
	"slices"

	"faultlab/nodes"
)

// How a replica whose state is not that of the others is found, stopped and repaired.
//
// The same log makes the same state. So members say after each so many entries what their state adds up to. Now and then
// they tell the leader too. What a majority of the voters says is right. If anybody says otherwise, be it the leader, what
// is right goes in the log; and whoever had another sum finds that out as it applies this entry. It drops its state, so that
// it serves nothing, hands the leadership over if it has it, and takes the state of another member. If no majority says the
// same, nobody knows who is right, and nothing is done.

// CompareEvery is the number of digests from one comparison of the replicas' states to the next.
const CompareEvery = 4

const (
	comparisons = 8 // the last ones, which a member remembers
	askEvery    = 6 // ticks after which a stopped replica asks the others again
)

// Agreed is the entry of a log that says what a majority's state added up to after an earlier one.
type Agreed struct {
	Index uint64
	Sum   uint64
}

// A comparison is what members say that their state adds up to after the entry index.
type comparison struct {
	index uint64
	sums  map[nodes.ID]uint64
}

// A stopped replica has no state.
type stopped struct {
	at     uint64      // the last entry before it stopped
	missed []entry     // what it would have applied
	given  *GivenState // another member's state, which may be ahead of this one
	ticks  int
}

type entry struct {
	index uint64
	data  []byte
}

// report says what the state adds up to.
func (m *member) report(env nodes.Env) {
	d := StateDigest{Group: m.Name, Index: m.index, Sum: m.sum(), Snapshot: m.kept, Kept: m.log.Kept()}
	if own := m.n.d.Digest; own != nil {
		env.Emit(own(d, m.state))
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

// comparing is how many entries lie between two comparisons.
func (m *member) comparing() uint64 { return CompareEvery * uint64(m.n.d.DigestEvery) }

func (m *member) comparison(index uint64) *comparison {
	return &m.compared[index/m.comparing()%comparisons]
}

// compare notes what a member says. The leader puts in the log what a majority says, if not all do.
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
	for sum, n := range said { // one at most is a majority's
		if m.lead != nil && len(said) > 1 && n > len(voters)/2 {
			m.lead.enqueue(proposal{body: Agreed{d.Index, sum}})
		}
	}
}

// agreed stops this replica if its state was not what a majority had. One that has had another's state since, or died, does
// not know any more.
func (m *member) agreed(env nodes.Env, a Agreed) {
	then := m.comparison(a.Index)
	own, known := then.sums[env.ID()]
	if then.index != a.Index || !known || own == a.Sum {
		return
	}
	env.Logf("%s: after entry %d the state of this replica is not that of the others: it stops until it has theirs", m.Name, a.Index)
	env.Reached("replicated: a replica that differed was stopped")
	env.Emit(Diverged{Group: m.Name, Index: a.Index, Sum: own, Others: a.Sum})
	m.Leading(env, false, 0)
	m.stopped = &stopped{at: m.index}
	m.clear()
	m.ask(env)
}

// ask asks the others for their state, and one of them to lead.
func (m *member) ask(env nodes.Env) {
	s := m.stopped
	if s == nil {
		return
	}
	if s.ticks++; s.ticks%askEvery != 1 {
		return
	}
	others := slices.DeleteFunc(m.log.Voters(), func(id nodes.ID) bool { return id == env.ID() })
	for _, id := range others {
		if s.given == nil {
			env.Send(id, GiveState{Group: m.Name, After: m.index})
		}
	}
	if m.log.Leading() {
		m.log.Transfer(env, others[s.ticks/askEvery%len(others)])
	}
}

func (n *Node) give(env nodes.Env, from nodes.ID, r GiveState) {
	if m := n.member(r.Group); m != nil && m.stopped == nil && m.index >= r.After {
		env.Send(from, GivenState{Group: r.Group, Index: m.index, State: m.whole()})
	}
}

func (n *Node) given(env nodes.Env, r GivenState) {
	// A state from before the replica stopped answers an earlier request: the entries since then are not in missed.
	if m := n.member(r.Group); m != nil && m.stopped != nil && m.stopped.given == nil && r.Index >= m.stopped.at {
		m.stopped.given = &r
		m.resume(env)
	}
}

// resume takes the state that was given, once this replica has come as far, and goes on from there.
func (m *member) resume(env nodes.Env) {
	s := m.stopped
	if s.given == nil || s.given.Index > m.index {
		return
	}
	m.Restore(s.given.Index, s.given.State)
	for _, e := range s.missed {
		if e.index > s.given.Index {
			m.Apply(env, e.index, e.data)
		}
	}
	m.log.SnapshotSoon() // in place of what led here
	env.Logf("%s: this replica has the state of the others", m.Name)
	env.Reached("replicated: a replica was given the state of the others")
	if m.log.Leading() {
		m.Leading(env, true, m.log.Term())
	}
}

// sortedKeys are the keys of a map in an order that depends on the content alone.
func sortedKeys[K cmp.Ordered, V any](m map[K]V) []K { return slices.Sorted(maps.Keys(m)) }
