package queue

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"

	"faultlab/nodes"
	"faultlab/nodes/pack"
	"faultlab/nodes/replicated"
)

// This file implements the coordinator of consumer groups. The coordinator is the leader of one consensus group in the region
// that serves the keyspace. The members and the readable shards are in its log. The time of each member's last join and the
// progress of the shards are only in its memory.

// A membership is the replicated state of a consumer group. Members and Shards are sorted, and the assignment of shards follows
// from these two lists alone. Number counts the changes to either.
type membership struct {
	Home    string
	Group   string
	Number  uint64
	Members []string
	Shards  []Shard
}

func (c *membership) pack(p *pack.Pack) {
	p.Text(&c.Home)
	p.Text(&c.Group)
	p.Number(&c.Number)
	pack.List(p, &c.Members, func(v *string, p *pack.Pack) { p.Text(v) })
	pack.List(p, &c.Shards, (*Shard).pack)
}

// empty reports whether a consumer group, which may be nil, has no members.
func (c *membership) empty() bool { return c == nil || len(c.Members) == 0 }

// of returns the shards assigned to a member. Shards are assigned round-robin.
func (c *membership) of(member string) []Shard {
	at, is := slices.BinarySearch(c.Members, member)
	if !is {
		return nil
	}
	var shards []Shard
	for i := at; i < len(c.Shards); i += len(c.Members) {
		shards = append(shards, c.Shards[i])
	}
	return shards
}

// A Standing is a consumer group's progress in a shard.
type Standing struct {
	Shard   Shard      `json:"shard"`
	Parents []Location `json:"parents,omitempty"`
	Seq     uint64     `json:"seq"`            // the group's cursor
	Over    bool       `json:"over,omitempty"` // the shard is sealed, and the group has committed all of it
}

// readable returns the shards that a consumer group may read now: the unfinished ones whose parents it has finished. An unknown
// parent counts as unfinished.
func readable(all []Standing) []Cursor {
	over := map[Shard]bool{} // of the unfinished shards' parents, which are few even if the lineage is long
	oldest := uint64(math.MaxUint64)
	for i := range all {
		if !all[i].Over {
			for _, p := range all[i].Parents {
				oldest = min(oldest, p.Shard.Epoch)
			}
		}
	}
	for i := range all {
		if s := &all[i]; s.Over && s.Shard.Epoch >= oldest {
			over[s.Shard] = true
		}
	}
	var list []Cursor
	for i := range all {
		if s := &all[i]; !s.Over && !slices.ContainsFunc(s.Parents, func(p Location) bool { return !over[p.Shard] }) {
			list = append(list, Cursor{Shard: s.Shard, Seq: s.Seq})
		}
	}
	slices.SortFunc(list, func(a, b Cursor) int {
		return cmp.Or(strings.Compare(a.Shard.Range, b.Shard.Range), cmp.Compare(a.Shard.Epoch, b.Shard.Epoch))
	})
	return list
}

// Progress asks a consensus group for a consumer group's progress in the shards that it holds. Once there is a reply, those
// shards keep their records for the consumer group. The reply is not confirmed by a quorum, so a deposed leader may send a
// stale one, and consumers may be assigned records that they have read. Each shard's own group still ensures that no
// consumer reads a child too early.
type Progress struct {
	Home       string `json:"home"`
	Generation uint64 `json:"generation"`
	Consumers  string `json:"consumers"`
}

// Progressed is the reply to Progress.
type Progressed struct {
	Standing []Standing `json:"standing,omitempty"` // in the order of the shards
}

// progress returns the reply to q.
func (m *machine) progress(q Progress) any {
	if !m.serves(q.Home, q.Generation) {
		return NotYet{Why: "another region serves the keyspace"}
	}
	a := Progressed{make([]Standing, 0, len(m.list)/2)}
	for _, s := range m.list {
		if s.home == q.Home {
			st := Standing{Shard: s.Shard, Parents: s.Parents, Over: s.finished(q.Consumers)}
			if c := s.groups.of(q.Consumers); c != nil {
				st.Seq = c.Seq
			}
			a.Standing = append(a.Standing, st)
		}
	}
	return a
}

// A coordination is a coordinator's in-memory state of a consumer group.
type coordination struct {
	home, group string
	name        string             // see coordinated; also the name under which joins wait
	heard       map[string]int     // by member: the leader's tick of its last join
	progress    map[int][]Standing // by number of the consensus group that reported it
	quiet       int                // ticks since the last Progress request
	looking     bool
}

// coordinated returns the key under which a consumer group is stored.
func coordinated(home, group string) string { return home + "/" + group }

// coordination returns the in-memory state of a consumer group, creating it if necessary.
func (l *leader) coordination(home, group string) *coordination {
	key := coordinated(home, group)
	c := l.coordinations[key]
	if c == nil {
		c = &coordination{
			home: home, group: group, name: key, heard: map[string]int{},
			progress: map[int][]Standing{}, quiet: inTicks(l.m.tuning.AssignInterval),
		}
		if m := l.m.memberships[key]; m != nil { // members from a former leader's term get a full session timeout
			for _, member := range m.Members {
				c.heard[member] = l.ticks
			}
		}
		l.coordinations[key] = c
	}
	return c
}

// join records a member's heartbeat and replies with its assignment. A new member waits until it is in the log.
func (l *leader) join(env nodes.Env, a replicated.Asker, b Join) {
	if !l.m.serves(b.Home, l.m.regime(b.Home).Generation) {
		l.group.Answer(env, a, Elsewhere{})
		return
	}
	c := l.coordination(b.Home, b.Group)
	c.heard[b.Member] = l.ticks
	m := l.m.memberships[coordinated(b.Home, b.Group)]
	if m != nil && slices.Contains(m.Members, b.Member) && len(c.progress) == l.m.layout.perRegion {
		l.group.Answer(env, a, l.assigned(c, m, b.Member))
		return
	}
	l.group.Wait(c.name, a, b)
	l.lookAhead(env, c)
	l.spread(env, c)
}

// leave removes a member from its consumer group.
func (l *leader) leave(env nodes.Env, a replicated.Asker, b Leave) {
	if !l.m.serves(b.Home, l.m.regime(b.Home).Generation) {
		l.group.Answer(env, a, Elsewhere{})
		return
	}
	c := l.coordination(b.Home, b.Group)
	delete(c.heard, b.Member)
	l.spread(env, c)
	var m membership
	if is := l.m.memberships[coordinated(b.Home, b.Group)]; is != nil {
		m = *is
	}
	l.group.Answer(env, a, Assigned{Generation: m.generation(l.m.regime(b.Home).Generation)})
}

// assigned returns a member's shards, each with the consumer group's cursor.
func (l *leader) assigned(c *coordination, m *membership, member string) Assigned {
	a := Assigned{Generation: m.generation(l.m.regime(c.home).Generation)}
	for _, s := range m.of(member) {
		at := Cursor{Shard: s}
		for number := range l.m.layout.perRegion {
			all := c.progress[number+1]
			if i, has := slices.BinarySearchFunc(all, s, func(st Standing, s Shard) int { return st.Shard.compare(s) }); has {
				at.Seq = all[i].Seq
			}
		}
		a.Shards = append(a.Shards, at)
	}
	return a
}

// spread proposes the current members and readable shards, if they differ from those in the log. A group without members
// needs no progress, because nothing is assigned.
func (l *leader) spread(env nodes.Env, c *coordination) {
	if len(c.heard) == 0 {
		clear(c.progress) // it is not refreshed until the next join
	} else if len(c.progress) < l.m.layout.perRegion {
		return
	}
	all := make([]Standing, 0, 128) // this capacity avoids a heap allocation
	for number := range l.m.layout.perRegion {
		all = append(all, c.progress[number+1]...)
	}
	e := &enlist{Generation: l.m.regime(c.home).Generation}
	e.Home, e.Group, e.Members = c.home, c.group, slices.Sorted(maps.Keys(c.heard))
	for _, r := range readable(all) {
		e.Shards = append(e.Shards, r.Shard)
	}
	m := l.m.memberships[c.name]
	if m.empty() && len(e.Members) == 0 || m != nil && slices.Equal(m.Members, e.Members) && slices.Equal(m.Shards, e.Shards) {
		return
	}
	l.offer(env, e)
}

// lookAhead asks all groups of the region for the consumer group's progress.
func (l *leader) lookAhead(env nodes.Env, c *coordination) {
	if c.looking || len(c.heard) == 0 {
		return
	}
	c.looking, c.quiet = true, 0
	q := Progress{c.home, l.m.regime(c.home).Generation, c.group}
	l.n.askAll(env, l.Region, q, func(env nodes.Env, answers []any) {
		c.looking = false
		if l.m.lead != l || !l.m.serves(q.Home, q.Generation) {
			return
		}
		for i, answer := range answers {
			if a, ok := answer.(Progressed); ok {
				c.progress[i+1] = a.Standing
			}
		}
		if m := l.m.memberships[c.name]; m != nil && len(c.progress) == l.m.layout.perRegion {
			l.assign(env, c, m) // members that are already in the log wait only for the progress
		}
		l.spread(env, c)
	})
}

// consumersTick removes members that timed out, and periodically refreshes the readable shards.
func (l *leader) consumersTick(env nodes.Env) {
	if len(l.coordinations) == 0 {
		return
	}
	for _, c := range sorted(l.coordinations) {
		l.checkJoining(c)
		l.group.Reply(env, c.name, func(w *replicated.Waiter) any {
			if w.Ticks < claimTicks {
				return nil
			}
			return NotNow{Why: "not all groups say how far their shards are"}
		})
		l.part(env, c)
		if c.quiet++; c.quiet >= inTicks(l.m.tuning.AssignInterval) {
			l.lookAhead(env, c)
		}
		if len(c.heard) > 0 {
			continue
		}
		l.spread(env, c) // a member may have left before it was in the log
		if l.m.memberships[c.name].empty() && !c.looking {
			l.dissolve(env, c, "it has left")
		}
	}
}

// part removes the members whose session has timed out.
func (l *leader) part(env nodes.Env, c *coordination) {
	silent := 0
	for member, at := range c.heard {
		if l.ticks-at > inTicks(l.m.tuning.SessionTimeout) {
			delete(c.heard, member)
			silent++
		}
	}
	if silent > 0 {
		env.Reached("queue: a consumer was given up")
		l.spread(env, c)
	}
}

// An enlist sets the members and the readable shards of a consumer group.
type enlist struct {
	membership
	Generation uint64 // of the keyspace
}

func (*enlist) kind() kind { return enlistKind }

func (c *enlist) pack(p *pack.Pack) {
	c.membership.pack(p)
	p.Number(&c.Generation)
}

func (c *enlist) apply(env nodes.Env, m *machine) any {
	if !m.serves(c.Home, c.Generation) {
		return nil
	}
	key := coordinated(c.Home, c.Group)
	now := c.membership
	if was := m.memberships[key]; was != nil {
		now.Number = was.Number
		if slices.Equal(was.Members, now.Members) && slices.Equal(was.Shards, now.Shards) {
			return nil // proposed twice
		}
	}
	now.Number++
	m.memberships[key] = &now
	m.lead.enlisted(env, &now)
	return nil
}

// enlisted answers the joins that waited for an enlist command.
func (l *leader) enlisted(env nodes.Env, m *membership) {
	if l != nil {
		l.assign(env, l.coordination(m.Home, m.Group), m)
	}
}

// assign sends the waiting members their assignments.
func (l *leader) assign(env nodes.Env, c *coordination, m *membership) {
	l.group.Reply(env, c.name, func(w *replicated.Waiter) any {
		if member := w.Request.(Join).Member; slices.Contains(m.Members, member) {
			return l.assigned(c, m, member)
		}
		return nil
	})
}

// dismiss drops all consumer groups of a keyspace. The region that now serves it has its own coordinator.
func (m *machine) dismiss(env nodes.Env, home string) {
	for key, c := range m.memberships {
		if c.Home == home {
			delete(m.memberships, key)
		}
	}
	if l := m.lead; l != nil {
		for _, c := range sorted(l.coordinations) {
			if c.home == home {
				l.dissolve(env, c, "the keyspace was promoted")
			}
		}
	}
}

// dissolve drops a consumer group's in-memory state and answers its waiting joins with NotNow.
func (l *leader) dissolve(env nodes.Env, c *coordination, why string) {
	l.group.Reply(env, c.name, func(*replicated.Waiter) any { return NotNow{Why: why} })
	delete(l.coordinations, c.name)
}
