package queue

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"faultlab/nodes"
	"faultlab/nodes/pack"
	"faultlab/nodes/replicated"
)

// The coordinator of a group of consumers is the leader of one group of the region that serves the keyspace. Who is a
// member, and what there is to read, is in its log; when each member was last heard of, and how far the shards are, only
// it knows.

// settleTicks is the time after a group's first join from which a further join shows that the group is there to stay. It is
// longer than a client retries one join, and much shorter than the shortest retention.
const settleTicks = 30

// A membership is a group of consumers as its coordinator's log has it. Members and shards are in order, and who reads
// what follows from the two lists alone. Number counts the changes of either.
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

// generations is how many generations of a group of consumers one generation of a keyspace has room for. So after a
// promotion, when another coordinator begins to count, they are higher than all before.
const generations = 1_000_000

// generation is what fences members of former assignments.
func (c *membership) generation(regime uint64) uint64 { return regime*generations + c.Number }

// outdated says that a generation of consumers is of a promotion that this group has not heard of. The cursors of that one are
// another region's, and so is the newest generation.
func (m *machine) outdated(s *shard, generation uint64) bool {
	return generation/generations > m.regime(s.home).Generation
}

// of returns the shards that a member is to read: every so manieth of the list.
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

// A Standing is how far a group of consumers is with a shard.
type Standing struct {
	Shard   Shard      `json:"shard"`
	Parents []Location `json:"parents,omitempty"`
	Seq     uint64     `json:"seq"`            // the group's cursor
	Over    bool       `json:"over,omitempty"` // the group has dealt with all that will ever be in it
}

// readable returns the shards that a group of consumers may read now: those of which it has not read all, and whose
// parents it has. A parent of which nothing is known is one that it has not read.
func readable(all []Standing) []Cursor {
	unread := func(p Location) bool {
		return !slices.ContainsFunc(all, func(s Standing) bool { return s.Over && s.Shard == p.Shard })
	}
	var list []Cursor
	for _, s := range all {
		if !s.Over && !slices.ContainsFunc(s.Parents, unread) {
			list = append(list, Cursor{Shard: s.Shard, Seq: s.Seq})
		}
	}
	slices.SortFunc(list, func(a, b Cursor) int {
		return cmp.Or(strings.Compare(a.Shard.Range, b.Shard.Range), cmp.Compare(a.Shard.Epoch, b.Shard.Epoch))
	})
	return list
}

// Progress asks a group how far a group of consumers is with the shards that it holds. Consumers that are Settled have
// been there for a while. No quorum confirms the answer: what a deposed leader says is behind, so that members may be given
// what they have read, and each shard's own group sees to it that nobody reads too soon.
type Progress struct {
	Home       string `json:"home"`
	Generation uint64 `json:"generation"`
	Consumers  string `json:"consumers"`
	Settled    bool   `json:"settled,omitempty"`
}

// Progressed answers it.
type Progressed struct {
	Standing []Standing `json:"standing,omitempty"`
}

// progress is what is known here of it.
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

// welcome lets each shard of a keyspace know of consumers that stay: nothing is dropped that they have not read, however
// late they come to a shard.
func (l *leader) welcome(env nodes.Env, q Progress) {
	if !q.Settled || !l.m.serves(q.Home, q.Generation) {
		return
	}
	for _, s := range l.m.list {
		if s.home == q.Home && s.groups.of(q.Consumers) == nil {
			l.offer(env, &claim{Shard: s.Shard, Group: q.Consumers})
		}
	}
}

// A coordination is what a coordinator knows of a group of consumers besides its log.
type coordination struct {
	home, group string
	name        string             // see coordinated; and what members wait for that join
	heard       map[string]int     // by member: in which of the leader's ticks
	progress    map[int][]Standing // by number of the group that told
	since       int                // in which of the leader's ticks it began
	quiet       int                // ticks since the last look
	looking     bool
	settled     bool // see settleTicks
}

// coordinated is the name under which a group of consumers is kept.
func coordinated(home, group string) string { return home + "/" + group }

// coordination returns what is known of a group, and makes it if need be.
func (l *leader) coordination(home, group string) *coordination {
	key := coordinated(home, group)
	c := l.coordinations[key]
	if c == nil {
		c = &coordination{
			home: home, group: group, name: key, heard: map[string]int{}, progress: map[int][]Standing{},
			since: l.ticks, quiet: inTicks(l.m.tuning.AssignInterval),
		}
		if m := l.m.memberships[key]; m != nil { // those of a former leader have all their time again
			for _, member := range m.Members {
				c.heard[member] = l.ticks
			}
		}
		l.coordinations[key] = c
	}
	return c
}

// join hears of a member, and tells it what to read; perhaps once the log has taken it in.
func (l *leader) join(env nodes.Env, a replicated.Asker, b Join) {
	if !l.m.serves(b.Home, l.m.regime(b.Home).Generation) {
		l.group.Answer(env, a, Elsewhere{})
		return
	}
	c := l.coordination(b.Home, b.Group)
	c.heard[b.Member] = l.ticks
	c.settled = l.ticks-c.since > settleTicks
	if m := l.m.memberships[coordinated(b.Home, b.Group)]; m != nil && slices.Contains(m.Members, b.Member) && len(c.progress) == GroupsPerRegion {
		l.group.Answer(env, a, l.assigned(c, m, b.Member))
		return
	}
	l.group.Wait(c.name, a, b)
	l.lookAhead(env, c)
	l.spread(env, c)
}

// leave ends a membership.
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

// assigned is what a member is to read, and from where.
func (l *leader) assigned(c *coordination, m *membership, member string) Assigned {
	a := Assigned{Generation: m.generation(l.m.regime(c.home).Generation)}
	for _, s := range m.of(member) {
		at := Cursor{Shard: s}
		for number := range GroupsPerRegion {
			for _, st := range c.progress[number+1] {
				if st.Shard == s {
					at.Seq = st.Seq
				}
			}
		}
		a.Shards = append(a.Shards, at)
	}
	return a
}

// spread puts in the log who the members are now and what there is to read, if that is not what the log has.
func (l *leader) spread(env nodes.Env, c *coordination) {
	if len(c.progress) < GroupsPerRegion {
		return
	}
	all := make([]Standing, 0, 128) // so many need no memory of the heap
	for number := range GroupsPerRegion {
		all = append(all, c.progress[number+1]...)
	}
	e := &enlist{Generation: l.m.regime(c.home).Generation}
	e.Home, e.Group, e.Members = c.home, c.group, slices.Sorted(maps.Keys(c.heard))
	for _, r := range readable(all) {
		e.Shards = append(e.Shards, r.Shard)
	}
	m := l.m.memberships[c.name]
	if m == nil && len(e.Members) == 0 || m != nil && slices.Equal(m.Members, e.Members) && slices.Equal(m.Shards, e.Shards) {
		return
	}
	l.offer(env, e)
}

// lookAhead asks the groups of the region how far the shards are.
func (l *leader) lookAhead(env nodes.Env, c *coordination) {
	if c.looking || len(c.heard) == 0 {
		return
	}
	c.looking, c.quiet = true, 0
	q := Progress{c.home, l.m.regime(c.home).Generation, c.group, c.settled}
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
		if m := l.m.memberships[c.name]; m != nil && len(c.progress) == GroupsPerRegion {
			l.assign(env, c, m) // members of a former leader's time have waited for this, and for no entry
		}
		l.spread(env, c)
	})
}

// consumersTick lets go of members that are silent, and sees what there is to read.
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
		if len(c.heard) == 0 {
			clear(c.progress) // nobody looks how far the shards are, until somebody joins
		}
		if l.m.memberships[c.name] == nil && len(c.heard) == 0 {
			l.dissolve(env, c, "it has left")
		}
	}
}

// part lets go of members that are silent.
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

// An enlist says who the members of a group of consumers are, and what there is to read.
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

// enlisted tells those who waited for it.
func (l *leader) enlisted(env nodes.Env, m *membership) {
	if l != nil {
		l.assign(env, l.coordination(m.Home, m.Group), m)
	}
}

// assign tells the members that wait what they are to read.
func (l *leader) assign(env nodes.Env, c *coordination, m *membership) {
	l.group.Reply(env, c.name, func(w *replicated.Waiter) any {
		if member := w.Request.(Join).Member; slices.Contains(m.Members, member) {
			return l.assigned(c, m, member)
		}
		return nil
	})
}

// dismiss forgets all groups of consumers of a keyspace: whoever serves it now has a coordinator of its own.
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

// dissolve forgets a group of consumers.
func (l *leader) dissolve(env nodes.Env, c *coordination, why string) {
	l.group.Reply(env, c.name, func(*replicated.Waiter) any { return NotNow{Why: why} })
	delete(l.coordinations, c.name)
}
