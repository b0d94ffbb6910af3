package queue

import "faultlab/nodes/pack"

// Sum returns a checksum of the state. It is the same on all members that applied the same entries, whether or not they started
// from a snapshot. Long lists contribute only their ends and length. Each call covers the producers of every fourth shard,
// in rotation. The logs of earlier releases hold such checksums, so the function must not change.
func (m *machine) Sum() uint64 {
	turn := int(m.index / checkEvery)
	shards := inTurn(m.list, func(s *shard) uint64 {
		turn++
		return s.digest(turn%4 == 0)
	})
	return sumOf([]uint64{
		uint64(m.clock), shards, inTurn(m.handovers, (*handover).digest), ends(m.tails, (*tail).digest),
		added(m.regimes, (*regime).digest), inAnyTurn(m.memberships, (*membership).digest), inAnyTurn(m.sinks, (*sink).digest),
		m.directory.digest() + m.pinsDigest() + m.settingsDigest() + inTurn(m.arriving, (*adoptPart).digest),
	})
}

func sumOf(all []uint64) (sum uint64) {
	for _, v := range all {
		sum = pack.Mix(sum ^ v)
	}
	return sum
}

func inTurn[V any](all []*V, digest func(*V) uint64) (sum uint64) {
	for _, v := range all {
		sum = pack.Mix(sum ^ digest(v))
	}
	return sum
}

func inAnyTurn[V any](all map[string]*V, digest func(*V) uint64) (sum uint64) {
	for name, v := range all {
		sum += pack.Mix(pack.Hash(name) ^ digest(v))
	}
	return sum
}

// added is like inAnyTurn, for a list of values whose digests include their names.
func added[V any](all []*V, digest func(*V) uint64) (sum uint64) {
	for _, v := range all {
		sum += pack.Mix(digest(v))
	}
	return sum
}

func flag(yes bool) uint64 {
	if yes {
		return 1
	}
	return 0
}

// ends returns a checksum of a list's length and its first and last element.
func ends[V any](all []V, digest func(*V) uint64) uint64 {
	if len(all) == 0 {
		return 0
	}
	return sumOf([]uint64{uint64(len(all)), digest(&all[0]), digest(&all[len(all)-1])})
}

func (l *Location) digest() uint64 { return l.Shard.digest() ^ pack.Mix(uint64(l.Number)) }

func (s Shard) digest() uint64 { return pack.Hash(s.Range) ^ s.Epoch }

func (s *shard) digest(whole bool) uint64 {
	producers := uint64(s.base.len()<<32 | s.producers.len())
	if whole {
		producers = s.base.settle().sum ^ pack.Mix(s.producers.settle().sum)
	}
	return sumOf([]uint64{
		s.Shard.digest(), s.First, s.end(), s.sum(), s.Copied, ends(s.Parents, (*Location).digest), ends(s.Births, func(b *birth) uint64 { return b.Child.digest() }), flag(s.Sealed), flag(s.Own), flag(s.Merging != nil),
		s.Lines.ends(func(l *line) uint64 { return uint64(l.At) }),
		producers, s.archive.sum, added(s.groups, (*cursor).digest),
	})
}

func (h *handover) digest() uint64 { return h.Child.Shard.digest() ^ h.From.digest() }

func (t *tail) digest() uint64 {
	return t.Shard.digest() ^ t.Lines.ends(func(l *line) uint64 { return Sum(l.Seq, &l.Record) })
}

func (p *producer) digest() uint64 {
	return sumOf([]uint64{p.Last, p.Floor, uint64(p.At), uint64(len(p.Since)), ends(p.Runs, func(r *run) uint64 {
		return sumOf([]uint64{r.Number, r.Count, r.Seq, r.Shard.Epoch})
	})})
}

func (c *cursor) digest() uint64 {
	return pack.Hash(c.Group) ^ sumOf([]uint64{c.Generation, c.Seq, uint64(c.flags())})
}

func (r *regime) digest() uint64 { return pack.Hash(r.Home) ^ r.Keyspace.digest() ^ pack.Mix(r.known) }

func (k *Keyspace) digest() uint64 {
	return sumOf([]uint64{k.Generation, pack.Hash(k.Region), uint64(len(k.Lineage))})
}

func (d *Regimes) digest() uint64 {
	if d == nil {
		return 0
	}
	return d.Version ^ ends(d.Keyspaces, (*Keyspace).digest)
}

func (c *membership) digest() uint64 {
	return sumOf([]uint64{c.Number, ends(c.Members, hashOf), ends(c.Shards, func(s *Shard) uint64 { return s.digest() })})
}

func (s *sink) digest() (sum uint64) {
	for _, n := range s.read {
		sum += pack.Mix(n)
	}
	return sumOf([]uint64{sum, s.names.size, ends(s.recent, hashOf), ends(s.names.prefixes, func(prefix *string) uint64 {
		f := s.names.family(*prefix)
		return pack.Hash(f.prefix) ^ ends(f.numbers, func(i *interval) uint64 { return pack.Mix(i.from) ^ i.to })
	})})
}

func hashOf(name *string) uint64 { return pack.Hash(*name) }
