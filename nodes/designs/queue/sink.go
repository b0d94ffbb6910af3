package queue

import (
	"maps"
	"slices"

	"faultlab/nodes"
	"faultlab/nodes/pack"
)

// A sink holds the effects of a keyspace's records: one row per name, however often the name was delivered. One group of the
// serving region keeps it, and the other regions mirror it. A region that lost the keyspace may have delivered names that were
// not mirrored, and its successor delivers them again. The two rows become one when they meet, because rows are keyed by name.
type sink struct {
	names  nameSet
	recent []string          // the last names in order of arrival; the other regions have all earlier ones
	again  map[string]uint64 // extra times that a name took effect; non-zero only with a bug
	read   map[string]uint64 // by region: how many of its names are here

	recentBytes int
}

func newSink() *sink { return &sink{again: map[string]uint64{}, read: map[string]uint64{}} }

// clone returns a copy of the sink that can only be encoded.
func (s *sink) clone() *sink {
	return &sink{names: s.names.clone(), recent: s.recent, again: maps.Clone(s.again), read: maps.Clone(s.read)}
}

// add adds a name, and reports whether it is new.
func (s *sink) add(name string) bool {
	fresh := s.names.add(name)
	if fresh {
		s.recent = append(s.recent, name)
		s.recentBytes += len(name)
	}
	return fresh
}

// trimmed returns the number of names that arrived before those in s.recent.
func (s *sink) trimmed() uint64 { return s.names.size - uint64(len(s.recent)) }

// after returns up to limit names that follow the first n, in order of arrival. It returns nil if those were trimmed, because
// only an outdated pull requests them.
func (s *sink) after(n uint64, limit int) []string {
	if n < s.trimmed() || n >= s.names.size {
		return nil
	}
	names := s.recent[n-s.trimmed():]
	return names[:min(limit, len(names))]
}

// deliver applies the names that have not taken effect before, and returns their number.
func (s *sink) deliver(names []string, bug string) (fresh int) {
	for _, name := range names {
		if !s.add(name) {
			if bug == sinkNotIdempotent {
				s.again[name]++
			}
			continue
		}
		fresh++
	}
	return fresh
}

// merge adds names from another region's sink, which follow its first after names. It ignores them if earlier names are missing
// here.
func (s *sink) merge(region string, after uint64, names []string) {
	have := s.read[region]
	if after > have || after+uint64(len(names)) <= have {
		return
	}
	for _, name := range names[have-after:] {
		s.add(name)
	}
	s.read[region] = after + uint64(len(names))
}

// effects returns up to max names after a name, in order, and how often each took effect.
func (s *sink) effects(after string, max int) Effected {
	names := s.names.page(after, max+1)
	e := Effected{Names: names[:min(max, len(names))], More: len(names) > max}
	for _, name := range e.Names {
		e.Counts = append(e.Counts, 1+s.again[name])
	}
	return e
}

// pack encodes a sink without its trimmed names. packArchives encodes those.
func (s *sink) pack(p *pack.Pack) {
	if p.Reading() {
		*s = *newSink()
	}
	pack.List(p, &s.recent, func(v *string, p *pack.Pack) { p.Text(v) })
	for _, name := range s.recent {
		if p.Reading() {
			s.names.add(name)
			s.recentBytes += len(name)
		}
		n := 1 + s.again[name]
		p.Number(&n)
		if n != 1 {
			s.again[name] = n - 1
		}
	}
	packCounts(p, s.read)
}

// packAll encodes all names of a sink, and how often they took effect.
func (s *sink) packAll(p *pack.Pack) {
	s.names.pack(p)
	packCounts(p, s.again)
}

func packCounts(p *pack.Pack, counts map[string]uint64) {
	keys := slices.Sorted(maps.Keys(counts))
	pack.List(p, &keys, func(v *string, p *pack.Pack) { p.Text(v) })
	for _, key := range keys {
		n := counts[key]
		p.Number(&n)
		counts[key] = n
	}
}

// A sinkMirror names the mirror of a keyspace's sink in a group of another region.
type sinkMirror struct{ group, home string }

// trimAtLeast is the number of names that justifies a trimSink command.
const trimAtLeast = 256

// trimSinks proposes to trim the names that all other regions have copied. A pull reports a committed position, so no mirror
// needs those names again.
func (l *leader) trimSinks(env nodes.Env) {
	for _, r := range l.m.regimes {
		s := l.m.sinks[r.Home]
		copied := s.names.size
		for p := range l.awaited {
			copied = min(copied, l.names[sinkMirror{p.group, r.Home}])
		}
		if copied >= s.trimmed()+trimAtLeast {
			l.offer(env, &trimSink{r.Home, copied})
		}
	}
}

// A trimSink makes a sink forget the order of its first Copied names. The names stay in the sink.
type trimSink struct {
	Home   string
	Copied uint64
}

func (*trimSink) kind() kind { return trimSinkKind }

func (c *trimSink) pack(p *pack.Pack) {
	p.Text(&c.Home)
	p.Number(&c.Copied)
}

func (c *trimSink) apply(_ nodes.Env, m *machine) any {
	if s := m.sinks[c.Home]; c.Copied > s.trimmed() {
		n := int(c.Copied - s.trimmed())
		for _, name := range s.recent[:n] {
			s.recentBytes -= len(name)
		}
		s.recent = s.recent[n:]
		if len(s.recent) <= 4*n { // free the trimmed names; a reply or a snapshot may share the old list
			s.recent = slices.Clone(s.recent)
		}
	}
	return nil
}

// A deliver passes names to the sink.
type deliver struct {
	Home       string
	Generation uint64
	Names      []string
}

func (*deliver) kind() kind { return deliverKind }

func (c *deliver) pack(p *pack.Pack) {
	packMark(p)
	p.Text(&c.Home)
	p.Number(&c.Generation)
	pack.List(p, &c.Names, func(v *string, p *pack.Pack) { p.Text(v) })
}

func (c *deliver) apply(_ nodes.Env, m *machine) any {
	if !m.serves(c.Home, c.Generation) {
		return Elsewhere{}
	}
	return Delivered{m.sinks[c.Home].deliver(c.Names, m.bug)}
}

// effectsPerReply is the maximum number of names in a reply to Effects.
const effectsPerReply = 1000

// effects returns a page of the sink, or Elsewhere if the keyspace is not served here.
func (m *machine) effects(b Effects) any {
	if m.regime(b.Home).Region != m.Region {
		return Elsewhere{}
	}
	limit := effectsPerReply
	if b.Max > 0 {
		limit = min(b.Max, limit)
	}
	return m.sinks[b.Home].effects(b.After, limit)
}
