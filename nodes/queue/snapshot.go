package queue

import (
	"faultlab/nodes"
	"faultlab/nodes/pack"
	"faultlab/nodes/replicated"
)

// Save returns a snapshot of the whole state. It ignores sessions, because shards deduplicate sends themselves.
func (m *machine) Save([]replicated.Session) []byte {
	snapshot := pack.Bytes(m.pack)
	m.checkKept(snapshot)
	return snapshot
}

// Load replaces the state with a snapshot.
func (m *machine) Load(_ nodes.Env, snapshot []byte) []replicated.Session {
	pack.Copy(snapshot, m.pack)
	for _, s := range m.list {
		s.touched = m.index
	}
	m.sort()
	if m.bug == dedupNotInSnapshot {
		for _, s := range m.list {
			s.producers, s.archive = map[string]*producer{}, archive{}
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
	if !p.Reading() || p.Left() { // snapshots of earlier releases end before one of these parts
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
			m.shards[s.Shard], s.window = s, m.tuning.DedupWindow
		}
	}
	if !p.Reading() || p.Left() {
		m.packSends(p, &codec)
	} else {
		m.restoreFingerprints()
	}
}

// packSends encodes the fingerprints of sends, and the lines at which sends start.
func (m *machine) packSends(p *pack.Pack, codec *archiveCodec) {
	for _, s := range m.list {
		packFingerprints(p, sorted(s.base)...)
		packFingerprints(p, sorted(s.producers)...)
		for i := range s.Lines {
			p.Flag(&s.Lines[i].startsSend)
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
	pack.List(p, &s.Lines, (*line).pack)
	base, producers := sorted(s.base), sorted(s.producers)
	pack.List(p, &base, pack.New((*producer).pack))
	pack.List(p, &producers, pack.New((*producer).pack))
	pack.List(p, (*[]*cursor)(&s.groups), pack.New((*cursor).pack))
	pack.Optional(p, &s.Merging, (*merging).pack)
	if !p.Reading() {
		return
	}
	s.span, _ = spanOf(s.Range)
	for _, b := range s.Births {
		s.Children = append(s.Children, b.Child)
	}
	s.base, s.producers = make(map[string]*producer, len(base)), make(map[string]*producer, len(producers))
	for _, v := range base {
		s.base[v.Name] = v
	}
	for _, v := range producers {
		s.producers[v.Name] = v
	}
	sum := s.Before
	for i := range s.Lines {
		l := &s.Lines[i]
		l.Seq = s.First + uint64(i)
		sum = Sum(sum, &l.Record)
		l.Sum = sum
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
	pack.List(p, &m.tails, (*Tail).pack)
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

func (t *Tail) pack(p *pack.Pack) {
	t.Shard.pack(p)
	pack.List(p, &t.Records, func(r *Record, p *pack.Pack) {
		p.Number(&r.Seq)
		r.pack(p)
	})
}
