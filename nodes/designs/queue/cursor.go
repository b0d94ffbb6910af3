package queue

import (
	"slices"
	"strings"

	"faultlab/nodes"
	"faultlab/nodes/pack"
)

// A cursor is a consumer group's committed offset in a shard, and the group's newest generation seen here. Requests from older
// generations are rejected. A group can read and commit only once the shard is Open to it, which means that the shard has no
// parents or the group has finished all of them.
type cursor struct {
	Group      string
	Generation uint64
	Seq        uint64
	Open       bool
	Reserved   bool `json:"Tentative,omitempty"` // the group has not used the shard, so the cursor only holds back retention
}

func (c *cursor) pack(p *pack.Pack) {
	p.Text(&c.Group)
	p.Number(&c.Generation)
	p.Number(&c.Seq)
	flags := c.flags()
	p.Octet(&flags)
	if p.Reading() {
		c.Open, c.Reserved = flags&1 != 0, flags&2 != 0
	}
}

func (c *cursor) flags() byte { return byte(flag(c.Open) | flag(c.Reserved)<<1) }

// cursors holds the cursors of a shard, sorted by group name.
type cursors []*cursor

// of returns a group's cursor, or nil if it has none or a reserved one.
func (all cursors) of(group string) *cursor {
	for _, c := range all {
		if c.Group == group && !c.Reserved {
			return c
		}
	}
	return nil
}

func (all cursors) find(group string) (at int, has bool) {
	return slices.BinarySearchFunc(all, group, func(c *cursor, group string) int { return strings.Compare(c.Group, group) })
}

// put adds a cursor, unless its group has one. A cursor that is not reserved replaces a reserved one.
func (all *cursors) put(c *cursor) {
	switch at, has := all.find(c.Group); {
	case !has:
		*all = slices.Insert(*all, at, c)
	case (*all)[at].Reserved && !c.Reserved:
		(*all)[at] = c
	}
}

// cursor returns a group's cursor, creating it if necessary.
func (s *shard) cursor(group string) *cursor {
	c := s.groups.of(group)
	if c == nil {
		c = s.newCursor(group)
		s.groups.put(c)
	}
	return c
}

func (s *shard) newCursor(group string) *cursor {
	return &cursor{Group: strings.Clone(group), Open: len(s.Parents) == 0}
}

// isOpen reports whether a consumer group may read the shard.
func (s *shard) isOpen(group string) bool {
	c := s.groups.of(group)
	return c == nil && len(s.Parents) == 0 || c != nil && c.Open
}

// finished reports whether the shard is sealed and a consumer group has committed all of it.
func (s *shard) finished(group string) bool {
	c := s.groups.of(group)
	return s.Sealed && c != nil && c.Open && c.Seq == s.end()
}

// A claim records that a generation of a consumer group reads a shard.
type claim struct {
	Shard      Shard
	Group      string
	Generation uint64
}

func (*claim) kind() kind { return claimKind }

func (c *claim) pack(p *pack.Pack) {
	c.Shard.pack(p)
	p.Text(&c.Group)
	p.Number(&c.Generation)
}

func (c *claim) apply(_ nodes.Env, m *machine) any {
	if s := m.shards[c.Shard]; s != nil && m.regime(s.home).Region == m.Region {
		m.regime(s.home).raise(s.cursor(c.Group), c.Generation)
		s.touched = m.index
		m.lead.stir(c.Shard)
	}
	return nil
}

// An open records that a consumer group has finished all parents of a shard.
type open struct {
	Shard Shard
	Group string
}

func (*open) kind() kind { return openKind }

func (c *open) pack(p *pack.Pack) {
	c.Shard.pack(p)
	p.Text(&c.Group)
}

func (c *open) apply(_ nodes.Env, m *machine) any {
	if s := m.shards[c.Shard]; s != nil && m.regime(s.home).Region == m.Region {
		s.cursor(c.Group).Open = true
		s.touched = m.index
		m.lead.stir(c.Shard)
	}
	return nil
}

// A commit advances a cursor.
type commit struct {
	Shard      Shard
	Group      string
	Generation uint64
	Seq        uint64
}

func (*commit) kind() kind { return commitKind }

func (c *commit) pack(p *pack.Pack) {
	packMark(p)
	c.Shard.pack(p)
	p.Text(&c.Group)
	p.Number(&c.Generation)
	p.Number(&c.Seq)
}

func (c *commit) apply(env nodes.Env, m *machine) any { return m.commit(env, c) }

func (m *machine) commit(env nodes.Env, c *commit) any {
	s := m.shards[c.Shard]
	if s == nil {
		return Elsewhere{}
	}
	at := s.groups.of(c.Group)
	if at == nil { // store it only if the commit is accepted, because a cursor holds back retention
		at = s.newCursor(c.Group)
	}
	switch {
	case m.regime(s.home).Region != m.Region:
		return Elsewhere{}
	case m.regime(s.home).fenced(at, c.Generation) && m.bug != zombieCommits:
		env.Reached("queue: a commit of an old generation was refused")
		return Refused{Why: "a newer generation of the group has been seen"}
	case c.Seq > s.end():
		return Refused{Why: "there is no such place yet"}
	case !at.Open:
		return NotNow{Why: "the group has not dealt with all of the parent"}
	}
	s.groups.put(at)
	m.regime(s.home).raise(at, c.Generation)
	if c.Seq > at.Seq || m.bug == cursorGoesBack {
		at.Seq = c.Seq
	}
	s.touched = m.index
	if s.finished(c.Group) {
		for _, child := range s.Children {
			m.lead.stir(child.Shard)
		}
	}
	return Committed{at.Seq}
}

// open opens a shard to a consumer group that has finished its parents. It queries the consensus groups of remote parents.
func (l *leader) open(env nodes.Env, s *shard, consumer string) {
	for i, p := range s.Parents {
		if i > 0 && l.m.bug == opensAfterOneParent {
			break
		}
		if of := l.m.shards[p.Shard]; of != nil {
			if l.finish(env, Finish{p.Shard, consumer}) != (Done{}) {
				return
			}
			continue
		}
		if l.done[finishing{p.Shard, consumer}] {
			continue
		}
		l.errand(env, "finish "+p.Shard.String()+" "+consumer, p.Number, Finish{p.Shard, consumer}, func(env nodes.Env, l *leader, answer any) {
			if answer == (Done{}) {
				l.done[finishing{p.Shard, consumer}] = true
				l.look(env, func(p *poll) bool { return p.Group == consumer })
			}
		})
		return
	}
	l.offer(env, &open{s.Shard, consumer})
}

// finish returns Done if a consumer group has finished a shard, and NotYet otherwise. It also makes finishing possible: a shard
// that is empty, or that no member has polled, may still have to be opened or claimed.
func (l *leader) finish(env nodes.Env, b Finish) any {
	s := l.m.shards[b.Shard]
	switch {
	case s == nil:
		return NotYet{Why: "there is no such shard here"}
	case s.finished(b.Consumer):
		return Done{}
	case s.Sealed && !s.isOpen(b.Consumer):
		l.open(env, s, b.Consumer)
	case s.Sealed && s.end() == 0 && s.groups.of(b.Consumer) == nil:
		l.offer(env, &claim{Shard: b.Shard, Group: b.Consumer})
	}
	return NotYet{Why: "the group has not dealt with all of the shard"}
}
