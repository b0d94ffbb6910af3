package queue

import (
	"math"
	"slices"
	"strings"

	"faultlab/nodes/pack"
)

// A shard never forgets a producer that has sent since a promotion, so the number of such producers grows with the age of
// the queue. This file keeps the idle ones in a form that is cheap to inherit, to checksum and to save. The archive loses
// nothing: a lookup gives the same result before and after a producer is archived.

// An archive holds the state of a shard's idle producers. It supplies the producers that shard.base or shard.producers lacks.
// An archive is immutable, so a child shares its parent's.
type archive struct {
	entries []*archived // sorted by name
	sum     uint64      // of the entries' checksums
	bytes   int         `pack:"-"`
}

// An archived is the state of one producer.
type archived struct {
	name  string
	state string // see producer.packArchived
	sum   uint64 // checksum of name and state

	fingerprints string `inspect:"-"` // see packFingerprints; empty if an earlier release archived the producer
}

func (a archive) find(name string) (at int, found bool) {
	return slices.BinarySearchFunc(a.entries, name, func(e *archived, name string) int { return strings.Compare(e.name, name) })
}

// with returns an archive that also has the given entries, in place of earlier ones with the same names. The entries
// must be sorted.
func (a archive) with(entries []*archived) archive {
	merged := make([]*archived, 0, len(a.entries)+len(entries))
	for _, e := range entries {
		at, found := a.find(e.name)
		merged = append(append(merged, a.entries[:at]...), e)
		if found {
			a.sum -= a.entries[at].sum
			a.bytes -= a.entries[at].size()
			at++
		}
		a.sum += e.sum
		a.bytes += e.size()
		a.entries = a.entries[at:]
	}
	a.entries = append(merged, a.entries...)
	return a
}

func (e *archived) size() int { return len(e.name) + len(e.state) + len(e.fingerprints) + 12 }

// archived returns the producer's entry for an archive.
func (p *producer) archived() *archived {
	e := &archived{name: strings.Clone(p.Name), state: string(pack.Bytes(p.packArchived))}
	e.sum = sumOf([]uint64{pack.Hash(e.name), pack.Hash(e.state)})
	e.fingerprints = string(pack.Bytes(func(b *pack.Pack) { packFingerprints(b, p) }))
	return e
}

// restore returns a new copy of the producer.
func (e *archived) restore() *producer {
	p := &producer{Name: e.name}
	pack.Copy([]byte(e.state), p.packArchived)
	if e.fingerprints != "" {
		pack.Read([]byte(e.fingerprints), func(b *pack.Pack) { packFingerprints(b, p) })
	}
	return p
}

// lookUp returns a producer's state in producers, which is s.base or s.producers, or else a copy of its archived state. It
// returns nil for an unknown producer.
func (s *shard) lookUp(producers *producerTable, name string) *producer {
	if p := producers.get(name); p != nil {
		return p
	}
	if at, found := s.archive.find(name); found {
		p := s.archive.entries[at].restore()
		p.trim(s.window)
		return p
	}
	return nil
}

// activate returns a producer's state in producers for modification. It adds the producer if necessary.
func (s *shard) activate(producers *producerTable, name string) *producer {
	if p := producers.edit(name); p != nil {
		return p
	}
	p := s.lookUp(producers, name)
	if p == nil {
		p = &producer{Name: strings.Clone(name)} // see detached
	}
	return producers.add(p)
}

// archiveEvery is the interval at which a group archives idle producers, in ms of its clock. A shorter one would archive and
// restore the producers of a quiet shard between their sends.
const archiveEvery = 20_000

// justStarted reports whether a shard may still have the producers that it inherited. Each of its descendants would copy
// them, so they are archived at the next step of the clock.
func (m *machine) justStarted(s *shard) bool {
	return s.First == 1 && (s.Lines.len == 0 || m.clock-s.Lines.at(0).At < archiveEvery)
}

// archiveIdle archives the producers that never expire and have no retained record in the shard. No truncation can change
// the state of such a producer, so one entry serves for both s.base and s.producers.
//
// An inherited producer has the time of the shard's start, and so usually has the shard's first record. The entries of
// earlier releases do not tell the two apart, so a lineage of short-lived shards archives nothing under them.
func (m *machine) archiveIdle(s *shard, former bool) {
	if s.producers.len() == 0 {
		return
	}
	oldest, senders := s.oldestSenders()
	var idle []*archived
	for p := range s.producers.all {
		if p.Since != nil && (p.At < oldest || p.At == oldest && !senders[p.Name] && !former) {
			idle = append(idle, p.archived())
		}
	}
	if idle == nil {
		return
	}
	m.checkWindows(s)
	s.archive = s.archive.with(idle)
	for _, e := range idle {
		s.base.remove(e.name)
		s.producers.remove(e.name)
	}
}

// oldestSenders returns the time of the first retained record, and the producers of the records with that time. The time is
// the maximum int64 if there is no record.
func (s *shard) oldestSenders() (at int64, names map[string]bool) {
	if s.Lines.len == 0 {
		return math.MaxInt64, nil
	}
	at, names = s.Lines.at(0).At, map[string]bool{}
	for l := range s.Lines.all {
		if l.At > at {
			break
		}
		names[l.Producer] = true
	}
	return at, names
}

// inheritProducers adds the producers of a parent to a shard. active holds the parent's shard.producers, sorted by name.
func (s *shard) inheritProducers(active []*producer, idle archive, at int64) {
	first := s.remembered() == 0
	for _, p := range active {
		s.inherit(p, at)
	}
	if first {
		s.archive = idle
		return
	}
	byName := func(p *producer, name string) int { return strings.Compare(p.Name, name) }
	var unknown []*archived
	for _, e := range idle.entries { // the second parent of a merge
		_, outdated := slices.BinarySearchFunc(active, e.name, byName)
		switch i, found := s.archive.find(e.name); {
		case outdated, found && s.archive.entries[i].state == e.state:
		case found || s.producers.get(e.name) != nil:
			s.inherit(e.restore(), at)
		default:
			unknown = append(unknown, e)
		}
	}
	s.archive = s.archive.with(unknown)
}

// remembered returns the number of producer entries in a shard. An archived producer that has sent again has two.
func (s *shard) remembered() int { return s.producers.len() + len(s.archive.entries) }

// packArchived encodes a producer without its name and the time of its last send, which matters only for expiry. Numbers
// are stored as differences, and a run names its shard only if the previous run has another.
func (p *producer) packArchived(b *pack.Pack) {
	b.Number(&p.Last)
	b.Number(&p.Floor)
	var last run
	pack.List(b, &p.Runs, func(r *run, b *pack.Pack) {
		moved := r.Shard != last.Shard
		b.Flag(&moved)
		if moved {
			r.Shard.pack(b)
			last.Seq = 0
		} else if b.Reading() {
			r.Shard = last.Shard
		}
		packAfter(b, &r.Number, last.Number)
		b.Number(&r.Count)
		packAfter(b, &r.Seq, last.Seq)
		last = *r
	})
	p.Since.pack(b)
}

// packAfter encodes a number as its distance from another. A negative distance wraps around, and takes 10 bytes.
func packAfter(p *pack.Pack, n *uint64, from uint64) {
	distance := *n - from
	p.Number(&distance)
	if p.Reading() {
		*n = from + distance
	}
}

// An archiveCodec encodes archives. It stores an entry once, however many of the archives have it.
type archiveCodec struct {
	entries []*archived       // in order of first use
	bySum   map[uint64]uint64 // the index of each written entry
	decoded []*archive
}

func (c *archiveCodec) pack(a *archive, p *pack.Pack) {
	if !p.Reading() {
		pack.List(p, &a.entries, c.write)
		return
	}
	pack.List(p, &a.entries, c.read)
	c.decoded = append(c.decoded, a)
	for _, e := range a.entries {
		a.sum += e.sum
		a.bytes += e.size()
	}
}

// write writes the index of an entry. The entry itself follows its first use.
func (c *archiveCodec) write(e **archived, p *pack.Pack) {
	if c.bySum == nil {
		c.bySum = map[uint64]uint64{}
	}
	at, known := c.bySum[(*e).sum]
	if known && *c.entries[at] == **e {
		p.Number(&at)
		return
	}
	at = uint64(len(c.entries))
	c.entries, c.bySum[(*e).sum] = append(c.entries, *e), at
	p.Number(&at)
	(*e).pack(p)
}

func (c *archiveCodec) read(e **archived, p *pack.Pack) {
	var at uint64
	p.Number(&at)
	if at == uint64(len(c.entries)) {
		c.entries = append(c.entries, new(archived))
		c.entries[at].pack(p)
	}
	*e = c.entries[at]
}

// packFingerprints encodes the fingerprints of the entries that have been encoded.
func (c *archiveCodec) packFingerprints(p *pack.Pack) {
	for _, e := range c.entries {
		p.Text(&e.fingerprints)
	}
	for _, a := range c.decoded {
		for _, e := range a.entries {
			a.bytes += len(e.fingerprints)
		}
	}
}

func (e *archived) pack(p *pack.Pack) {
	p.Text(&e.name)
	p.Text(&e.state)
	p.Sum(&e.sum)
}
