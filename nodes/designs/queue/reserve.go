package queue

import (
	"slices"
	"strings"

	"faultlab/nodes"
	"faultlab/nodes/pack"
	"faultlab/nodes/replicated"
)

// This file makes a consumer group known to the shards of its keyspace, so that they keep the records that it has not read.
//
// A group gets a reserved cursor in each shard before its first join, poll or commit is answered. No request or timeout
// removes a cursor.

// welcome proposes the cursors that a consumer group lacks, and replies to q. The reply waits for the reserve, because a
// change of leader may lose a proposal. A frozen keyspace accepts no new group, because the promotion would not wait for it.
func (l *leader) welcome(env nodes.Env, a replicated.Asker, q Progress) {
	lacks := func(s *shard) bool { return !s.knows(q.Consumers) }
	switch {
	case !slices.ContainsFunc(l.m.served(q.Home, q.Generation), lacks):
		l.group.Answer(env, a, l.m.progress(q))
	case l.isFrozen(q.Home):
		l.group.Answer(env, a, NotNow{Why: "the keyspace is being promoted"})
	default:
		l.group.Propose(env, a, &reserve{q.Home, q.Generation, q.Consumers})
	}
}

// introduce asks all groups of the region to welcome a consumer group, which may poll or commit without a join. It tells done
// whether they all did, and this member still leads.
func (l *leader) introduce(env nodes.Env, home, group string, done func(env nodes.Env, welcomed bool)) {
	l.n.askAll(env, l.Region, Progress{home, l.m.regime(home).Generation, group}, func(env nodes.Env, answers []any) {
		unheard := func(answer any) bool { _, ok := answer.(Progressed); return !ok }
		done(env, l.m.lead == l && !slices.ContainsFunc(answers, unheard))
	})
}

// knows reports whether a consumer group has a cursor in the shard, which may be a reserved one.
func (s *shard) knows(group string) bool {
	_, has := s.groups.find(group)
	return has
}

// groupCounts returns the number of consumer groups in each shard of a keyspace. No group is ever removed, so a mirror with the
// same number has them all.
func (m *machine) groupCounts(home string) (all []Cursor) {
	for _, s := range m.list {
		if s.home == home && len(s.groups) > 0 {
			all = append(all, Cursor{Shard: s.Shard, Seq: uint64(len(s.groups))})
		}
	}
	return all
}

// A reserve gives a consumer group a reserved cursor in each shard of a keyspace in which it has no cursor.
type reserve struct {
	Home       string
	Generation uint64 // of the keyspace
	Group      string
}

func (*reserve) kind() kind { return reserveKind }

func (c *reserve) pack(p *pack.Pack) {
	p.Text(&c.Home)
	p.Number(&c.Generation)
	p.Text(&c.Group)
}

func (c *reserve) apply(_ nodes.Env, m *machine) any {
	for _, s := range m.served(c.Home, c.Generation) {
		if s.knows(c.Group) {
			continue
		}
		s.groups.put(&cursor{Group: strings.Clone(c.Group), Reserved: true})
		s.touched = m.index
	}
	return m.progress(Progress{Home: c.Home, Generation: c.Generation, Consumers: c.Group})
}

// A release removes the reserved cursors of a consumer group. Only earlier releases have logged it.
type release reserve

func (*release) kind() kind { return releaseKind }

func (c *release) pack(p *pack.Pack) { (*reserve)(c).pack(p) }

func (c *release) apply(_ nodes.Env, m *machine) any {
	for _, s := range m.served(c.Home, c.Generation) {
		if at, has := s.groups.find(c.Group); has && s.groups[at].Reserved {
			s.groups = slices.Delete(s.groups, at, at+1)
			s.touched = m.index
		}
	}
	return nil
}

// served returns the group's shards of a keyspace, or nil unless its region serves the keyspace in that generation.
func (m *machine) served(home string, generation uint64) []*shard {
	if !m.serves(home, generation) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(m.list), func(s *shard) bool { return s.home != home })
}

// inheritGroups gives a new shard a cursor for each consumer group that the other shards of its keyspace have here. A consumer
// group may have joined since the parent's group sent c. The entries of earlier releases use only the cursors in c.
func (m *machine) inheritGroups(s *shard, c *adopt) {
	if !m.configured {
		return
	}
	known := [][]*cursor{c.Cursors}
	for _, other := range m.list {
		if other.home == s.home {
			known = append(known, other.groups)
		}
	}
	if len(known) > 1 {
		known = known[1:]
	}
	for _, groups := range known {
		for _, from := range groups {
			if from.Reserved {
				s.groups.put(&cursor{Group: strings.Clone(from.Group), Reserved: true})
			} else {
				s.cursor(from.Group)
			}
		}
	}
}
