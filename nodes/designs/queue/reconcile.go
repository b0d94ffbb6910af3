package queue

import (
	"cmp"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/pack"
	"faultlab/nodes/replicated"
)

// This file implements reconciliation. A mirror should equal its origin record by record, but a bug or a disk fault can make
// them differ. The leader of a mirroring group asks the serving group for its checksums at some offsets. Two logs have the same
// checksum at an offset if they are equal up to there, so a binary search finds the first difference, for all shards at once.
// Each step also fetches the records that follow the matching prefix, and an entry in the mirror's log replaces those that differ.
//
// A repair must not truncate the mirror and pull the rest again. The origin counts those records as mirrored, and may drop
// them at any time.

// Compare asks a group to compare its mirrors of a keyspace with the serving group's shards, and to repair them.
type Compare struct {
	Home string `json:"home"`
}

// Compared is the reply to Compare. It is sent once the mirrors match in all records that both regions retain.
type Compared struct {
	Compared   int      `json:"compared"`
	Repaired   []Cursor `json:"repaired,omitempty"`
	Generation uint64   `json:"generation,omitempty"` // of the keyspace
}

// SumsAt asks the group that serves some shards for their checksums at the given offsets.
type SumsAt struct {
	Home       string   `json:"home"`
	Generation uint64   `json:"generation"`
	Places     []Cursor `json:"places"`
	Fetch      []Cursor `json:"fetch,omitempty"` // also requests some records after each of these offsets
}

// Sums is the reply to SumsAt.
type Sums struct {
	Sums    []SumAt   `json:"sums"`
	Fetched []Records `json:"fetched,omitempty"` // the records that SumsAt.Fetch requested
}

// A SumAt is the checksum of a shard at an offset, if There is set. First is the first offset that retention has kept.
type SumAt struct {
	Shard Shard  `json:"shard"`
	Seq   uint64 `json:"seq"`
	Sum   uint64 `json:"sum,string"`
	There bool   `json:"there"`
	First uint64 `json:"first"`
}

// reconcile sends Compare to all groups of this region, and replies with the combined result.
func (n *node) reconcile(env nodes.Env, from nodes.ID, home string) {
	final := n.confirming(env, from, home)
	n.askAll(env, n.region, Compare{home}, func(env nodes.Env, answers []any) {
		var r Reconciled
		first, _ := answers[0].(Compared)
		for _, answer := range answers {
			a, ok := answer.(Compared)
			if !ok || a.Generation != first.Generation {
				env.Send(from, NotYet{Why: "not all groups could compare"})
				return
			}
			r.Compared += a.Compared
			r.Repaired = append(r.Repaired, a.Repaired...)
		}
		slices.SortFunc(r.Repaired, func(a, b Cursor) int { return a.Shard.compare(b.Shard) })
		final(env, first.Generation, r)
	})
}

// A comparison is a Compare in progress at a leader.
type comparison struct {
	Keyspace // as of the start of the comparison
	differ   []*differing
	compared int
	repaired []Cursor
}

// A differing is the state of the search in one mirror. The mirror matches up to low, as far as retention allows a check,
// and its checksum differs at high.
type differing struct {
	shard     Shard
	low, high uint64
	end       uint64 // of the mirror, when the comparison started
	want      *SumAt // the origin's checksum at end; nil before the first reply
}

// finished reports whether no difference is left in the mirror s, which is nil if it has been removed.
func (d *differing) finished(s *shard) bool {
	if s == nil {
		return true
	}
	sum, here := s.sumAt(d.end)
	return !here || d.low >= d.end || d.want != nil && d.want.There && d.want.Sum == sum
}

// advance narrows the search with one of the origin's checksums.
func (d *differing) advance(s *shard, theirs SumAt) {
	d.low = max(d.low, theirs.First-1, s.First-1)
	switch ours, here := s.sumAt(theirs.Seq); {
	case d.want == nil:
		d.want = &theirs
	case here && theirs.There && theirs.Sum == ours:
		d.low = max(d.low, theirs.Seq)
	default:
		d.high = theirs.Seq
	}
}

// correction compares fetched records with the mirror s, and returns the update that repairs a difference. See rewrite.
func (d *differing) correction(s *shard, theirs Records) (u Update, differs bool) {
	if n := len(theirs.Records); n > 0 {
		d.low = max(d.low, theirs.Records[n-1].Seq)
	}
	for i, r := range theirs.Records {
		if s.retains(r.Seq) && s.line(r.Seq).Record != r {
			return Update{Shard: s.Shard, After: r.Seq - 1, Records: theirs.Records[i:]}, true
		}
	}
	return Update{Shard: s.Shard, After: theirs.End}, theirs.End <= d.low && theirs.End < d.end
}

// compare starts a comparison, unless one is already running for the keyspace.
func (l *leader) compare(env nodes.Env, a replicated.Asker, b Compare) {
	if !l.group.Wait(comparing(b.Home), a, b) {
		return
	}
	r := l.m.regime(b.Home)
	c := &comparison{Keyspace: r.Keyspace}
	for _, s := range l.m.list {
		if s.home == b.Home && r.Region != l.Region && s.Lines.len > 0 {
			c.differ = append(c.differ, &differing{shard: s.Shard, low: s.First - 1, high: s.end(), end: s.end()})
		}
	}
	c.compared = len(c.differ)
	l.narrow(env, c)
}

// comparing returns the name under which Compare requests wait.
func comparing(home string) string { return "comparison of " + home }

// compared ends a comparison, and answers the waiting Compare requests.
func (l *leader) compared(env nodes.Env, home string, answer any) {
	if l != nil {
		delete(l.comparing, home)
		l.group.Reply(env, comparing(home), func(*replicated.Waiter) any { return answer })
	}
}

// narrow requests the next checksums and records, or replies if the search is over.
func (l *leader) narrow(env nodes.Env, c *comparison) {
	c.differ = slices.DeleteFunc(c.differ, func(d *differing) bool { return d.finished(l.m.shards[d.shard]) })
	if len(c.differ) == 0 {
		l.compared(env, c.Home, Compared{c.compared, c.repaired, c.Generation})
		return
	}
	q := SumsAt{Home: c.Home, Generation: c.Generation}
	for _, d := range c.differ {
		if d.high <= d.low { // that difference is repaired or dropped, but another may follow
			d.high = d.end
		}
		at := d.end
		if d.want != nil {
			at = (d.low + d.high + 1) / 2
			q.Fetch = append(q.Fetch, Cursor{d.shard, d.low})
		}
		q.Places = append(q.Places, Cursor{d.shard, at})
	}
	l.comparing[c.Home] = c
	l.n.ask(env, name(c.Region, l.Number), q, func(env nodes.Env, answer any) {
		switch s, ok := answer.(Sums); {
		case l.m.lead != l:
		case !ok:
			l.compared(env, c.Home, NotYet{Why: "who serves the keyspace does not answer"})
		case l.m.regime(c.Home).Generation != c.Generation:
			l.compared(env, c.Home, NotYet{Why: "promoted meanwhile"})
		default:
			l.sums(env, c, s)
		}
	})
}

// sums advances the search with the origin's reply. If records differ, the search continues after their repair.
func (l *leader) sums(env nodes.Env, c *comparison, a Sums) {
	var corrections []Update
	for _, d := range c.differ {
		i := slices.IndexFunc(a.Sums, func(s SumAt) bool { return s.Shard == d.shard })
		s := l.m.shards[d.shard]
		if i < 0 || s == nil { // one of the regions lacks the shard
			d.low = d.end
			continue
		}
		d.advance(s, a.Sums[i])
		i = slices.IndexFunc(a.Fetched, func(r Records) bool { return r.Shard == d.shard })
		if i < 0 {
			continue
		}
		if u, differs := d.correction(s, a.Fetched[i]); differs {
			corrections = append(corrections, u)
			if _, listed := placeIn(c.repaired, d.shard); !listed {
				c.repaired = append(c.repaired, Cursor{d.shard, u.After + 1})
			}
		}
	}
	if corrections == nil {
		l.narrow(env, c)
		return
	}
	l.offer(env, &rewrite{c.Home, c.Generation, corrections})
}

// sums returns the requested checksums and records, or NotYet if the group does not serve the keyspace.
func (m *machine) sums(q SumsAt) any {
	if !m.serves(q.Home, q.Generation) {
		return NotYet{Why: "another region serves the keyspace"}
	}
	var a Sums
	for _, p := range q.Places {
		if s := m.shards[p.Shard]; s != nil {
			sum, there := s.sumAt(p.Seq)
			a.Sums = append(a.Sums, SumAt{p.Shard, p.Seq, sum, there, s.First})
		}
	}
	for _, p := range q.Fetch {
		if s := m.shards[p.Shard]; s != nil {
			bytes := m.tuning.transferBytes / len(q.Fetch)
			a.Fetched = append(a.Fetched, s.records(max(p.Seq, s.First-1), m.tuning.MirrorBatch, bytes))
		}
	}
	return a
}

// sumAt returns the checksum of all records up to an offset. there is false if the shard does not have that offset.
func (s *shard) sumAt(seq uint64) (sum uint64, there bool) {
	switch {
	case seq+1 == s.First:
		return s.Before, true
	case seq < s.First || seq > s.end():
		return 0, false
	}
	return s.line(seq).Sum, true
}

// A rewrite repairs mirrors. Each update replaces the records that follow its offset After. An update without records
// removes them, because the origin ends at that offset.
type rewrite struct {
	Home       string
	Generation uint64
	Shards     []Update
}

func (*rewrite) kind() kind { return rewriteKind }

func (c *rewrite) pack(p *pack.Pack) {
	p.Text(&c.Home)
	p.Number(&c.Generation)
	pack.List(p, &c.Shards, (*Update).pack)
}

func (c *rewrite) apply(env nodes.Env, m *machine) any {
	r := m.regime(c.Home)
	removes := func(u Update) bool { return len(u.Records) == 0 }
	if r.Generation != c.Generation {
		m.lead.compared(env, c.Home, NotYet{Why: "promoted meanwhile"})
		return nil
	}
	if r.pin.Last > 0 && slices.ContainsFunc(c.Shards, removes) { // a promotion may still declare those records
		m.lead.compared(env, c.Home, NotYet{Why: "a promotion is pending"})
		return nil
	}
	for _, u := range c.Shards {
		s := m.shards[u.Shard]
		if s == nil {
			continue
		}
		env.Reached("queue: a copy was repaired")
		if removes(u) {
			s.cut(u.After)
			r.known = 0 // the mirror may have missed a seal at that offset
			m.lead.begin(env, c.Home)
			continue
		}
		s.replace(u.After+1, u.Records)
		s.cut(s.end()) // rebuilds the producers
	}
	if l := m.lead; l != nil && l.comparing[c.Home] != nil {
		l.narrow(env, l.comparing[c.Home])
	}
	return nil
}

// replace overwrites the records from an offset on, as far as the shard retains them, and updates the later checksums.
func (s *shard) replace(from uint64, records []Record) {
	at := s.index(max(from, s.First))
	rest := s.Lines.slice(at, s.Lines.len)
	s.Lines = s.Lines.slice(0, at)
	for l := range rest.all {
		r := l.Record
		if i := l.Seq - from; i < uint64(len(records)) {
			r = records[i]
		}
		s.add(r, l.At)
		s.line(l.Seq).startsSend = l.startsSend
	}
}

// A repair truncates mirrors before the first offsets at which they differ. Only earlier releases log it.
type repair struct {
	Home       string
	Generation uint64
	Compared   int
	Firsts     []Cursor
	former     kind // 0 or formerRepairKind
}

func (c *repair) kind() kind { return cmp.Or(c.former, repairKind) }

func (c *repair) pack(p *pack.Pack) {
	packMark(p)
	p.Text(&c.Home)
	p.Number(&c.Generation)
	n := uint64(c.Compared)
	p.Number(&n)
	c.Compared = int(n)
	pack.List(p, &c.Firsts, func(c *Cursor, p *pack.Pack) {
		c.Shard.pack(p)
		p.Number(&c.Seq)
	})
}

func (c *repair) apply(_ nodes.Env, m *machine) any {
	r := m.regime(c.Home)
	if r.Generation != c.Generation || r.Region == m.Region || r.pin.Last > 0 && c.former == 0 {
		return nil
	}
	for _, first := range c.Firsts {
		s := m.shards[first.Shard]
		if s == nil || s.end() < first.Seq {
			continue
		}
		// A mirror never holds part of a send. The corrupt record does not show which send it belongs to, so the send of the
		// preceding record is dropped too.
		end := first.Seq - 1
		for end >= s.First && (end+1 == first.Seq || goesOn(&s.line(end).Record, &s.line(end+1).Record)) {
			end--
		}
		s.cut(end)
		s.Sealed, s.Births, s.Children = false, nil, nil
		m.sort()
	}
	r.known = 0
	return nil
}

// A flip corrupts a mirror.
type flip struct{ Flip }

func (*flip) kind() kind { return flipKind }

func (c *flip) pack(p *pack.Pack) {
	packMark(p)
	c.Shard.pack(p)
	p.Number(&c.Seq)
}

func (c *flip) apply(env nodes.Env, m *machine) any {
	s := m.shards[c.Shard]
	if s == nil || !s.Sealed || m.regime(s.home).Region == m.Region || c.Seq < s.First || c.Seq > s.end() ||
		m.clock-s.line(c.Seq).At > m.settings.RetentionMs/2 {
		return NotYet{Why: "there is no such record in a copy that is whole, or it is to be dropped soon"}
	}
	r := s.line(c.Seq).Record
	r.Key += "?"
	s.replace(c.Seq, []Record{r})
	env.Reached("queue: a copy was made to differ")
	return Done{}
}
