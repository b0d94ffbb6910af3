package queue

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/pack"
)

// This file implements mirrors. The leader of B2 pulls from the leader of A2 the shards of the keyspaces that A serves, and
// appends the data to its own log. The mirror's position follows from that log, so it resumes correctly after a crash on either
// side. An entry that does not start where the mirror ends has no effect. A mirror is therefore a prefix of its origin, even if
// messages are lost, delayed or duplicated. The origin sends only committed records.
//
// A mirror never holds part of a send, because a promotion may make the mirror authoritative.

const unknownLagMs = 1 << 40 // a new leader has not heard from the origin yet

// Pull asks the leader of a group for the data that the group By does not have yet.
type Pull struct {
	Group     string   `json:"group"`
	By        string   `json:"by"`
	Asked     uint64   `json:"asked"` // when, by the asking node's clock, in nanoseconds
	Keyspaces []Wanted `json:"keyspaces"`
	Node      nodes.ID `json:"node,omitempty"` // the requesting node

	Hold time.Duration `json:"hold,omitempty"` // the requester's mirror-hold, soon after which it gives the pull up
}

// Wanted is a group's position in a keyspace that another region serves. Shards holds the end of each mirror, in the
// order of the shards. Known is the index in the origin's log up to which the group has all metadata.
type Wanted struct {
	Home       string   `json:"home"`
	Generation uint64   `json:"generation"`
	Shards     []Cursor `json:"shards,omitempty"`
	Known      uint64   `json:"known"`
	Names      uint64   `json:"names"` // number of names already copied from the origin's sink

	Pinned   bool     `json:"pinned,omitempty"` // a pending promotion may declare no more than Surveyed
	Surveyed []Cursor `json:"surveyed,omitempty"`
}

// Pulled is the reply to Pull. It has shards only for the keyspaces that the origin serves in the requested generation.
type Pulled struct {
	Group     string    `json:"group"` // the requesting group
	From      string    `json:"from"`
	Asked     uint64    `json:"asked"`
	Keyspaces []Brought `json:"keyspaces,omitempty"`

	Part  int    `json:"part,omitempty"`  // the number of earlier parts of this reply
	Entry []byte `json:"entry,omitempty"` // in all parts but the last: the encoded command, in place of Keyspaces
	More  bool   `json:"more,omitempty"`  // the origin had more than fits into one part
}

// Brought holds the new data of one keyspace.
type Brought struct {
	Home       string   `json:"home"`
	Generation uint64   `json:"generation"`
	Served     bool     `json:"served,omitempty"` // if false, there are only names and records, and no metadata
	Known      uint64   `json:"known"`
	Shards     []Update `json:"shards,omitempty"`
	After      uint64   `json:"after,omitempty"` // number of names in the origin's sink that precede Names
	Names      []string `json:"names,omitempty"`
}

// An Update holds a shard's records after offset After, and its metadata at that time. End is the origin's last offset.
type Update struct {
	Shard   Shard    `json:"shard"`
	After   uint64   `json:"after"`
	Records []Record `json:"records,omitempty"`
	End     uint64   `json:"end"`
	Sealed  bool     `json:"sealed,omitempty"`
	Births  []birth  `json:"births,omitempty"`
	First   uint64   `json:"first"`
	Cursors []cursor `json:"cursors,omitempty"`
}

// A pull is a leader's state of mirroring from one region. It is lost with the leadership, which is safe: it determines only
// when to pull and the reported lag.
type pull struct {
	region string
	group  string   // of that region, with the same number
	wait   int      // ticks until the next pull
	asked  nodes.ID // the node whose reply is outstanding; "" if there is none

	sent, replied uint64 // the Asked of the last pull, and of the newest one that was answered
	answered      int    // the leader's tick up to which the origin counts as answering; far in the past before its first reply

	assembly  assembly
	unapplied int // proposed parts
}

// A heldPull is a pull that this leader has not answered yet.
type heldPull struct {
	Pull
	ticks int
}

// mirrors is a leader's state of mirroring, in both directions.
type mirrors struct {
	pulls  []*pull
	held   []*heldPull
	looked uint64                // the log index at which the held pulls were last checked for new data
	fresh  map[string]uint64     // by keyspace: when, by this node's clock, the mirrors were last known to be complete
	begun  map[string]uint64     // by keyspace: when a mirror last started here; earlier pulls do not cover it
	copies map[string][]Cursor   // by group of another region: the ends of its mirrors
	names  map[sinkMirror]uint64 // the number of names that a mirror has copied
}

func newMirrors(l *Layout, g *Group) mirrors {
	m := mirrors{
		fresh: map[string]uint64{}, begun: map[string]uint64{}, copies: map[string][]Cursor{},
		names: map[sinkMirror]uint64{},
	}
	for _, r := range l.Regions {
		if g.Region != "" && r != g.Region {
			m.pulls = append(m.pulls, &pull{region: r, group: name(r, g.Number), answered: math.MinInt32})
		}
	}
	return m
}

// mirrorTick sends the pulls that are due, and answers held pulls that have new data or have waited long enough.
func (l *leader) mirrorTick(env nodes.Env) {
	l.dropFutureTimes(env)
	for _, p := range l.pulls {
		if p.unapplied > 0 {
			continue
		}
		p.wait--
		switch redirected := p.asked != "" && l.n.groups.Leader(p.group) != p.asked; {
		case p.wait > 0 && !redirected:
			continue
		case p.asked != "" && !redirected:
			l.n.groups.Doubt(p.group)
		}
		p.asked, p.wait = l.n.groups.Leader(p.group), inTicks(l.m.tuning.MirrorRetry)
		p.sent = clock(env)
		env.Send(p.asked, Pull{p.group, l.Name, p.sent, l.m.wanted(p.region), env.ID(), l.m.tuning.MirrorHold})
	}
	changed := l.m.index > l.looked
	l.looked = l.m.index
	l.held = slices.DeleteFunc(l.held, func(h *heldPull) bool {
		h.ticks++
		late := h.ticks >= inTicks(cmp.Or(h.Hold, l.m.tuning.MirrorHold))
		return (changed || late) && l.bring(env, &h.Pull, late)
	})
}

// addressee names the group whose leader a message is for.
func addressee(message any) string {
	switch b := message.(type) {
	case Pull:
		return b.Group
	case Pulled:
		return b.Group
	}
	return ""
}

// Told handles the messages between the leaders of mirrors and origins.
func (l *leader) Told(env nodes.Env, message any) {
	switch b := message.(type) {
	case Pull:
		l.pulled(env, &b)
	case Pulled:
		p := l.pullFrom(b.From)
		l.noteReply(env, p, b.Asked)
		if b.Part > 0 || b.Entry != nil {
			l.takePart(env, p, b)
		} else {
			l.take(env, p, b)
		}
	}
}

// wanted returns the group's positions for a pull from a region.
func (m *machine) wanted(region string) []Wanted {
	all := make([]Wanted, 0, len(m.regimes))
	for _, r := range m.regimes {
		w := Wanted{Home: r.Home, Generation: r.Generation, Known: r.known, Names: m.sinks[r.Home].read[region]}
		if r.Region == region {
			w.Pinned, w.Surveyed = r.pin.Last > 0, r.pin.Ends
			w.Shards = make([]Cursor, 0, len(m.list)/2)
			for _, s := range m.list {
				// A sealed shard without records is omitted, unless it predates the last promotion: the new origin may still
				// hold it.
				if s.home == r.Home && (!s.Sealed || s.Lines.len > 0 || s.generation() < r.Generation) {
					w.Shards = append(w.Shards, Cursor{Shard: s.Shard, Seq: s.end()})
				}
			}
		}
		all = append(all, w)
	}
	return all
}

// pulled answers a pull if there is new data, and holds it otherwise. A second pull from the same group replaces the first.
func (l *leader) pulled(env nodes.Env, p *Pull) {
	if l.n.isRemoved(l.m.layout.Group(p.By).Region) { // retention may have dropped the records that it lacks
		return
	}
	copies := l.copies[p.By][:0]
	for _, w := range p.Keyspaces {
		mirror := sinkMirror{p.By, w.Home}
		l.names[mirror] = max(l.names[mirror], w.Names)
		if l.m.serves(w.Home, w.Generation) {
			copies = append(copies, w.secured()...)
		}
	}
	l.copies[p.By] = copies
	l.held = slices.DeleteFunc(l.held, func(h *heldPull) bool { return h.By == p.By })
	if !l.bring(env, p, false) {
		l.held = append(l.held, &heldPull{Pull: *p})
	}
}

// copied returns the offset up to which all other regions have a shard, as far as this leader knows. Removed regions
// do not count.
func (l *leader) copied(s *shard) uint64 {
	least := s.end()
	for p := range l.awaited {
		seq, _ := placeIn(l.copies[p.group], s.Shard)
		least = min(least, seq)
	}
	return least
}

// placeIn returns the offset that a list holds for a shard, and whether the shard is in the list.
func placeIn(all []Cursor, s Shard) (seq uint64, has bool) {
	for i := range all {
		if all[i].Shard == s {
			return all[i].Seq, true
		}
	}
	return seq, false
}

// labelled marks a reply that was read from a mirror as such, and adds the mirror's lag.
func (l *leader) labelled(env nodes.Env, answer any) any {
	r, ok := answer.(Records)
	if !ok || l.m.regime(r.Shard.Home()).Region == l.Region {
		return answer
	}
	r.Copy = true
	if ms, ok := l.lagMs(env, r.Shard.Home()); ok && !r.Sealed {
		r.LagMs = ms
	} else if !r.Sealed {
		r.LagMs = unknownLagMs
	}
	return r
}

// bring answers a pull that has new data or is late, and reports whether it does. It first confirms that this member leads,
// because a deposed leader would wrongly claim that there are no further records.
func (l *leader) bring(env nodes.Env, p *Pull, late bool) (answered bool) {
	r := l.m.brought(p, 1)
	if !r.news() && !late {
		return false
	}
	if l.m.bug == copyUncommitted {
		r.last = l.foreseen(p.Keyspaces, r.last)
		l.sendReply(env, p, r)
		return true
	}
	index, first := l.m.index, r
	l.group.Read(env, func(env nodes.Env, ok bool) {
		switch {
		case !ok || l.m.lead != l:
		case l.m.index > index || first.more:
			l.sendReply(env, p, l.m.brought(p, windowParts))
		default:
			l.sendReply(env, p, first)
		}
	})
	return true
}

// foreseen adds uncommitted records to the reply, for mirrors that have caught up. It implements the bug copyUncommitted.
func (l *leader) foreseen(wanted []Wanted, all []Brought) []Brought {
	for _, w := range wanted {
		for _, c := range w.Shards {
			s, ahead := l.m.shards[c.Shard], l.ahead[c.Shard]
			if len(ahead) == 0 || s == nil || s.Sealed || s.end() != c.Seq || !l.m.serves(w.Home, w.Generation) {
				continue
			}
			u := Update{Shard: s.Shard, After: c.Seq, Records: ahead, End: c.Seq + uint64(len(ahead)), First: s.First}
			all = append(all, Brought{Home: w.Home, Generation: w.Generation, Known: w.Known, After: w.Names, Shards: []Update{u}})
		}
	}
	return all
}

func sizeOf(records []Record) (bytes int) {
	for i := range records {
		bytes += records[i].size()
	}
	return bytes
}

// take proposes the last part of a reply, if it has data. The mirror then pauses, unless the origin is busy or idle: an
// idle origin holds the next pull.
func (l *leader) take(env nodes.Env, p *pull, b Pulled) {
	p.assembly.open = false
	c := &copied{From: b.From, Asked: b.Asked}
	for _, k := range b.Keyspaces {
		if len(k.Shards)+len(k.Names) > 0 {
			b.More = l.m.limitDrops(&k) || b.More
			c.Keyspaces = append(c.Keyspaces, k)
		} else if k.Served {
			l.all(env, k.Home, b.Asked)
		}
	}
	pause := tick
	if c.Keyspaces != nil {
		l.offerCopy(env, p, c)
		if !b.More {
			pause = l.m.tuning.MirrorInterval
		}
	}
	if p.asked != "" {
		p.asked, p.wait = "", inTicks(pause)
	}
}

// offerCopy proposes pulled data. The next pull waits until the data is applied.
func (l *leader) offerCopy(env nodes.Env, p *pull, c *copied) {
	p.unapplied++
	l.offer(env, c)
}

// pullFrom returns the state of mirroring from another region.
func (l *leader) pullFrom(region string) *pull {
	return firstOf(l.pulls, func(p *pull) bool { return p.region == region })
}

// all records that the mirrors of a keyspace have everything that the origin had at the time asked.
func (l *leader) all(env nodes.Env, home string, asked uint64) {
	if l != nil && l.begun[home] < asked && asked <= clock(env) {
		l.fresh[home] = max(l.fresh[home], asked)
	}
}

// begin records that a new mirror starts here, which no pull has covered yet.
func (l *leader) begin(env nodes.Env, home string) {
	if l != nil {
		l.begun[home] = clock(env)
		delete(l.fresh, home)
	}
}

// dropFutureTimes starts to measure a keyspace's lag again if the clock has gone back behind the last measurement. The lag
// would otherwise be unknown until the clock reached that time again.
func (l *leader) dropFutureTimes(env nodes.Env) {
	now := clock(env)
	for _, r := range l.m.regimes {
		if max(l.begun[r.Home], l.fresh[r.Home]) > now {
			l.begin(env, r.Home)
		}
	}
}

// lagMs returns the milliseconds since the mirrors of a keyspace were last known to be complete. ok is false if this leader has
// never known that. It uses the node's clock, because a busy node gets its ticks late. If the clock goes back, the result may
// be too low.
func (l *leader) lagMs(env nodes.Env, home string) (ms int64, ok bool) {
	at, ok := l.fresh[home]
	now := clock(env)
	if !ok || now < at {
		return 0, false
	}
	return time.Duration(now-at).Milliseconds() + 1, true
}

// clock returns a node's time in nanoseconds.
func clock(env nodes.Env) uint64 { return uint64(env.Now().UnixNano()) }

// A copied holds the data that was pulled from another region.
type copied struct {
	From      string
	Asked     uint64 // the leader's local time; it does not affect the replicated state
	Keyspaces []Brought
}

func (*copied) kind() kind { return copiedKind }

func (c *copied) pack(p *pack.Pack) {
	p.Text(&c.From)
	p.Number(&c.Asked)
	pack.List(p, &c.Keyspaces, (*Brought).pack)
}

func (b *Brought) pack(p *pack.Pack) {
	p.Text(&b.Home)
	p.Number(&b.Generation)
	p.Flag(&b.Served)
	p.Number(&b.Known)
	pack.List(p, &b.Shards, (*Update).pack)
	p.Number(&b.After)
	pack.List(p, &b.Names, func(v *string, p *pack.Pack) { p.Text(v) })
}

func (u *Update) pack(p *pack.Pack) {
	u.Shard.pack(p)
	p.Number(&u.After)
	pack.List(p, &u.Records, (*Record).pack)
	p.Number(&u.End)
	p.Flag(&u.Sealed)
	pack.List(p, &u.Births, (*birth).pack)
	p.Number(&u.First)
	pack.List(p, &u.Cursors, (*cursor).pack)
}

func (c *copied) apply(env nodes.Env, m *machine) any {
	for i := range c.Keyspaces {
		b := &c.Keyspaces[i]
		m.sinks[b.Home].merge(c.From, b.After, b.Names)
		r := m.regime(b.Home)
		if r.Generation != b.Generation || r.Region != c.From {
			continue
		}
		if !b.Served && len(b.Shards) > 0 {
			m.copyRecords(env, b)
			continue
		}
		if b.Known < r.known { // a newer reply has overtaken it, whose cursors and ends would not be sent again
			continue
		}
		all, told := b.Served, true
		r.known = max(r.known, b.Known)
		for k := range b.Shards {
			taken, whole := m.copy(env, &b.Shards[k])
			all, told = all && whole, told && taken
		}
		if !told {
			r.known = 0 // so that the origin sends the shard's metadata again
		}
		if all {
			m.lead.all(env, b.Home, c.Asked)
		}
	}
	if m.lead != nil {
		m.lead.pullFrom(c.From).unapplied--
	}
	return nil
}

// copy applies an update to a mirror. taken is false if the update does not start where the mirror ends. whole reports whether
// the mirror now has everything that the origin had. An unknown shard is skipped, and pulled from its start once it exists
// here.
func (m *machine) copy(env nodes.Env, u *Update) (taken, whole bool) {
	s := m.shards[u.Shard]
	if s == nil {
		return true, false
	}
	if !m.extend(env, s, u) {
		return false, s.end() >= u.End
	}
	s.groups = s.groups[:0]
	for i := range u.Cursors { // each replica decodes its own copy, so they can be modified
		c := &u.Cursors[i]
		c.Group = strings.Clone(c.Group) // see detached
		c.Seq = min(c.Seq, s.end())
		s.groups = append(s.groups, c)
	}
	if s.end() == u.End && u.Sealed && !s.Sealed {
		m.end(env, s, u.Births)
		m.follow(env, s)
	}
	m.close(env, s)
	s.drop(u.First)
	m.lead.stir(s.Shard)
	return true, s.end() >= u.End
}

// copyRecords applies a part without metadata.
func (m *machine) copyRecords(env nodes.Env, b *Brought) {
	for i := range b.Shards {
		if s := m.shards[b.Shards[i].Shard]; s != nil && m.extend(env, s, &b.Shards[i]) {
			m.regime(b.Home).known = 0 // the last part may be lost, and no further record may bring the metadata along
			m.close(env, s)
		}
	}
}

// extend appends the records of an update to a mirror. It returns false if they do not start where the mirror ends.
func (m *machine) extend(env nodes.Env, s *shard, u *Update) bool {
	if u.After != s.end() && m.bug != copyGoesOn {
		env.Reached("queue: what was pulled did not go on where the copy ends")
		return false
	}
	if !s.Sealed {
		had := s.Lines.len
		for _, r := range u.Records {
			if m.bug == geoDedup && s.Lines.len > 0 && r.Number <= s.line(s.end()).Number {
				continue
			}
			s.add(r, m.clock)
			m.prefix(env, s, s.end())
		}
		if s.Lines.len > had {
			s.Lines.at(had).startsSend = true
		}
		if m.bug != dedupNotCopied {
			s.recognize(&s.producers, had, s.Lines.len)
		}
	}
	return true
}
