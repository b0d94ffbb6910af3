package queue

import (
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/pack"
)

// A machine is the replicated state of one group: its shards, and the cursors of consumer groups in them. Only commands change
// it, and they are deterministic: the same log gives the same state and the same replies.
//
// Routing. A send names its key and keyspace, and is appended to the shard of this group that covers the key when the entry is
// applied. A send proposed before a split and applied after it lands in the child if this group holds the child, and nowhere
// otherwise. So no shard grows after its seal, and a leader need not stop proposing before a seal.
//
// Clock. Ages are measured by the machine's own clock, which the leader advances with an [age] entry every few seconds. No
// node's clock is trusted, and all members agree.
type machine struct {
	*Group
	bug       string
	clock     int64 // ms
	shards    map[Shard]*shard
	list      []*shard     // the same, parents before children
	lives     []*shard     // the shards that accept sends
	active    []*shard     // the shards that were not dormant when a shard last started or ended
	handovers []*handover  // children that another group has yet to adopt
	arriving  []*adoptPart // the first parts of handovers from other groups

	regimes     []*regime              // the serving region of each keyspace, sorted by keyspace
	tails       []tail                 // records that were acknowledged here but are not on the lineage
	memberships map[string]*membership // of consumer groups that are coordinated here
	sinks       map[string]*sink       // by keyspace
	directory   *Regimes               // set only in the group D
	revoked     map[string]uint64      // in the group D: the log index of the last revoked survey; see surveysOf and losslessOf
	index       uint64                 // of the last entry
	changed     bool                   // a shard has started or ended since the last full check

	settings      settings // until configured is set, those with which the entries of earlier releases are applied
	configured    bool     // the log has set the settings; rules that earlier releases lack apply from then on
	expiredBefore int64    // producers that last sent before this clock may have expired under earlier settings

	layout *Layout
	tuning *Tuning          // of this node, so it must not affect the state
	lead   *leader          // nil on a follower
	frozen map[string]int64 // by keyspace: the log index of the last freeze, until it is revoked
}

func newMachine(bug string, l *Layout, g *Group) *machine {
	m := &machine{Group: g, bug: bug, layout: l, tuning: &l.tuning, frozen: map[string]int64{}}
	m.settings = settingsOf(l.tuning)
	m.clear()
	return m
}

// clear resets the machine to its initial state. Each region serves its own keyspace. For each keyspace, the group holds the
// initial shard with its number, or a mirror of it.
func (m *machine) clear() {
	m.clock, m.shards, m.list, m.lives, m.handovers = 0, map[Shard]*shard{}, nil, nil, nil
	m.regimes, m.tails, m.memberships, m.sinks, m.directory = nil, nil, map[string]*membership{}, map[string]*sink{}, nil
	m.revoked = map[string]uint64{}
	m.arriving = nil
	if m.Region == "" {
		m.directory = newRegimes(m.layout.Regions)
		return
	}
	for _, home := range slices.Sorted(slices.Values(m.layout.Regions)) {
		m.regimes = append(m.regimes, &regime{Keyspace: Keyspace{Home: home, Region: home}})
		m.sinks[home] = newSink()
		if m.Number > GroupsPerRegion {
			continue // it has no initial shard
		}
		s := m.newShard(First(home)[m.Number-1])
		s.Own = home == m.Region
		m.add(s)
	}
}

func (m *machine) newShard(name Shard) *shard {
	at, _ := spanOf(name.Range)
	return &shard{Shard: name, span: at, First: 1, window: int(m.settings.DedupWindow)}
}

// add adds a shard to the machine.
func (m *machine) add(s *shard) {
	m.shards[s.Shard] = s
	at, _ := slices.BinarySearchFunc(m.list, s, func(a, b *shard) int { return a.compare(b.Shard) })
	m.list = slices.Insert(m.list, at, s)
	m.sort()
}

// sort recomputes which shards are active, and which accept sends.
func (m *machine) sort() {
	m.active, m.lives, m.changed = nil, nil, true
	for _, s := range m.list {
		if !s.dormant() {
			m.active = append(m.active, s)
		}
		if !s.Sealed && m.regime(s.home).Region == m.Region {
			m.lives = append(m.lives, s)
		}
	}
}

// live returns the shard that accepts sends for a hash, or nil if this group has none.
func (m *machine) live(home string, hash uint16) *shard {
	for _, s := range m.lives {
		if s.holds(home, hash) {
			return s
		}
	}
	if m.bug == parentAcceptsAfterSeal {
		for _, s := range slices.Backward(m.list) {
			if s.holds(home, hash) {
				return s
			}
		}
	}
	return nil
}

// At records the log index of the current entry.
func (m *machine) At(index uint64) { m.index = index }

// Do applies one command of the log.
func (m *machine) Do(env nodes.Env, request any) (answer any) {
	c := request.(command)
	answer = c.apply(env, m)
	m.checkRepeats(env, c)
	return answer
}

// A put is a send. Consecutive puts are encoded as one command.
type put struct{ Send }

func (*put) kind() kind { return putKind }

func (c *put) pack(p *pack.Pack) {
	packMark(p)
	p.Text(&c.Home)
	p.Text(&c.Key)
	p.Text(&c.Producer)
	p.Number(&c.Number)
	pack.List(p, &c.Values, func(v *string, p *pack.Pack) { p.Text(v) })
}

func (c *put) apply(env nodes.Env, m *machine) any {
	answer := m.put(env, &c.Send)
	if ok, is := answer.(SendOK); is {
		return m.taken(ok)
	}
	return answer
}

// taken wraps an acknowledgement for the gateway, adding the keyspace's generation.
func (m *machine) taken(ok SendOK) Taken { return Taken{ok, m.regime(ok.Shard.Home()).Generation} }

// put appends a send to the shard that covers its key, unless it is a duplicate, and returns the reply.
func (m *machine) put(env nodes.Env, b *Send) any {
	s := m.live(b.Home, HashOf(b.Key))
	if s == nil {
		env.Reached("queue: a send found its shard sealed")
		return m.elsewhere(b.Home, HashOf(b.Key))
	}
	how, where := s.classify(b)
	switch how {
	case taken:
		env.Reached("queue: a duplicate was answered with its place")
		if where.Shard != s.Shard {
			env.Reached("queue: a duplicate was answered with its place in a parent")
		}
		return SendOK{where.Shard, where.Seq + b.Number - where.Number}
	case reused:
		return reuseRefusal(b)
	case passed:
		return m.tentative(Refused{Why: "its producer has gone past this number"}, b)
	case forgotten:
		return NotNow{Why: TooOld}
	}
	seq := s.end() + 1
	for i, v := range b.Values {
		s.add(Record{Producer: b.Producer, Number: b.Number + uint64(i), Key: b.Key, Value: v}, m.clock)
		m.prefix(env, s, s.end())
	}
	s.line(seq).startsSend = true
	heard := m.clock
	if m.bug == producerExpiresEarly && s.producers.get(b.Producer) != nil {
		heard = s.producers.get(b.Producer).At
	}
	p := s.remember(b.Producer, run{Number: b.Number, Count: uint64(len(b.Values)), Shard: s.Shard, Seq: seq}, heard)
	p.addFingerprints(s, s.index(seq), s.Lines.len)
	if m.bug == dedupUnorderedCache && len(p.Runs) == s.window {
		at := int(pack.Mix(seq) % uint64(s.window))
		p.Runs = slices.Delete(p.own(), at, at+1)
	}
	m.shorten(s)
	m.lead.added(s, len(b.Values))
	return SendOK{s.Shard, seq}
}

// TooOld is the reason in the reply to a send that is older than the shard's deduplication window.
const TooOld = "this number is too old to tell whether it was taken"

// prefix emits the checksum of a shard's records at every 16th offset, and at the last offset of a sealed shard.
func (m *machine) prefix(env nodes.Env, s *shard, seq uint64) {
	if seq == s.end() && (seq%16 == 0 || s.Sealed) {
		env.Emit(Prefix{m.Region, s.Shard, seq, s.sum()})
	}
}

// elsewhere returns the shards that this group knows for a hash, and their children.
func (m *machine) elsewhere(home string, hash uint16) Elsewhere {
	var e Elsewhere
	for _, s := range m.list {
		if !s.holds(home, hash) {
			continue
		}
		e.Known = append(e.Known, Location{s.Shard, m.Number})
		e.Known = append(e.Known, s.Children...)
	}
	return e
}

// An age advances the machine's clock, and records how far the other regions have mirrored the shards that are served here.
type age struct {
	Ms     int64
	Copied []Cursor
	former bool // an earlier release logged it; see archiveIdle
}

func (c *age) kind() kind {
	if c.former {
		return formerAgeKind
	}
	return ageKind
}

func (c *age) pack(p *pack.Pack) {
	p.Signed(&c.Ms)
	pack.List(p, &c.Copied, (*Cursor).pack)
}

func (c *Cursor) pack(p *pack.Pack) {
	c.Shard.pack(p)
	p.Number(&c.Seq)
}

func (c *age) apply(env nodes.Env, m *machine) any {
	archiving := m.clock/archiveEvery < (m.clock+c.Ms)/archiveEvery
	m.clock += c.Ms
	m.noteCopied(c.Copied)
	for _, s := range m.active {
		if s.forget(m.clock - m.settings.ProducerExpiryMs) {
			env.Reached("queue: a producer expired")
		}
		if m.regime(s.home).Region == m.Region { // a mirror drops records when its origin does
			m.retain(s)
		}
		if s.remembered() > 0 && m.superseded(s) {
			s.base, s.producers, s.archive = producerTable{}, producerTable{}, archive{}
		}
		if archiving || !c.former && m.justStarted(s) {
			m.archiveIdle(s, c.former)
		}
	}
	return nil
}

// youngFor is the time for which a group's state counts as small. Until then, the group drops no superseded state.
const youngFor = 2 * time.Minute

func (m *machine) young() bool { return m.clock < youngFor.Milliseconds() }

// superseded reports whether nothing can change a sealed shard or inherit from it again. Its children need its
// deduplication state, and so does its successor if a region that lacks the children is promoted. Neither can happen once
// the children have started here and a descendant has dropped a record, because all regions then have that descendant.
func (m *machine) superseded(s *shard) bool {
	if m.young() || !s.Sealed || s.Lines.len > 0 {
		return false
	}
	at, _ := slices.BinarySearchFunc(m.list, s, func(a, b *shard) int { return a.compare(b.Shard) })
	return !m.handing(s.Shard) && slices.ContainsFunc(m.list[at:], func(later *shard) bool {
		overlaps := later.from <= s.to && s.from <= later.to && later.home == s.home
		return overlaps && later.Epoch > s.Epoch && later.First > 1
	})
}

// sorted returns the values of a map, sorted by key.
func sorted[V any](of map[string]V) []V {
	if len(of) == 0 {
		return nil
	}
	names := make([]string, 0, 64) // this capacity avoids a heap allocation
	for name := range of {
		names = append(names, name)
	}
	slices.Sort(names)
	all := make([]V, len(names))
	for i, name := range names {
		all[i] = of[name]
	}
	return all
}
