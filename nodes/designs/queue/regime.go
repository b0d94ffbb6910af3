package queue

import (
	"cmp"
	"maps"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/pack"
)

// This file applies promotions to a group. A promotion takes effect through an entry in each group's log. Earlier entries
// belong to the old generation and later ones to the new, and all members and later leaders agree on that. Groups may apply
// promotions in any order, late, or not at all if a newer one exists: each entry is self-contained, and has no effect after a
// newer one.

// A regime is a group's replicated record of which region serves a keyspace.
type regime struct {
	Keyspace
	known uint64 // the index in the origin's log up to which this group has all metadata
	pin   pin
}

// regime returns the regime of a keyspace, or nil.
func (m *machine) regime(home string) *regime {
	for _, r := range m.regimes {
		if r.Home == home {
			return r
		}
	}
	return nil
}

// A learnt applies a promotion to a group.
type learnt struct {
	Keyspace Keyspace
	former   kind // 0, or its kind if an earlier release logged it
}

func (c *learnt) kind() kind { return cmp.Or(c.former, learntKind) }

func (c *learnt) pack(p *pack.Pack) { c.Keyspace.pack(p) }

func (k *Keyspace) pack(p *pack.Pack) {
	p.Text(&k.Home)
	p.Number(&k.Generation)
	p.Text(&k.Region)
	pack.List(p, &k.Lineage, (*Stretch).pack)
}

func (s *Stretch) pack(p *pack.Pack) {
	s.At.pack(p)
	pack.List(p, &s.Parents, (*Location).pack)
	p.Number(&s.End)
}

// learn adopts a newer version of the directory. It syncs that version to disk before acting on it, so that the node never
// forgets a promotion that it has reported. It also forwards the version within its region, so that one cut link cannot hide a
// promotion from a leader.
func (n *node) learn(env nodes.Env, r Regimes) {
	if r.Version <= n.known.Version {
		return
	}
	log := env.Disk().Log(regimesLog)
	data := pack.Bytes(r.packStored)
	r.checkWritten(data)
	log.Snapshot(log.Append(data), data)
	env.Disk().Sync()
	for _, k := range r.Keyspaces {
		if k.Generation > n.known.keyspace(k.Home).Generation {
			env.Emit(Promoted{Home: k.Home, Generation: k.Generation, Region: k.Region, Declared: k.cursors()})
			env.Emit(Learnt{k.Home, k.Generation})
			maps.DeleteFunc(n.behind, func(c candidacy, _ uint64) bool { return c.Home == k.Home })
			maps.DeleteFunc(n.refusals, func(c candidacy, _ refusal) bool { return c.Home == k.Home })
		}
	}
	checkLearnt(env)
	for _, m := range env.Topology().In(n.region) {
		if m != env.ID() {
			env.Send(m, r)
		}
	}
	if n.bug == promoteWithoutFence {
		r.Keyspaces = slices.Clone(r.Keyspaces)
		for i := range r.Keyspaces {
			if old := n.known.keyspace(r.Keyspaces[i].Home); old.Region == n.region {
				r.Keyspaces[i] = *old
			}
		}
	}
	n.known = r
	for _, k := range r.Keyspaces {
		n.atlas[k.Home].declare(&k)
	}
	for _, m := range n.machines() {
		if m.lead != nil {
			m.lead.enforce(env)
		}
	}
}

// recall restores the directory that the node had before it crashed. A node whose disk has lost it counts as a new member under
// an old name, with no obligations.
func (n *node) recall(env nodes.Env) {
	n.known = *newRegimes(n.layout.Regions)
	if data, _, _, err := env.Disk().Log(regimesLog).Read(); err == nil && data != nil {
		pack.Read(data, n.known.packStored)
	}
}

// regimesLog is the name of the log in which a node stores the directory, next to the logs of its groups.
const regimesLog = "regimes"

// enforce proposes the promotions that this node knows and the group has not applied.
func (l *leader) enforce(env nodes.Env) {
	if l.m.directory != nil {
		return
	}
	for _, k := range l.n.known.Keyspaces {
		if k.Generation > l.m.regime(k.Home).Generation {
			l.offer(env, &learnt{Keyspace: k})
		}
	}
}

// serves reports whether this group's region serves a keyspace in the given generation.
func (m *machine) serves(home string, generation uint64) bool {
	r := m.regime(home)
	return r != nil && r.Generation == generation && r.Region == m.Region
}

func (c *learnt) apply(env nodes.Env, m *machine) any {
	k := c.Keyspace
	r := m.regime(k.Home)
	if k.Generation <= r.Generation {
		return nil
	}
	env.Reached("queue: a promotion came into force")
	r.Keyspace, r.known = k, 0
	r.pin = pin{}
	delete(m.frozen, k.Home)
	settled, truncate := m.settled, (*shard).truncate
	if c.former != 0 {
		settled = m.superseded
	}
	if c.former == formerLearntKind {
		truncate = (*shard).cut
	}
	var affected []*shard
	for _, s := range m.list {
		switch {
		case s.home != k.Home:
		case !settled(s) || !k.continues(s):
			affected = append(affected, s)
		case s.Lines.len > 0: // its retention starts again, as after uphold
			s.Copied, s.touched = 0, m.index
		}
	}
	m.handovers = slices.DeleteFunc(m.handovers, func(h *handover) bool { return h.From.Home() == k.Home })
	m.arriving = slices.DeleteFunc(m.arriving, func(c *adoptPart) bool { return c.From.Home() == k.Home })
	for _, s := range affected { // parents before children
		m.uphold(env, s, truncate)
	}
	m.sort()
	m.dismiss(env, k.Home)
	if l := m.lead; l != nil {
		delete(l.frozen, k.Home)
		delete(l.surveyed, k.Home)
		l.done = map[finishing]bool{}
		l.look(env, func(p *poll) bool { return p.Shard.Home() == k.Home })
		l.handOver(env)
	}
	return nil
}

// settled reports whether a shard is sealed, and other groups have adopted their children of it. A promotion that continues
// such a shard need not seal it again. It still does while the group is young.
func (m *machine) settled(s *shard) bool { return !m.young() && s.Sealed && !m.handing(s.Shard) }

// continues reports whether the declared lineage has all records and all children of a sealed shard.
func (k *Keyspace) continues(s *shard) bool {
	d := k.stretch(s.Shard)
	return d != nil && d.End == s.end() && !slices.ContainsFunc(s.Children, func(c Location) bool { return k.stretch(c.Shard) == nil })
}

// uphold makes a shard conform to the declared lineage. Records beyond the lineage become a tail in the region that
// acknowledged them, and are dropped elsewhere.
func (m *machine) uphold(env nodes.Env, s *shard, truncate func(*shard, uint64)) {
	r := m.regime(s.home)
	d := r.stretch(s.Shard)
	end := uint64(0)
	if d != nil {
		end = d.End
	}
	if s.end() > end && s.Own && m.bug != healDiscardsMinority {
		env.Reached("queue: a tail was set aside")
		t := tail{s.Shard, s.Lines.slice(s.index(max(end+1, s.First)), s.Lines.len)}
		m.tails = append(m.tails, t)
	}
	if d == nil {
		m.remove(s)
		return
	}
	if s.end() > end && m.bug != keepsBeyondDeclared {
		truncate(s, end)
	}
	s.Sealed, s.Births, s.Children, s.Merging, s.Copied = false, nil, nil, nil, 0
	m.close(env, s)
}

// close seals a shard once it has all records that the last promotion declared. Its children are those on the lineage, or else
// its successor.
func (m *machine) close(env nodes.Env, s *shard) {
	r := m.regime(s.home)
	d := r.stretch(s.Shard)
	if d == nil || s.Sealed || s.end() < d.End {
		return
	}
	m.end(env, s, r.births(d))
	m.follow(env, s)
}

// births returns the children of a shard of the declared lineage.
func (k *Keyspace) births(d *Stretch) []birth {
	var all []birth
	for _, c := range k.Lineage {
		if slices.ContainsFunc(c.Parents, func(p Location) bool { return p.Shard == d.At.Shard }) {
			all = append(all, birth{c.At, c.Parents})
		}
	}
	if all == nil {
		return []birth{{Location{successor(d.At.Shard, k.Generation), d.At.Number}, []Location{d.At}}}
	}
	return all
}

// follow starts the children of a sealed shard. A child of this group starts once all its parents are sealed here, and a child
// of another group is handed over. A child with a parent in another group starts when that group hands it over.
func (m *machine) follow(env nodes.Env, s *shard) {
	for _, b := range s.Births {
		switch {
		case b.Child.Number != m.Number:
			m.handovers = append(m.handovers, &handover{birth: b, From: s.Shard})
		case m.ready(b):
			m.adopt(env, m.adoption(b, s))
		}
	}
}

// ready reports whether all parents of a child are here and sealed.
func (m *machine) ready(b birth) bool {
	return !slices.ContainsFunc(b.Parents, func(p Location) bool { s := m.shards[p.Shard]; return s == nil || !s.Sealed })
}

// remove forgets a shard that is not on the lineage.
func (m *machine) remove(s *shard) {
	delete(m.shards, s.Shard)
	m.list = slices.DeleteFunc(m.list, func(o *shard) bool { return o == s })
}

// truncate removes the records after the offset end, and rebuilds the state of their producers.
func (s *shard) truncate(end uint64) {
	base, affected := s.base.clone(), map[string]bool{}
	for seq := max(end+1, s.First); seq <= s.end(); seq++ {
		if name := s.line(seq).Producer; !affected[name] {
			affected[name] = true
			s.producers.remove(name)
			if p := base.get(name); p != nil {
				s.producers.add(p.clone())
			}
		}
	}
	s.removeAfter(end)
	for _, h := range s.histories(0, s.Lines.len, affected) {
		s.enterHistory(s.activate(&s.producers, h.producer), h)
	}
}

// cut is like truncate, but rebuilds the state of all producers.
func (s *shard) cut(end uint64) {
	s.removeAfter(end)
	s.producers = s.base.clone()
	s.recognize(&s.producers, 0, s.Lines.len)
}

// removeAfter removes the lines after the offset end. If retention has dropped that offset, it removes all lines.
func (s *shard) removeAfter(end uint64) {
	s.Lines = s.Lines.slice(0, s.index(max(end+1, s.First)))
	for _, c := range s.groups {
		c.Seq = min(c.Seq, s.end())
	}
}
