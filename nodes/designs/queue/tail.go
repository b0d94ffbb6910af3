package queue

import (
	"cmp"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/pack"
	"faultlab/nodes/replicated"
)

// The tail of a keyspace consists of the records that a region acknowledged but a promotion left off the canonical lineage. The
// groups that acknowledged them keep them. A tail record may be on the lineage after all, because its producer or Resend sent
// it again. Each request checks this with the group that now serves the record's key: a shard knows all names appended to its
// lineage since the first promotion. So Report and Resend store nothing, and both can be repeated.

// A Name identifies a record. Key selects the shard in which to look for it.
type Name struct {
	Producer string `json:"producer"`
	Number   uint64 `json:"number"`
	Key      string `json:"key"`

	Fingerprint uint32 `json:"fingerprint,omitempty"` // of the record's key and value
}

// TailOf asks a group for its tail of a keyspace, after a position. The reply exceeds the limits only to complete a send.
type TailOf struct {
	Home    string `json:"home"`
	After   Cursor `json:"after,omitzero"`
	Records int    `json:"records"`
	Bytes   int    `json:"bytes"`
}

// TailHeld is the reply to TailOf.
type TailHeld struct {
	Generation uint64 `json:"generation"`
	Tail       []Tail `json:"tail,omitempty"`
	More       bool   `json:"more,omitempty"`
}

// Stand asks a group which of these names are on the lineages of the shards that it serves.
type Stand struct {
	Home       string `json:"home"`
	Generation uint64 `json:"generation"`
	Names      []Name `json:"names"`
}

// Stands is the reply to Stand. Judged lists the indices of the names whose keys the group serves, and Standing those of them
// that are on the lineage.
type Stands struct {
	Judged   []int `json:"judged,omitempty"`
	Standing []int `json:"standing,omitempty"`
	Reused   []int `json:"reused,omitempty"` // the names that other records have on the lineage
}

// PutBack asks a group to append those records whose keys it serves and whose names are not on the lineage. The reply is Done
// once they are in its log.
type PutBack struct {
	Home       string   `json:"home"`
	Generation uint64   `json:"generation"`
	Records    []Record `json:"records"`
}

// A tail holds consecutive records of one shard.
type tail struct {
	Shard Shard
	Lines lineLog
}

// The limits of a report without pages, and the records of a page.
const (
	reportRecords = 100_000
	reportBytes   = 16 << 20
	pageRecords   = 2000
)

// pageAfter returns the request for a group's part of a page. A page takes a round trip to the serving region, as a
// window of a pull does.
func (n *node) pageAfter(home string, after Cursor) TailOf {
	return TailOf{home, after, pageRecords, min(windowParts*n.layout.tuning.transferBytes, windowBytes/2)}
}

// report replies with the records that this region acknowledged but that are not on the lineage.
func (n *node) report(env nodes.Env, from nodes.ID, b Report) {
	q := TailOf{b.Home, b.After, reportRecords, reportBytes}
	if b.Paged {
		q = n.pageAfter(b.Home, b.After)
	}
	final := n.confirming(env, from, b.Home)
	n.collect(env, from, q, func(env nodes.Env, page Reported) {
		if page.More && !b.Paged {
			final(env, page.Generation, Refused{Why: `the tail is too large for one reply; request it with "paged": true`})
			return
		}
		n.markResent(env, from, b.Home, page, func(env nodes.Env, _ []Record) { final(env, page.Generation, page) })
	})
}

// A resending is a gateway's progress in a tail. If it is lost, the gateway checks the earlier pages again.
type resending struct {
	generation uint64
	after      Cursor // no record up to here is left to resend
	reused     bool   // another record has the name of one of those
}

// resend sends a batch of the tail records that are not yet on the lineage. It replies with Done once none is left, so the
// client must repeat the request.
func (n *node) resend(env nodes.Env, from nodes.ID, home string) {
	at := n.resent[home]
	if generation := n.known.keyspace(home).Generation; at.generation != generation {
		at = resending{generation: generation}
	}
	n.collect(env, from, n.pageAfter(home, at.after), func(env nodes.Env, page Reported) {
		n.markResent(env, from, home, page, func(env nodes.Env, missing []Record) {
			reused := at.reused || slices.ContainsFunc(page.Tail, func(t Tail) bool { return len(t.Resent) < len(t.Records) })
			switch k := n.known.keyspace(home); {
			case k.Generation != at.generation:
				env.Send(from, NotYet{Why: "promoted meanwhile"})
			case missing != nil:
				env.Reached("queue: a tail was sent again")
				q := PutBack{home, k.Generation, nextBatch(missing, n.layout.tuning.ResendBatch)}
				n.askAll(env, k.Region, q, func(env nodes.Env, _ []any) { env.Send(from, NotYet{Why: "it is being sent again"}) })
			case page.More:
				n.resent[home] = resending{at.generation, endOf(page.Tail), reused}
				env.Send(from, NotYet{Why: "it is being sent again"})
			case reused:
				const why = "producers have reused the numbers of the remaining records; report lists them"
				n.confirming(env, from, home)(env, at.generation, Refused{Why: why})
			default:
				n.confirming(env, from, home)(env, at.generation, Done{})
			}
		})
	})
}

// nextBatch returns the first size records, and the rest of the send that the last of them belongs to. A shard that
// held only part of a send could neither append a retry of that send nor acknowledge it with consecutive offsets.
func nextBatch(records []Record, size int) []Record {
	n := min(len(records), size)
	for n < len(records) && goesOn(&records[n-1], &records[n]) {
		n++
	}
	return records[:n]
}

// end returns the position of the last record.
func (t *Tail) end() Cursor { return Cursor{t.Shard, t.Records[len(t.Records)-1].Seq} }

func endOf(page []Tail) Cursor { return page[len(page)-1].end() }

// compare orders the records of a tail.
func (c Cursor) compare(o Cursor) int {
	return cmp.Or(c.Shard.compare(o.Shard), cmp.Compare(c.Seq, o.Seq))
}

// collect fetches a page of the tail from this region's groups, and calls done. On failure it replies with NotYet.
func (n *node) collect(env nodes.Env, from nodes.ID, q TailOf, done func(nodes.Env, Reported)) {
	n.askAll(env, n.region, q, func(env nodes.Env, answers []any) {
		page := Reported{Generation: n.known.keyspace(q.Home).Generation}
		var breaks []Cursor // after which a group has further records
		for _, a := range answers {
			h, ok := a.(TailHeld)
			if !ok || h.Generation != page.Generation {
				env.Send(from, NotYet{Why: "a group does not answer, or does not know of the last promotion"})
				return
			}
			page.Tail = append(page.Tail, h.Tail...)
			if h.More {
				breaks = append(breaks, endOf(h.Tail))
			}
		}
		slices.SortStableFunc(page.Tail, func(a, b Tail) int { return a.end().compare(b.end()) })
		for i := range page.Tail {
			q.Records -= len(page.Tail[i].Records)
			q.Bytes -= sizeOf(page.Tail[i].Records)
			if i > 0 && min(q.Records, q.Bytes) < 0 {
				page.Tail, page.More = page.Tail[:i], true
				break
			}
			if slices.Contains(breaks, page.Tail[i].end()) {
				page.Tail, page.More = page.Tail[:i+1], true
				break
			}
		}
		done(env, page)
	})
}

// markResent asks the serving region which records of a page are on the lineage, and marks them in the page. It calls
// done with the records whose names are not on the lineage. On failure it replies with NotYet.
func (n *node) markResent(env nodes.Env, from nodes.ID, home string, page Reported, done func(nodes.Env, []Record)) {
	k, tail := n.known.keyspace(home), page.Tail
	var names []Name
	for _, t := range tail {
		for _, r := range t.Records {
			names = append(names, Name{r.Producer, r.Number, r.Key, fingerprint(r.Key, r.Value)})
		}
	}
	if names == nil {
		done(env, nil)
		return
	}
	n.askAll(env, k.Region, Stand{home, k.Generation, names}, func(env nodes.Env, answers []any) {
		judged := map[int]standing{}
		for _, a := range answers {
			s, _ := a.(Stands)
			for _, i := range s.Judged {
				judged[i] = max(judged[i], fresh)
			}
			for _, i := range s.Standing {
				judged[i] = taken
			}
			for _, i := range s.Reused {
				judged[i] = reused
			}
		}
		if len(judged) < len(names) {
			env.Send(from, NotYet{Why: "some of it has no shard to be in at the moment"})
			return
		}
		i := 0
		var missing []Record
		for t := range tail {
			for r := range tail[t].Records {
				switch judged[i] {
				case fresh:
					missing = append(missing, tail[t].Records[r])
				case taken:
					tail[t].Resent = append(tail[t].Resent, r)
				}
				i++
			}
		}
		done(env, missing)
	})
}

// tailOf returns the group's part of a page.
func (m *machine) tailOf(q TailOf) TailHeld {
	a := TailHeld{Generation: m.regime(q.Home).Generation}
	end := func(t tail) Cursor { return Cursor{t.Shard, t.Lines.at(t.Lines.len - 1).Seq} }
	rest := slices.DeleteFunc(slices.Clone(m.tails), func(t tail) bool {
		return t.Shard.Home() != q.Home || t.Lines.len == 0 || end(t).compare(q.After) <= 0
	})
	slices.SortStableFunc(rest, func(a, b tail) int { return end(a).compare(end(b)) })
	for _, t := range rest {
		if min(q.Records, q.Bytes) <= 0 {
			a.More = true
			break
		}
		from := 0
		if first := t.Lines.at(0).Seq; t.Shard == q.After.Shard && q.After.Seq >= first {
			from = int(q.After.Seq + 1 - first)
		}
		records := t.Lines.sends(from, q.Records, q.Bytes)
		a.Tail = append(a.Tail, Tail{Shard: t.Shard, Records: records})
		a.More = from+len(records) < t.Lines.len
		q.Records -= len(records)
		q.Bytes -= sizeOf(records)
	}
	if m.bug == reportForgets {
		m.tails = nil
	}
	return a
}

// stand returns which of the names are on the lineage.
func (m *machine) stand(q Stand) (a Stands) {
	if !m.serves(q.Home, q.Generation) {
		return a
	}
	for i, name := range q.Names {
		if s := m.live(q.Home, HashOf(name.Key)); s != nil {
			a.Judged = append(a.Judged, i)
			how, where := s.standing(name.Producer, name.Number, 1)
			if how == taken && where.compare(name.Number, name.Fingerprint) == reused {
				a.Reused = append(a.Reused, i)
			} else if s.stands(name.Producer, name.Number) {
				a.Standing = append(a.Standing, i)
			}
		}
	}
	return a
}

// putBack proposes tail records, unless the group is frozen for a promotion.
func (l *leader) putBack(env nodes.Env, a replicated.Asker, b PutBack) {
	if l.isFrozen(b.Home) {
		l.group.Answer(env, a, NotYet{Why: "the keyspace is about to be promoted"})
		return
	}
	l.group.Propose(env, a, &putBack{b})
}

// A putBack appends tail records to the shards that serve their keys.
type putBack struct{ PutBack }

func (*putBack) kind() kind { return putBackKind }

func (c *putBack) pack(p *pack.Pack) {
	packMark(p)
	p.Text(&c.Home)
	p.Number(&c.Generation)
	pack.List(p, &c.Records, (*Record).pack)
}

// apply appends the records whose keys the group serves and whose names are not on the lineage. They are ordered like new
// sends, so they may come after records with higher numbers from the same producer.
func (c *putBack) apply(env nodes.Env, m *machine) any {
	for rest := c.Records; len(rest) > 0 && m.serves(c.Home, c.Generation); {
		rest = rest[max(1, m.putBack(env, c.Home, rest)):]
	}
	return Done{}
}

// putBack appends the first records, as long as they may be one send and are not on the lineage. It returns their number.
func (m *machine) putBack(env nodes.Env, home string, records []Record) (n int) {
	s := m.live(home, HashOf(records[0].Key))
	if s == nil {
		return 0
	}
	var p *producer
	for _, r := range records {
		if m.bug == resendsAsNew {
			r.Producer += " again"
		}
		if n > 0 && !goesOn(&records[n-1], &records[n]) || s.stands(r.Producer, r.Number) {
			break
		}
		s.add(r, m.clock)
		p = s.activate(&s.producers, r.Producer)
		s.enter(p, s.Lines.len-1, s.Lines.len)
		m.prefix(env, s, s.end())
		n++
	}
	if n > 0 {
		s.Lines.at(s.Lines.len - n).startsSend = true
		p.addFingerprints(s, s.Lines.len-n, s.Lines.len)
		m.lead.added(s, n)
	}
	return n
}

// stands reports whether a name is on the lineage of a shard: among its producer's recent sends, or among the names appended
// since the first promotion. There were no tails before that.
func (s *shard) stands(name string, number uint64) bool {
	p := s.lookUp(&s.producers, name)
	return p != nil && (p.Since.has(number) || slices.ContainsFunc(p.Runs, func(r run) bool {
		return r.Number <= number && number < r.Number+r.Count
	}))
}

// numbers is a set of numbers, stored as sorted, maximal intervals.
type numbers []interval

type interval struct{ from, to uint64 }

func (a numbers) find(n uint64) (at int, has bool) {
	if len(a) == 0 || a[len(a)-1].to < n { // numbers usually arrive in order
		return len(a), false
	}
	return slices.BinarySearchFunc(a, n, func(i interval, n uint64) int {
		switch {
		case i.to < n:
			return -1
		case i.from > n:
			return 1
		}
		return 0
	})
}

func (a numbers) has(n uint64) bool {
	_, has := a.find(n)
	return has
}

// add returns the set with n added. It modifies the set in place if it can.
func (a numbers) add(n uint64) numbers {
	at, has := a.find(n)
	if has {
		return a
	}
	before := at > 0 && a[at-1].to+1 == n
	behind := at < len(a) && a[at].from == n+1
	switch {
	case before && behind:
		a[at-1].to = a[at].to
		return slices.Delete(a, at, at+1)
	case before:
		a[at-1].to = n
	case behind:
		a[at].from = n
	default:
		return slices.Insert(a, at, interval{n, n})
	}
	return a
}

// pack encodes each bound as its distance from the previous one.
func (a *numbers) pack(p *pack.Pack) {
	pack.Count(p, (*[]interval)(a))
	var last uint64
	for k := range *a {
		i := &(*a)[k]
		packAfter(p, &i.from, last)
		packAfter(p, &i.to, i.from)
		last = i.to
	}
}

func (i *interval) pack(p *pack.Pack) {
	p.Number(&i.from)
	p.Number(&i.to)
}
