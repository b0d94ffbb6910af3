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
// A group gets a tentative cursor in each shard before its first join is answered. The cursor becomes permanent when the group
// polls or settles. If the group's last member leaves before that, the cursor is removed: a client that only tries a join
// must not make the shards grow for ever. No timeout removes a cursor.

// welcome proposes the cursors that a consumer group lacks, or the removal of its tentative ones, and replies to q. The
// reply waits for a reserve or a release, because the coordinator relies on it and a change of leader may lose a proposal.
func (l *leader) welcome(env nodes.Env, a replicated.Asker, q Progress) {
	var c command
	for _, s := range l.m.served(q.Home, q.Generation) {
		if s.groups.of(q.Consumers) != nil {
			continue
		}
		if q.Settled {
			l.offer(env, &claim{Shard: s.Shard, Group: q.Consumers})
		}
		if _, reserved := s.groups.find(q.Consumers); q.Left {
			c = &release{q.Home, q.Generation, q.Consumers}
		} else if !reserved {
			c = &reserve{q.Home, q.Generation, q.Consumers}
		}
	}
	if c == nil {
		l.group.Answer(env, a, l.m.progress(q))
		return
	}
	l.group.Propose(env, a, c)
}

// A reserve gives a consumer group a tentative cursor in each shard of a keyspace in which it has no cursor.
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
		if _, has := s.groups.find(c.Group); has {
			continue
		}
		s.groups.put(&cursor{Group: strings.Clone(c.Group), Tentative: true})
		s.touched = m.index
	}
	return m.progress(Progress{Home: c.Home, Generation: c.Generation, Consumers: c.Group})
}

// A release removes the tentative cursors of a consumer group.
type release reserve

func (*release) kind() kind { return releaseKind }

func (c *release) pack(p *pack.Pack) { (*reserve)(c).pack(p) }

func (c *release) apply(_ nodes.Env, m *machine) any {
	for _, s := range m.served(c.Home, c.Generation) {
		if at, has := s.groups.find(c.Group); has && s.groups[at].Tentative {
			s.groups = slices.Delete(s.groups, at, at+1)
			s.touched = m.index
			if m.lead != nil {
				m.lead.dropping = true // the cursor may have held records back at the last step of the clock
			}
		}
	}
	return m.progress(Progress{Home: c.Home, Generation: c.Generation, Consumers: c.Group})
}

// served returns the group's shards of a keyspace, or nil unless its region serves the keyspace in that generation.
func (m *machine) served(home string, generation uint64) []*shard {
	if !m.serves(home, generation) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(m.list), func(s *shard) bool { return s.home != home })
}

// inheritGroups gives a new shard a cursor for each consumer group that the other shards of its keyspace have here. A consumer
// group may have joined or left since the parent's group sent c. The entries of earlier releases use only the cursors in c.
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
			if from.Tentative {
				s.groups.put(&cursor{Group: strings.Clone(from.Group), Tentative: true})
			} else {
				s.cursor(from.Group)
			}
		}
	}
}
