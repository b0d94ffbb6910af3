package queue

import (
	"io"
	"maps"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/pack"
	"faultlab/nodes/replicated"
)

// Save returns a snapshot of the whole state. It ignores sessions, because shards deduplicate sends themselves.
func (m *machine) Save([]replicated.Session) []byte {
	snapshot := pack.Bytes(m.pack)
	if m.checksSnapshot() {
		m.checkSaved(snapshot)
	}
	return snapshot
}

// Freeze returns a function that writes the snapshot of the current state, while the machine goes on.
func (m *machine) Freeze([]replicated.Session) func(io.Writer) {
	frozen, check := m.clone(), m.checksSnapshot()
	return func(w io.Writer) {
		if !check {
			pack.Stream(w, frozen.pack)
			return
		}
		snapshot := pack.Bytes(frozen.pack)
		frozen.checkSaved(snapshot)
		_, _ = w.Write(snapshot) // w records errors
	}
}

// clone returns a copy of the state that a snapshot holds. It shares with m only data that never changes.
func (m *machine) clone() *machine {
	c := &machine{
		Group: m.Group, layout: m.layout, tuning: m.tuning, clock: m.clock, index: m.index,
		settings: m.settings, configured: m.configured, expiredBefore: m.expiredBefore,
		list: copies(m.list), handovers: copies(m.handovers), regimes: copies(m.regimes),
		arriving: slices.Clone(m.arriving), tails: slices.Clone(m.tails), sinks: map[string]*sink{},
		memberships: maps.Clone(m.memberships), revoked: maps.Clone(m.revoked), frozen: maps.Clone(m.frozen),
	}
	for i, s := range c.list {
		s.Lines = s.Lines.slice(0, s.Lines.len)
		s.base, s.producers = m.list[i].base.clone(), m.list[i].producers.clone()
		s.groups = copies(s.groups)
	}
	for home, s := range m.sinks {
		c.sinks[home] = s.clone()
	}
	if m.directory != nil {
		c.directory = new(detached(*m.directory, (*Regimes).pack))
	}
	return c
}

// copies returns a shallow copy of each value.
func copies[V any](of []*V) []*V {
	values, all := make([]V, len(of)), make([]*V, len(of))
	for i, v := range of {
		values[i], all[i] = *v, &values[i]
	}
	return all
}

// Load replaces the state with a snapshot.
func (m *machine) Load(_ nodes.Env, snapshot []byte) []replicated.Session {
	pack.Copy(snapshot, m.pack)
	m.use(m.settings)
	for _, s := range m.list {
		s.touched = m.index
	}
	m.sort()
	if m.bug == dedupNotInSnapshot {
		for _, s := range m.list {
			s.producers, s.archive = producerTable{}, archive{}
		}
	}
	return nil
}

// pack defines the encoding of the state. Its order depends only on the content.
func (m *machine) pack(p *pack.Pack) {
	p.Signed(&m.clock)
	pack.List(p, &m.list, pack.New((*shard).pack))
	pack.List(p, &m.handovers, pack.New((*handover).pack))
	m.packPromotions(p)
	// A snapshot may end before each of the following parts. Earlier releases lack some parts, and a group without
	// logged settings may omit the last two.
	if !p.Reading() || p.Left() {
		m.packFrozen(p)
	}
	var codec archiveCodec
	if !p.Reading() || p.Left() {
		m.packArchives(p, &codec)
	}
	if !p.Reading() || p.Left() {
		m.packPins(p)
	}
	if p.Reading() {
		m.shards = map[Shard]*shard{}
		for _, s := range m.list {
			m.shards[s.Shard] = s
		}
	}
	if !p.Reading() || p.Left() {
		m.packSends(p, &codec)
	} else {
		m.restoreFingerprints()
	}
	if p.Reading() && p.Left() || !p.Reading() && (m.configured || len(m.arriving)+len(m.tails) > 0) {
		m.packTransfers(p)
	}
	if p.Reading() && p.Left() || !p.Reading() && m.configured {
		m.packSettings(p)
	}
}

// packSends encodes the fingerprints of sends, and the lines at which sends start.
func (m *machine) packSends(p *pack.Pack, codec *archiveCodec) {
	for _, s := range m.list {
		packFingerprints(p, s.base.list()...)
		packFingerprints(p, s.producers.list()...)
		for l := range s.Lines.all {
			p.Flag(&l.startsSend)
		}
	}
	codec.packFingerprints(p)
}

func (s *shard) pack(p *pack.Pack) {
	s.Shard.pack(p)
	pack.List(p, &s.Parents, (*Location).pack)
	pack.List(p, &s.Births, (*birth).pack)
	p.Flag(&s.Sealed)
	p.Flag(&s.Own)
	p.Number(&s.Copied)
	p.Number(&s.First)
	p.Sum(&s.Before)
	s.Lines.pack(p, (*line).pack)
	s.base.pack(p)
	s.producers.pack(p)
	pack.List(p, (*[]*cursor)(&s.groups), pack.New((*cursor).pack))
	pack.Optional(p, &s.Merging, (*merging).pack)
	if !p.Reading() {
		return
	}
	s.span, _ = spanOf(s.Range)
	for _, b := range s.Births {
		s.Children = append(s.Children, b.Child)
	}
	seq, sum := s.First, s.Before
	for l := range s.Lines.all {
		l.Seq = seq
		l.Sum, l.fingerprint = l.checksums(sum)
		seq, sum = seq+1, l.Sum
	}
}

func (l *line) pack(p *pack.Pack) {
	l.Record.pack(p)
	p.Signed(&l.At)
}

// packPromotions encodes the directory, the regimes, the consumer groups, the sinks and the tails.
func (m *machine) packPromotions(p *pack.Pack) {
	pack.Optional(p, &m.directory, (*Regimes).pack)
	memberships, sinks := sorted(m.memberships), sorted(m.sinks)
	pack.List(p, &m.regimes, pack.New(func(r *regime, p *pack.Pack) {
		r.Keyspace.pack(p)
		p.Number(&r.known)
	}))
	pack.List(p, &memberships, pack.New((*membership).pack))
	pack.List(p, &sinks, pack.New((*sink).pack))
	pack.List(p, &m.tails, (*tail).pack)
	if !p.Reading() {
		return
	}
	for i, r := range m.regimes {
		m.sinks[r.Home] = sinks[i]
	}
	for _, c := range memberships {
		m.memberships[coordinated(c.Home, c.Group)] = c
	}
}

// packFrozen encodes the frozen keyspaces, for a member that starts from the snapshot and then leads.
func (m *machine) packFrozen(p *pack.Pack) {
	homes := m.still()
	pack.List(p, &homes, func(home *string, p *pack.Pack) {
		p.Text(home)
		at := m.frozen[*home]
		p.Signed(&at)
		m.frozen[*home] = at
	})
}

// packArchives encodes the archives of the shards and the older names of the sinks.
func (m *machine) packArchives(p *pack.Pack, codec *archiveCodec) {
	for _, s := range m.list {
		codec.pack(&s.archive, p)
	}
	for _, r := range m.regimes {
		m.sinks[r.Home].packAll(p)
	}
}

func (t *tail) pack(p *pack.Pack) {
	t.Shard.pack(p)
	t.Lines.pack(p, func(l *line, p *pack.Pack) {
		p.Number(&l.Seq)
		l.Record.pack(p)
	})
}

// packTransfers encodes the parts of unfinished handovers, and the lines of tails at which sends start.
func (m *machine) packTransfers(p *pack.Pack) {
	pack.List(p, &m.arriving, pack.New((*adoptPart).pack))
	for _, t := range m.tails {
		for l := range t.Lines.all {
			p.Flag(&l.startsSend)
		}
	}
}
