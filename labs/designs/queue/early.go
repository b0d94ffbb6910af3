package queue

import (
	"slices"

	"faultlab/checker/history"
	"faultlab/labs"
	q "faultlab/nodes/designs/queue"
)

// This file generates early polls. A coordinator assigns a child only once its parents are finished, so members that follow
// their assignments never test that the child's leader enforces the same rule (Q9).

const (
	earlyMax   = 99 // the Max that marks a poll as early
	earlyPolls = 3  // of one child
)

// A detour is the state of a member that has read the last records of a sealed shard, and postpones their commit. The member
// acts as if its old assignment covered the shard's child: it looks the child up, and polls it under the old generation.
type detour struct {
	parent     q.Shard
	generation uint64
	described  bool // it has requested the description in which it looks for the child
	child      q.Shard
	polls      int
}

// isEarly reports whether a request is an early poll. A correct leader rejects it, unless another member finishes the parent.
func isEarly(in any) bool {
	p, is := in.(q.Poll)
	return is && p.Max == earlyMax
}

// stray returns the next request of a member's detour, or nil if there is none. Third-party nodes get no early polls.
func (m *member) stray(w *workload, c *labs.Client) any {
	d := m.detour
	switch {
	case d == nil:
		return nil
	case w.foreign || w.phase != history.Safety || m.commit == nil || d.polls == earlyPolls:
	case !m.joined || m.age >= m.joinEvery:
		return m.join(c)
	case !d.described:
		d.described = true
		m.age++
		return w.describe(c, c.Region)
	case d.polls > 0 || d.findChild(w, m.group, c.Region):
		d.polls++
		m.age += 2 // the leader holds the poll for about as long as two turns take
		p := m.poll(c, d.child, 2*longPollMs)
		p.Generation, p.Max = d.generation, earlyMax
		return p
	}
	m.detour = nil
	return nil
}

// findChild picks a child of the parent, and reports whether there is one. It skips a child that another member has polled
// early in this generation, because the leader cannot tell two consumers of one generation apart (Q8).
func (d *detour) findChild(w *workload, group, home string) bool {
	for _, s := range w.shards[view{home, home}] {
		cursor := progress{group, s.Shard}
		if slices.Contains(s.Parents, d.parent) && w.strayed[cursor] < d.generation {
			d.child, w.strayed[cursor] = s.Shard, d.generation
			return true
		}
	}
	return false
}
