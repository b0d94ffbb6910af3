package queue

import (
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/pack"
)

// Mirrors. The leader of B2 pulls from the leader of A2 what that has of the keyspaces that A serves, and puts it in its
// own log. How far it is follows from what its log has made of it, so it goes on where it was after any crash on either
// side; and an entry that does not go on where the copy ends changes nothing of it. So a copy is a prefix of the origin,
// whatever was lost, late or twice on the way. What the origin shows is in its own log, committed.
//
// A send is never half in a copy, since a promotion may make the copy the truth.

const unknownLagMs = 1 << 40 // a new leader has not heard from the origin yet

// Pull asks the leader of a group for what is new in it since what By has.
type Pull struct {
	Group     string   `json:"group"`
	By        string   `json:"by"`
	Asked     uint64   `json:"asked"` // when, by the asking node's clock, in nanoseconds
	Keyspaces []Wanted `json:"keyspaces"`
	Node      nodes.ID `json:"node,omitempty"` // that asks
}

// Wanted is what a group has of a keyspace that another region serves: how far the copies are, and up to which entry of
// the origin's log it knows all else.
type Wanted struct {
	Home       string   `json:"home"`
	Generation uint64   `json:"generation"`
	Shards     []Cursor `json:"shards,omitempty"`
	Known      uint64   `json:"known"`
	Names      uint64   `json:"names"` // of the origin's sink
}

// Pulled answers Pull. Its keyspaces are those that the answering region serves in the generation asked for.
type Pulled struct {
	Group     string    `json:"group"` // that asked
	From      string    `json:"from"`
	Asked     uint64    `json:"asked"`
	Keyspaces []Brought `json:"keyspaces,omitempty"`
}

// Brought is what is new in a keyspace.
type Brought struct {
	Home       string   `json:"home"`
	Generation uint64   `json:"generation"`
	Served     bool     `json:"served,omitempty"` // or there are names alone, and nothing is said of shards
	Known      uint64   `json:"known"`
	Shards     []Update `json:"shards,omitempty"`
	After      uint64   `json:"after,omitempty"` // Names come after so many of the origin's sink
	Names      []string `json:"names,omitempty"`
}

// An Update is what is new of a shard: the records behind After, and all else as it was with them. End is the last place
// that the origin has.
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

// A pull is what a leader knows of its copying from one region. It is lost with the leadership: nothing rests on it but
// when to ask, and how old a copy is.
type pull struct {
	region string
	group  string   // of that region, with the same number
	wait   int      // ticks until it asks (again)
	asked  nodes.ID // who has not answered yet; "" if nobody was asked
}

// A heldPull is one that this leader has not answered yet.
type heldPull struct {
	Pull
	ticks int
}

// mirrors is what a leader knows of copying, to here and from here.
type mirrors struct {
	pulls  []*pull
	held   []*heldPull
	looked uint64              // after which entry it was last looked for news for those
	fresh  map[string]uint64   // by keyspace: when, by this node's clock, what is here was all there was
	begun  map[string]uint64   // and when a copy last began here: what was asked before says nothing of that
	copies map[string][]Cursor // by group of another region: how far its copies are
}

func newMirrors(l *Layout, g *Group) mirrors {
	m := mirrors{fresh: map[string]uint64{}, begun: map[string]uint64{}, copies: map[string][]Cursor{}}
	for _, r := range l.Regions {
		if g.Region != "" && r != g.Region {
			m.pulls = append(m.pulls, &pull{region: r, group: name(r, g.Number)})
		}
	}
	return m
}

// mirrorTick pulls, and answers others for whom there is news, or who have waited for long.
func (l *leader) mirrorTick(env nodes.Env) {
	for _, p := range l.pulls {
		p.wait--
		switch redirected := p.asked != "" && l.n.groups.Leader(p.group) != p.asked; {
		case p.wait > 0 && !redirected:
			continue
		case p.asked != "" && !redirected:
			l.n.groups.Doubt(p.group)
		}
		p.asked, p.wait = l.n.groups.Leader(p.group), inTicks(l.m.tuning.MirrorRetry)
		env.Send(p.asked, Pull{p.group, l.Name, clock(env), l.m.wanted(p.region), env.ID()})
	}
	changed := l.m.index > l.looked
	l.looked = l.m.index
	l.held = slices.DeleteFunc(l.held, func(h *heldPull) bool {
		h.ticks++
		late := h.ticks >= inTicks(l.m.tuning.MirrorHold)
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

// Told takes what the leaders of mirrors and origins tell each other.
func (l *leader) Told(env nodes.Env, message any) {
	switch b := message.(type) {
	case Pull:
		l.pulled(env, &b)
	case Pulled:
		l.take(env, b)
	}
}

// wanted is what the group has of the keyspaces that a region serves.
func (m *machine) wanted(region string) []Wanted {
	all := make([]Wanted, 0, len(m.regimes))
	for _, r := range m.regimes {
		w := Wanted{Home: r.Home, Generation: r.Generation, Known: r.known, Names: m.sinks[r.Home].read[region]}
		if r.Region == region {
			w.Shards = make([]Cursor, 0, len(m.list)/2)
			for _, s := range m.list {
				// One that has dropped all need not be told of, but to who has begun to serve since, and may hold it yet.
				if s.home == r.Home && (!s.Sealed || len(s.Lines) > 0 || s.generation() < r.Generation) {
					w.Shards = append(w.Shards, Cursor{Shard: s.Shard, Seq: s.end()})
				}
			}
		}
		all = append(all, w)
	}
	return all
}

// pulled answers a pull if there is anything new, or keeps it until there is. A second one of the same group replaces the first.
func (l *leader) pulled(env nodes.Env, p *Pull) {
	copies := l.copies[p.By][:0]
	for _, w := range p.Keyspaces {
		if l.m.serves(w.Home, w.Generation) {
			copies = append(copies, w.Shards...)
		}
	}
	l.copies[p.By] = copies
	l.held = slices.DeleteFunc(l.held, func(h *heldPull) bool { return h.By == p.By })
	if !l.bring(env, p, false) {
		l.held = append(l.held, &heldPull{Pull: *p})
	}
}

// copied is up to where all other regions have a shard, as far as this leader was told.
func (l *leader) copied(s *shard) uint64 {
	least := s.end()
	for _, p := range l.pulls {
		seq, _ := placeIn(l.copies[p.group], s.Shard)
		least = min(least, seq)
	}
	return least
}

// placeIn returns the place that a list has for a shard.
func placeIn(all []Cursor, s Shard) (seq uint64, has bool) {
	for i := range all {
		if all[i].Shard == s {
			return all[i].Seq, true
		}
	}
	return seq, false
}

// copiedAll is that of all shards that are served here and still have lines.
func (l *leader) copiedAll() []Cursor {
	var all []Cursor
	for _, s := range l.m.list {
		if len(s.Lines) > 0 && l.m.regime(s.home).Region == l.Region {
			if at := l.copied(s); at > s.Copied {
				all = append(all, Cursor{Shard: s.Shard, Seq: at})
			}
		}
	}
	return all
}

// labelled says of a copy that it is one, and how old.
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

// bring answers a pull for which there is news, or that is late, once it is sure that this member leads: one that was deposed
// would say that there is no more than it has.
func (l *leader) bring(env nodes.Env, p *Pull, late bool) (answered bool) {
	all, news := l.m.brought(p)
	if !news && !late {
		return false
	}
	if l.m.bug == copyUncommitted {
		env.Send(p.Node, Pulled{p.By, l.Region, p.Asked, l.foreseen(p.Keyspaces, all)})
		return true
	}
	index := l.m.index
	l.group.Read(env, func(env nodes.Env, ok bool) {
		if !ok || l.m.lead != l {
			return
		}
		if l.m.index > index {
			all, _ = l.m.brought(p)
		}
		env.Send(p.Node, Pulled{p.By, l.Region, p.Asked, all})
	})
	return true
}

// foreseen adds to what is brought of shards whose copies are whole what is proposed for them: a mistake.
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

// brought is what is new for who asks, and whether that is anything.
func (m *machine) brought(p *Pull) (all []Brought, news bool) {
	for _, w := range p.Keyspaces {
		b := Brought{Home: w.Home, Generation: w.Generation, Known: w.Known, After: w.Names}
		if names := m.sinks[w.Home].names.All(); uint64(len(names)) > w.Names {
			b.Names = names[w.Names:min(int(w.Names)+m.pullNames(), len(names))]
		}
		if m.serves(w.Home, w.Generation) {
			b.Served, b.Known = true, m.index
			room := m.tuning.MirrorBatch
			for _, s := range m.list {
				if s.home != w.Home {
					continue
				}
				u := Update{Shard: s.Shard, After: s.end(), End: s.end(), Sealed: s.Sealed, Births: s.Births, First: s.First}
				unsealed := false
				if seq, has := placeIn(w.Shards, s.Shard); has {
					// A mirror lists an empty shard only until it has sealed it. It can have missed the seal, if the shard
					// started there while a pull was in flight, and no record will bring that news along.
					unsealed = s.Sealed && s.end() == 0 && s.generation() == w.Generation
					u.After = seq
					u.Records = recordsOf(s.whole(u.After, room))
					room -= len(u.Records)
				}
				left := room <= 0 && len(s.whole(u.After, 1)) > 0 // for the next pull; without a word the copy would seem to be whole
				if len(u.Records) == 0 && !left && !unsealed && s.touched <= w.Known {
					continue
				}
				for _, c := range s.groups {
					u.Cursors = append(u.Cursors, *c)
				}
				b.Shards = append(b.Shards, u)
			}
		} else if b.Names == nil {
			continue
		}
		news = news || len(b.Shards)+len(b.Names) > 0
		all = append(all, b)
	}
	return all, news
}

// pullNames returns the number of sink rows in the reply to one pull. A row is smaller than a record.
func (m *machine) pullNames() int { return 2 * m.tuning.MirrorBatch }

// full reports whether the origin had more than fitted into the reply.
func (m *machine) full(b *Brought) bool {
	records := 0
	for i := range b.Shards {
		records += len(b.Shards[i].Records)
	}
	return records >= m.tuning.MirrorBatch || len(b.Names) >= m.pullNames()
}

// whole is the lines behind a place, about as many as limit, so that no send is torn: what a producer sends at once has
// numbers and places without a gap. A place that is not here has nothing behind it.
func (s *shard) whole(seq uint64, limit int) []line {
	if seq+1 < s.First || limit <= 0 {
		return nil
	}
	lines := s.after(seq, len(s.Lines))
	n := min(len(lines), limit)
	for n < len(lines) && goesOn(&lines[n-1], &lines[n]) {
		n++
	}
	return lines[:n]
}

// goesOn says whether two neighbouring lines may be of one send.
func goesOn(a, b *line) bool {
	return a.Producer == b.Producer && a.Number+1 == b.Number && a.Key == b.Key
}

// take puts what was brought in the log, if it is anything, and asks for more: at once, or a while after that is applied.
func (l *leader) take(env nodes.Env, b Pulled) {
	c := &copied{From: b.From, Asked: b.Asked}
	for _, k := range b.Keyspaces {
		if len(k.Shards)+len(k.Names) > 0 {
			c.Keyspaces = append(c.Keyspaces, k)
			continue
		}
		l.all(env, k.Home, b.Asked)
	}
	if c.Keyspaces != nil {
		l.offer(env, c)
		return
	}
	l.pullAgain(b.From, 1)
}

// pullAgain has a region asked after so many ticks, if it was.
func (l *leader) pullAgain(region string, ticks int) {
	if l == nil {
		return
	}
	for _, p := range l.pulls {
		if p.region == region && p.asked != "" {
			p.asked, p.wait = "", ticks
		}
	}
}

// all notes that all is here that there was when a pull was sent.
func (l *leader) all(env nodes.Env, home string, asked uint64) {
	if l != nil && l.begun[home] < asked && asked <= clock(env) {
		l.fresh[home] = max(l.fresh[home], asked)
	}
}

// begin notes that a copy begins here, of which nothing has been asked yet.
func (l *leader) begin(env nodes.Env, home string) {
	if l != nil {
		l.begun[home] = clock(env)
		delete(l.fresh, home)
	}
}

// lagMs is how long ago it was certain that there is no more than a copy has; ok is false if that never was, as far as
// this leader knows. It goes by the clock of the node, since ticks come late to one that is busy; where a clock goes back
// it may say too little.
func (l *leader) lagMs(env nodes.Env, home string) (ms int64, ok bool) {
	at, ok := l.fresh[home]
	now := clock(env)
	if !ok || now < at {
		return 0, false
	}
	return time.Duration(now-at).Milliseconds() + 1, true
}

// clock is a node's time in nanoseconds.
func clock(env nodes.Env) uint64 { return uint64(env.Now().UnixNano()) }

// A copied is what was pulled from another region.
type copied struct {
	From      string
	Asked     uint64 // the leader's own time: nothing to the machine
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
	wait := m.tuning.MirrorInterval
	for i := range c.Keyspaces {
		b := &c.Keyspaces[i]
		if m.full(b) {
			wait = tick
		}
		m.sinks[b.Home].merge(c.From, b.After, b.Names)
		r := m.regime(b.Home)
		if r.Generation != b.Generation || r.Region != c.From {
			continue
		}
		if b.Known < r.known { // a newer answer has overtaken it, and what it says of cursors and ends is not said again
			continue
		}
		all, told := b.Served, true
		r.known = max(r.known, b.Known)
		for k := range b.Shards {
			taken, whole := m.copy(env, &b.Shards[k])
			all, told = all && whole, told && taken
		}
		if !told {
			r.known = 0 // so that what else was said of the shard is said again
		}
		if all {
			m.lead.all(env, b.Home, c.Asked)
		}
	}
	m.lead.pullAgain(c.From, inTicks(wait))
	return nil
}

// copy takes in what is new of a shard, unless it does not go on where the copy ends; and says whether all is here then
// that the origin had. What is not here at all will be asked for from its beginning once it is.
func (m *machine) copy(env nodes.Env, u *Update) (taken, whole bool) {
	s := m.shards[u.Shard]
	if s == nil {
		return true, false
	}
	if u.After != s.end() && m.bug != copyGoesOn {
		env.Reached("queue: what was pulled did not go on where the copy ends")
		return false, s.end() >= u.End
	}
	if !s.Sealed {
		had := len(s.Lines)
		for _, r := range u.Records {
			if m.bug == geoDedup && len(s.Lines) > 0 && r.Number <= s.Lines[len(s.Lines)-1].Number {
				continue
			}
			s.add(r, m.clock)
			m.prefix(env, s, s.end())
		}
		if m.bug != dedupNotCopied {
			s.recognize(s.producers, s.Lines[had:])
		}
	}
	s.groups = s.groups[:0]
	for i := range u.Cursors { // which were read from the entry for this replica alone
		c := &u.Cursors[i]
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
