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
// An entry in the mirror's log then truncates the mirror before that offset, and the rest is pulled again.

// Compare asks a group to compare its mirrors of a keyspace with the serving group's shards, and to repair them.
type Compare struct {
	Home string `json:"home"`
}

// Compared is the reply to Compare. It is sent once the mirrors match, or have been truncated to their matching prefix.
type Compared struct {
	Compared int      `json:"compared"`
	Repaired []Cursor `json:"repaired,omitempty"`
}

// SumsAt asks the group that serves some shards for their checksums at the given offsets.
type SumsAt struct {
	Home       string   `json:"home"`
	Generation uint64   `json:"generation"`
	Places     []Cursor `json:"places"`
}

// Sums is the reply to SumsAt.
type Sums struct {
	Sums []SumAt `json:"sums"`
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
	n.askAll(env, n.region, Compare{home}, func(env nodes.Env, answers []any) {
		var r Reconciled
		for _, answer := range answers {
			a, ok := answer.(Compared)
			if !ok {
				env.Send(from, NotYet{Why: "not all groups could compare"})
				return
			}
			r.Compared += a.Compared
			r.Repaired = append(r.Repaired, a.Repaired...)
		}
		slices.SortFunc(r.Repaired, func(a, b Cursor) int { return a.Shard.compare(b.Shard) })
		env.Send(from, r)
	})
}

// A comparison is a Compare in progress at a leader.
type comparison struct {
	Keyspace // as of the start of the comparison
	differ   []*differing
	compared int
	repaired []Cursor
}

// A differing is the state of the binary search in one mirror. The mirror matches at low, as far as retention allows a check.
// If found is set, it differs at high. ask is the offset to compare next.
type differing struct {
	shard          Shard
	low, high, ask uint64
	found          bool
	sum            uint64 // the mirror's checksum at high, when the difference was found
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
			c.differ = append(c.differ, &differing{shard: s.Shard, low: s.First - 1, high: s.end(), ask: s.end()})
		}
	}
	c.compared = len(c.differ)
	l.narrow(env, c)
}

// comparing returns the name under which Compare requests wait.
func comparing(home string) string { return "comparison of " + home }

// compared answers the waiting Compare requests.
func (l *leader) compared(env nodes.Env, home string, answer any) {
	if l != nil {
		l.group.Reply(env, comparing(home), func(*replicated.Waiter) any { return answer })
	}
}

// narrow requests the next checksums. When the search is over, it proposes a repair or replies.
func (l *leader) narrow(env nodes.Env, c *comparison) {
	q := SumsAt{Home: c.Home, Generation: c.Generation}
	for _, d := range c.differ {
		q.Places = append(q.Places, Cursor{Shard: d.shard, Seq: d.ask})
	}
	switch {
	case len(q.Places) > 0:
		l.comparing[c.Home] = true
		l.n.groups.Ask(env, name(c.Region, l.Number), q, func(env nodes.Env, answer any) {
			delete(l.comparing, c.Home)
			if s, ok := answer.(Sums); l.m.lead != l {
				return
			} else if ok {
				l.sums(env, c, s)
				return
			}
			l.compared(env, c.Home, NotYet{Why: "who serves the keyspace does not answer"})
		})
	case len(c.repaired) > 0:
		l.comparing[c.Home] = true
		l.offer(env, &repair{Home: c.Home, Generation: c.Generation, Compared: c.compared, Firsts: c.repaired})
	default:
		l.compared(env, c.Home, Compared{Compared: c.compared})
	}
}

// sums advances the search with the origin's checksums.
func (l *leader) sums(env nodes.Env, c *comparison, a Sums) {
	c.differ = slices.DeleteFunc(c.differ, func(d *differing) bool {
		i := slices.IndexFunc(a.Sums, func(s SumAt) bool { return s.Shard == d.shard && s.Seq == d.ask })
		s := l.m.shards[d.shard]
		if i < 0 || s == nil || d.ask > s.end() { // another comparison has truncated it
			return true
		}
		theirs := a.Sums[i]
		ours, here := s.sumAt(d.ask)
		d.low = max(d.low, theirs.First-1, s.First-1)
		switch {
		case !here || d.ask < d.low: // retention has dropped it
		case theirs.There && theirs.Sum == ours:
			if !d.found {
				return true
			}
			d.low = d.ask
		default:
			d.high, d.found, d.sum = d.ask, true, ours
		}
		if d.low+1 >= d.high {
			// Another comparison may have repaired the mirror since.
			if now, here := s.sumAt(d.high); d.found && here && now == d.sum {
				c.repaired = append(c.repaired, Cursor{Shard: d.shard, Seq: d.high})
			}
			return true
		}
		d.ask = d.low + (d.high-d.low)/2
		return false
	})
	l.narrow(env, c)
}

// sums returns the requested checksums, or NotYet if the group does not serve the keyspace.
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

// A repair truncates mirrors before the first offsets at which they differ. The rest is pulled again.
type repair struct {
	Home       string
	Generation uint64
	Compared   int
	Firsts     []Cursor
	former     kind // 0, or its kind if an earlier release logged it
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

func (c *repair) apply(env nodes.Env, m *machine) any {
	if m.lead != nil {
		delete(m.lead.comparing, c.Home)
	}
	r := m.regime(c.Home)
	if r.Generation != c.Generation || r.Region == m.Region {
		m.lead.compared(env, c.Home, NotYet{Why: "promoted meanwhile"})
		return nil
	}
	if r.pin.Last > 0 && c.former == 0 { // a promotion may still declare the records that the repair would drop
		m.lead.compared(env, c.Home, NotYet{Why: "a promotion is pending"})
		return nil
	}
	for _, first := range c.Firsts {
		s := m.shards[first.Shard]
		if s == nil || s.end() < first.Seq {
			continue
		}
		env.Reached("queue: a copy was repaired")
		// A mirror never holds part of a send. The corrupt record does not show which send it belongs to, so the send of the
		// preceding record is dropped too.
		end := first.Seq - 1
		for end >= s.First && (end+1 == first.Seq || goesOn(&s.line(end).Record, &s.line(end+1).Record)) {
			end--
		}
		s.cut(end)
		s.Sealed, s.Births, s.Children = false, nil, nil
	}
	r.known = 0
	m.lead.begin(env, c.Home) // the mirror is no longer complete
	m.lead.compared(env, c.Home, Compared{c.Compared, c.Firsts})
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
	rest := s.Lines.slice(s.index(c.Seq), s.Lines.len)
	s.Lines = s.Lines.slice(0, s.index(c.Seq))
	for l := range rest.all {
		r := l.Record
		if r.Seq == c.Seq {
			r.Key += "?"
		}
		s.add(r, l.At)
		s.line(r.Seq).startsSend = l.startsSend
	}
	env.Reached("queue: a copy was made to differ")
	return Done{}
}
