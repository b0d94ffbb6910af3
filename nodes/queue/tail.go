package queue

import (
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/pack"
	"faultlab/nodes/replicated"
)

// The tail of a keyspace consists of the records that a region acknowledged but a promotion left off the canonical lineage. The
// groups that acknowledged them keep them. A tail record may be on the lineage after all, because its producer or Resend sent
// it again. Each request checks this with the group that now serves the record's key: a shard knows all names appended to its
// lineage since the first promotion. So Report and Resend keep no state, and both can be repeated.

// A Name identifies a record. Key selects the shard in which to look for it.
type Name struct {
	Producer string `json:"producer"`
	Number   uint64 `json:"number"`
	Key      string `json:"key"`

	Fingerprint uint32 `json:"fingerprint,omitempty"` // of the record's key and value
}

// TailOf asks a group for its tail of a keyspace.
type TailOf struct {
	Home string `json:"home"`
}

// TailHeld is the reply to TailOf.
type TailHeld struct {
	Generation uint64 `json:"generation"`
	Tail       []Tail `json:"tail,omitempty"`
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

// report replies with the records that this region acknowledged but that are not on the lineage.
func (n *node) report(env nodes.Env, from nodes.ID, home string) {
	n.tail(env, from, home, func(env nodes.Env, generation uint64, tail []Tail, _ []Record) {
		env.Send(from, Reported{generation, tail})
	})
}

// resend sends a batch of the tail records that are not yet on the lineage. It replies with Done once none is left, so the
// client must repeat the request.
func (n *node) resend(env nodes.Env, from nodes.ID, home string) {
	n.tail(env, from, home, func(env nodes.Env, generation uint64, tail []Tail, missing []Record) {
		k := n.known.keyspace(home)
		switch {
		case k.Generation != generation:
			env.Send(from, NotYet{Why: "promoted meanwhile"})
			return
		case missing == nil && slices.ContainsFunc(tail, func(t Tail) bool { return len(t.Resent) < len(t.Records) }):
			env.Send(from, Refused{Why: "producers have reused the numbers of the remaining records; report lists them"})
			return
		case missing == nil:
			env.Send(from, Done{})
			return
		}
		env.Reached("queue: a tail was sent again")
		q := PutBack{home, generation, nextBatch(missing, n.layout.tuning.ResendBatch)}
		n.askAll(env, k.Region, q, func(env nodes.Env, _ []any) { env.Send(from, NotYet{Why: "it is being sent again"}) })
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

// A tailHandler gets a tail, and those of its records whose names are not on the lineage.
type tailHandler func(env nodes.Env, generation uint64, tail []Tail, missing []Record)

// tail collects a tail from this region's groups, asks the serving region which records are on the lineage, and calls done. On
// failure it replies with NotYet.
func (n *node) tail(env nodes.Env, from nodes.ID, home string, done tailHandler) {
	n.askAll(env, n.region, TailOf{home}, func(env nodes.Env, answers []any) {
		k := *n.known.keyspace(home)
		var tail []Tail
		for _, a := range answers {
			h, ok := a.(TailHeld)
			if !ok || h.Generation != k.Generation {
				env.Send(from, NotYet{Why: "a group does not answer, or does not know of the last promotion"})
				return
			}
			tail = append(tail, h.Tail...)
		}
		slices.SortStableFunc(tail, func(a, b Tail) int { return a.Shard.compare(b.Shard) })
		var names []Name
		for _, t := range tail {
			for _, r := range t.Records {
				names = append(names, Name{r.Producer, r.Number, r.Key, fingerprint(r.Key, r.Value)})
			}
		}
		if names == nil {
			done(env, k.Generation, nil, nil)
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
			done(env, k.Generation, tail, missing)
		})
	})
}

// tailOf returns the group's part of a tail.
func (m *machine) tailOf(home string) TailHeld {
	a := TailHeld{Generation: m.regime(home).Generation}
	for _, t := range m.tails {
		if t.Shard.Home() == home {
			a.Tail = append(a.Tail, t)
		}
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
	if l.frozen[b.Home] > l.ticks {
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
	if m.serves(c.Home, c.Generation) {
		for _, r := range c.Records {
			if m.bug == resendsAsNew {
				r.Producer += " again"
			}
			s := m.live(c.Home, HashOf(r.Key))
			if s == nil || s.stands(r.Producer, r.Number) {
				continue
			}
			s.add(r, m.clock)
			s.recognize(s.producers, s.Lines[len(s.Lines)-1:])
			m.prefix(env, s, s.end())
			m.lead.added(s, 1)
		}
	}
	return Done{}
}

// stands reports whether a name is on the lineage of a shard: among its producer's recent sends, or among the names appended
// since the first promotion. There were no tails before that.
func (s *shard) stands(name string, number uint64) bool {
	p := s.lookUp(s.producers, name)
	return p != nil && (p.Since.has(number) || slices.ContainsFunc(p.Runs, func(r run) bool {
		return r.Number <= number && number < r.Number+r.Count
	}))
}

// numbers is a set of numbers, stored as sorted, maximal intervals.
type numbers []interval

type interval struct{ from, to uint64 }

func (a numbers) find(n uint64) (at int, has bool) {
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
