package queue

import (
	"fmt"
	"slices"

	"faultlab/nodes/internal/spacing"
	"faultlab/nodes/pack"
)

// This file checks the invariants of a machine. Each command checks the state that it changes, and check periodically covers
// the rest. A violation is always a bug in this package, never the effect of a fault, so it panics with the invariant and the
// observed state. The machine is not checked while a known bug is enabled: the lab must find that bug from the client history.

const (
	checkEvery = 64 // entries
	manyShards = 64 // the most dormant shards that one check covers
)

// broken panics unless a known bug is enabled.
func (m *machine) broken(format string, values ...any) {
	if m.bug == "" {
		panic(m.Name + ": " + fmt.Sprintf(format, values...))
	}
}

// Holds checks the whole state periodically, and whenever a shard has started or ended.
func (m *machine) Holds() {
	often := uint64(checkEvery)
	if m.directory != nil { // the directory is small and gets few entries
		often = 4
	}
	if m.index%often == 0 && m.inTransition() && m.roundTripDue(m.index/often) {
		m.checkSaved(pack.Bytes(m.pack)) // real snapshots are seldom taken in these states
	}
	if m.changed || m.index%checkEvery == 0 {
		if m.changed = false; m.lead != nil || m.index%(4*checkEvery) == 0 { // checksums show that followers have the same state
			m.check()
		}
	}
}

// check panics if no valid log could have produced the state.
func (m *machine) check() {
	if m.bug != "" || m.directory != nil {
		return
	}
	for i := range m.tails {
		t := &m.tails[i]
		if s := m.shards[t.Shard]; t.Lines.len == 0 || s != nil && s.end() >= t.Lines.at(0).Seq {
			panic(fmt.Sprintf("%s: a tail is empty or overlaps its shard: it has %d records of %v (shard exists: %v)",
				m.Name, t.Lines.len, t.Shard, s != nil))
		}
	}
	if m.lead != nil && !m.lead.group.Leads() {
		m.broken("the replica kept its leader state after it stopped leading")
	}
	if r := firstOf(m.regimes, func(r *regime) bool { _, still := m.frozen[r.Home]; return still && r.Region != m.Region }); r != nil {
		m.broken("keyspace %s is frozen in this group, but region %s serves it", r.Home, r.Region)
	}
	if len(m.list) != len(m.shards) {
		panic(fmt.Sprintf("%s: the shard list has %d entries, but the shard map has %d",
			m.Name, len(m.list), len(m.shards)))
	}
	share := uint64(1 + len(m.list)/manyShards)
	for i, s := range m.list {
		if (pack.Mix(m.index)+uint64(i))%share > 0 && s.dormant() {
			continue
		}
		if !s.dormant() && !slices.Contains(m.active, s) {
			panic(fmt.Sprintf("%s: shard %v is not dormant, but is not listed as active", m.Name, s.Shard))
		}
		if i > 0 && m.list[i-1].compare(s.Shard) >= 0 {
			panic(fmt.Sprintf("%s: the shard list is out of order: %v is before %v", m.Name, m.list[i-1].Shard, s.Shard))
		}
		if live := !s.Sealed && m.regime(s.home).Region == m.Region; live != slices.Contains(m.lives, s) {
			panic(fmt.Sprintf("%s: shard %v is open and served here: %v, but accepts sends: %v",
				m.Name, s.Shard, live, !live))
		}
		if !s.Sealed || (m.index+uint64(i))%4 == 0 { // sealed shards hardly change
			m.checkShard(s)
		}
		m.checkPlace(s)
	}
	for i, a := range m.lives {
		for _, b := range m.lives[:i] {
			if a.home == b.home && a.from <= b.to && b.from <= a.to {
				panic(fmt.Sprintf("%s: shards %v and %v overlap, and both accept sends", m.Name, b.Shard, a.Shard))
			}
		}
	}
	for _, h := range m.handovers {
		if s := m.shards[h.From]; s == nil || !s.Sealed || !slices.Contains(s.Children, h.Child) {
			panic(fmt.Sprintf("%s: shard %v is being handed over, but %v is not its sealed parent",
				m.Name, h.Child.Shard, h.From))
		}
	}
}

func (m *machine) checkShard(s *shard) {
	m.checkTouched(s)
	if n := uint64(s.Lines.len); n > 0 { // sample one line, a different one each time
		at := pack.Mix(m.index) % n
		before := s.Before
		if at > 0 {
			before = s.line(s.First + at - 1).Sum
		}
		l := s.line(s.First + at)
		if l.Seq != s.First+at || l.Sum != Sum(before, &l.Record) {
			panic(fmt.Sprintf("%s: shard %v has a wrong record at offset %d: its offset is %d and its running "+
				"checksum %x", m.Name, s.Shard, s.First+at, l.Seq, l.Sum))
		}
		p := s.lookUp(&s.producers, l.Producer)
		forgotten := p == nil || p.Last < l.Number || s.generation() > 0 && !p.Since.has(l.Number)
		mayExpire := m.clock-l.At >= m.settings.ProducerExpiryMs || l.At < m.expiredBefore
		if l.At > m.clock || forgotten && !mayExpire {
			panic(fmt.Sprintf("%s: shard %v has no valid deduplication state for record %s/%d, appended at %d ms; the "+
				"clock is at %d ms", m.Name, s.Shard, l.Producer, l.Number, l.At, m.clock))
		}
	}
	if c := firstOf(s.groups, func(c *cursor) bool { return c.Open && !m.mayRead(s, c.Group) }); c != nil {
		m.broken("shard %v is open to consumer group %s, which has not finished the shard's parents", s.Shard, c.Group)
	}
	if c := firstOf(s.groups, func(c *cursor) bool { return c.Seq > s.end() }); c != nil {
		panic(fmt.Sprintf("%s: the cursor of group %s in shard %v is at offset %d, but the shard ends at %d",
			m.Name, c.Group, s.Shard, c.Seq, s.end()))
	}
	// There are many producers, and a corrupt one stays corrupt.
	if m.index%(4*checkEvery) == 0 && spacing.Due(m.index/(4*checkEvery), s.producers.len()) {
		m.checkWindows(s)
	}
}

// checkWindows panics if the deduplication window of a producer is invalid. An archived producer does not change, so it is
// checked when it is archived.
func (m *machine) checkWindows(s *shard) {
	if m.bug != "" {
		return
	}
	p := firstOf(s.producers.list(), func(p *producer) bool {
		n := len(p.Runs)
		return n > s.window || n > 0 && p.Runs[n-1].Number+p.Runs[n-1].Count-1 > p.Last
	})
	if p != nil {
		panic(fmt.Sprintf("%s: the deduplication window of shard %v (%d sends) is invalid for producer %s: it has %d "+
			"sends, and the last number is %d", m.Name, s.Shard, s.window, p.Name, len(p.Runs), p.Last))
	}
}

// mayRead reports whether a consumer group has finished the local parents of a shard. It always returns true for a mirror, and
// after a promotion, which may truncate a finished shard.
func (m *machine) mayRead(s *shard, group string) bool {
	r := m.regime(s.home)
	return r.Generation > 0 || r.Region != m.Region || !slices.ContainsFunc(s.Parents, func(p Location) bool {
		of := m.shards[p.Shard]
		return of != nil && !of.finished(group)
	})
}

// checkPlace panics if a shard contradicts the lineage. A shard that a promotion declared never grows beyond the declared end,
// and is sealed there. Every other shard must have been created after that promotion.
func (m *machine) checkPlace(s *shard) {
	r := m.regime(s.home)
	d := r.stretch(s.Shard)
	switch {
	case d != nil && (s.end() > d.End || s.Sealed != (s.end() == d.End)):
		panic(fmt.Sprintf("%s: shard %v must be sealed where promotion %d declared, at offset %d, but it ends at %d "+
			"(sealed: %v)", m.Name, s.Shard, r.Generation, d.End, s.end(), s.Sealed))
	case d == nil && s.generation() != r.Generation:
		panic(fmt.Sprintf("%s: shard %v is not in the lineage that promotion %d declared", m.Name, s.Shard, r.Generation))
	case d == nil && s.Own != (r.Region == m.Region):
		panic(fmt.Sprintf("%s: region %s serves the keyspace of shard %v, but the shard's Own flag is %v here",
			m.Name, r.Region, s.Shard, s.Own))
	case s.Sealed != (len(s.Births) > 0) || s.Sealed && s.Merging != nil || len(s.Children) != len(s.Births):
		panic(fmt.Sprintf("%s: the seal of shard %v (sealed: %v) contradicts its pending merge or its children %v",
			m.Name, s.Shard, s.Sealed, s.Births))
	}
	for _, b := range s.Births {
		if b.Child.Number == m.Number && m.ready(b) && m.shards[b.Child.Shard] == nil {
			panic(fmt.Sprintf("%s: shard %v was not created, although all its parents %v have ended",
				m.Name, b.Child.Shard, b.Parents))
		}
	}
}

// checkLineage panics if a declared lineage has a shard without its parents, or if its last shards do not cover each key once.
func checkLineage(home string, all []Stretch) {
	parent, on, taken := map[Shard]bool{}, map[Shard]bool{}, 0
	for _, s := range all {
		for _, p := range s.Parents {
			if parent[p.Shard] = true; !on[p.Shard] {
				panic(fmt.Sprintf("the lineage of keyspace %s lists shard %v without its parent %v before it",
					home, s.At.Shard, p.Shard))
			}
		}
		on[s.At.Shard] = true
	}
	for _, s := range all {
		if at, ok := spanOf(s.At.Shard.Range); ok && at.home == home && !parent[s.At.Shard] {
			taken += at.size()
		}
	}
	if taken != 1<<16 {
		panic(fmt.Sprintf("the last shards of keyspace %s in the lineage %v cover %d hashes instead of 65536",
			home, all, taken))
	}
}

// firstOf returns the first value for which wrong returns true, or nil.
func firstOf[V any](of []*V, wrong func(*V) bool) *V {
	if i := slices.IndexFunc(of, wrong); i >= 0 {
		return of[i]
	}
	return nil
}

// checkEnds panics if a shard is about to be sealed a second time.
func (m *machine) checkEnds(s *shard) {
	if s.Sealed && m.bug == "" {
		panic(fmt.Sprintf("%s: shard %v is sealed a second time; it already ends at offset %d", m.Name, s.Shard, s.end()))
	}
}

// inTransition reports whether the state is the directory, or has an unfinished handover or merge.
func (m *machine) inTransition() bool {
	merging := func(s *shard) bool { return s.Merging != nil }
	return m.directory != nil || len(m.handovers)+len(m.arriving) > 0 || slices.ContainsFunc(m.lives, merging)
}

// itemBytes is the size of encoded data that counts as one item for [spacing.Due].
const itemBytes = 1024

// roundTripDue reports whether checkSaved is due at an occasion. Only leaders check.
func (m *machine) roundTripDue(occasion uint64) bool {
	return m.lead != nil && m.bug == "" && spacing.Due(occasion, m.snapshotBytes()/itemBytes)
}

// checksSnapshot is roundTripDue for one snapshot in four.
func (m *machine) checksSnapshot() bool {
	random := pack.Mix(m.index)
	return random%4 == 0 && m.roundTripDue(random/4)
}

// checkSaved panics if a snapshot does not hold the whole state.
func (m *machine) checkSaved(snapshot []byte) {
	again := newMachine("", m.layout, m.Group)
	again.index = m.index
	pack.Share(snapshot, again.pack)
	if is, was := again.Sum(), m.Sum(); is != was || !slices.Equal(again.still(), m.still()) {
		m.broken("the snapshot is incomplete: it restores checksum %x, and the state has %x", is, was)
	}
}

// checkRuns panics if the send just inserted at index at is out of order with its neighbours.
func (p *producer) checkRuns(at int) {
	if n := p.Runs[at].Number; at > 0 && p.Runs[at-1].Number >= n || at+1 < len(p.Runs) && p.Runs[at+1].Number <= n {
		panic(fmt.Sprintf("send %d of producer %s is out of order or duplicated in the deduplication window", n, p.Name))
	}
}

// checkAdded panics if the added number n is missing, or if its interval touches a neighbouring one.
func (a numbers) checkAdded(n uint64) {
	at, has := a.find(n)
	touchesNext := func(i int) bool { return i >= 0 && i+1 < len(a) && a[i].to+1 >= a[i+1].from }
	if !has || touchesNext(at-1) || touchesNext(at) {
		panic(fmt.Sprintf("after number %d was added, the intervals %v lack it or touch each other", n, a))
	}
}

// A shown is a checksum of a shard's mirrored metadata at the time of the last check.
type shown struct{ sum, generation, at uint64 }

// checkTouched panics if a shard's metadata changed without an update of touched, so that mirrors would miss the change.
func (m *machine) checkTouched(s *shard) {
	r := m.regime(s.home)
	if r.Region != m.Region {
		return
	}
	now := shown{sumOf([]uint64{s.First, flag(s.Sealed), uint64(len(s.Births)), added(s.groups, (*cursor).digest)}), r.Generation, m.index}
	if was := s.shown; was.at > 0 && was.generation == now.generation && was.sum != now.sum && s.touched <= was.at {
		m.broken("mirrors would miss a change: shard %v changed after entry %d, but its last recorded change is at "+
			"entry %d", s.Shard, was.at, s.touched)
	}
	s.shown = now
}

// checkBirths panics unless the children of a shard cover each of its keys once.
func (m *machine) checkBirths(s *shard, births []birth) {
	taken := 0
	for _, b := range births {
		if at, ok := spanOf(b.Child.Shard.Range); ok && at.home == s.home {
			taken += max(0, int(min(at.to, s.to))-int(max(at.from, s.from))+1)
		}
	}
	if taken != s.size() && m.bug == "" {
		panic(fmt.Sprintf("%s: shard %v covers %d hashes, but its children %v cover %d of them",
			m.Name, s.Shard, s.size(), births, taken))
	}
}
