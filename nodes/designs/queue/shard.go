package queue

import (
	"cmp"
	"slices"

	"faultlab/nodes/pack"
)

// Window is the default of the knob dedup-window: the number of a producer's recent sends whose offsets a shard remembers.
// That memory is part of the replicated state and of snapshots, and children inherit it from their parents.
const Window = 64

// A shard is a group's state of one shard: its own, live or sealed, or a mirror of another region's.
type shard struct {
	Shard
	span
	Parents  []Location // the shards that it continues; a merge has two
	Children []Location // the shards that continue it, once it is sealed
	Births   []birth    // the same, with all their parents
	Sealed   bool       // its end is final
	Own      bool       // it was served here, so this region must account for its acknowledged records

	First     uint64 // offset of the first line; earlier ones have been dropped
	Before    uint64 // checksum of the dropped records
	Lines     lineLog
	base      producerTable // the producers' state as of just before First
	producers producerTable
	archive   archive // the idle producers, which base and producers omit
	window    int     // sends that are remembered of each producer
	groups    cursors
	Copied    uint64 // all other regions have it up to this offset, as far as the log knows
	touched   uint64 // index of the last entry that changed anything but lines

	shown   shown
	Merging *merging // set while it is the left parent of a pending merge; it cannot split then
}

// A producer is a shard's deduplication state for one producer. Numbers above Last are new, and all sends above Floor are
// remembered.
type producer struct {
	Name  string
	Last  uint64  // the highest number appended here or in a parent
	Floor uint64  // numbers up to this one have been forgotten
	Runs  []run   // the last sends, by Number
	Since numbers // all numbers appended since the first promotion
	At    int64   // the machine's clock when it last sent

	sharesSince bool `pack:"-"` // a clone may have the same Since; see mark

	version uint64 `pack:"-" inspect:"-"` // see producerTable
	share   share  `pack:"-" inspect:"-"`
}

// clone returns a copy of p, which must not change afterwards. The two share their lists until the copy changes, because a
// shard inherits all producers and most of them never send to it.
func (p *producer) clone() *producer {
	c := *p
	c.Runs = slices.Clip(c.Runs)
	c.sharesSince = true
	return &c
}

// mark adds a number to p.Since.
func (p *producer) mark(n uint64) {
	if p.sharesSince {
		p.Since, p.sharesSince = slices.Clone(p.Since), false
	}
	p.Since = p.Since.add(n)
}

// own returns the runs for modification. Runs that may be shared have no spare capacity, and are copied first.
func (p *producer) own() []run {
	if len(p.Runs) == cap(p.Runs) {
		p.Runs = append(make([]run, 0, len(p.Runs)*5/4+4), p.Runs...)
	}
	return p.Runs
}

// A run is an appended send: Count numbers from Number on have the offsets from Seq on, in this shard or in a parent.
type run struct {
	Number, Count uint64
	Shard         Shard
	Seq           uint64
	Fingerprints  string `inspect:"-"` // of its last records; see fingerprint.go
}

func (s *shard) end() uint64 { return s.First + uint64(s.Lines.len) - 1 }

// dormant reports whether a shard is sealed, and has neither records nor producers. Most shards of a long lineage are.
func (s *shard) dormant() bool { return s.Sealed && s.Lines.len+s.base.len()+s.remembered() == 0 }

// retains reports whether the shard has the record at an offset.
func (s *shard) retains(seq uint64) bool { return s.First <= seq && seq <= s.end() }

// sum returns the checksum of all records in the shard.
func (s *shard) sum() uint64 {
	if s.Lines.len == 0 {
		return s.Before
	}
	return s.line(s.end()).Sum
}

// Sum returns the checksum of a shard's records up to r. before is the checksum of the earlier records, or 0 if there are none.
func Sum(before uint64, r *Record) uint64 {
	sum, _ := r.checksums(before)
	return sum
}

// checksums returns the result of [Sum] and the record's fingerprint.
func (r *Record) checksums(before uint64) (sum uint64, fingerprint uint32) {
	key, value := pack.Hash(r.Key), pack.Hash(r.Value)
	sum = before
	for _, v := range [...]uint64{r.Seq, pack.Hash(r.Producer), r.Number, key, value} {
		sum = pack.Mix(sum ^ v)
	}
	return sum, fingerprintOf(key, value)
}

// add puts a record at the end.
func (s *shard) add(r Record, at int64) {
	l := line{Record: r, At: at}
	l.Seq = s.end() + 1
	l.Sum, l.fingerprint = l.checksums(s.sum())
	s.Lines.add(l)
}

// index returns the index in s.Lines of an offset.
func (s *shard) index(seq uint64) int { return int(seq - s.First) }

// line returns the line at a retained offset.
func (s *shard) line(seq uint64) *line { return s.Lines.at(s.index(seq)) }

// drop removes the lines before the offset first.
func (s *shard) drop(first uint64) {
	n := s.index(min(first, s.end()+1))
	if n <= 0 {
		return
	}
	s.recognize(&s.base, 0, n)
	s.Before = s.Lines.at(n - 1).Sum
	s.Lines = s.Lines.slice(n, s.Lines.len)
	s.First += uint64(n)
}

// A standing is the result of looking up a send in the deduplication state.
type standing int

const (
	fresh     standing = iota // it is new, and may be appended
	taken                     // it was already appended
	passed                    // it was not appended and never will be: its producer has moved on
	forgotten                 // it is too old to tell
	reused                    // another send has some of its numbers
)

// standing looks up a send in the deduplication state. If the send was already appended, it also returns its run.
func (s *shard) standing(name string, number, count uint64) (standing, run) {
	p := s.lookUp(&s.producers, name)
	if p == nil || number > p.Last {
		return fresh, run{}
	}
	for i := len(p.Runs) - 1; i >= 0; i-- {
		if r := p.Runs[i]; r.Number <= number && number+count <= r.Number+r.Count {
			return taken, r
		}
	}
	if slices.ContainsFunc(p.Runs, func(r run) bool { return r.Number < number+count && number < r.Number+r.Count }) {
		return reused, run{}
	}
	if number <= p.Floor {
		return forgotten, run{}
	}
	return passed, run{}
}

// remember records that a send was appended, and when. It returns the producer for modification.
func (s *shard) remember(name string, r run, at int64) *producer {
	p := s.activate(&s.producers, name)
	p.take(r)
	p.trim(s.window)
	p.At = at
	return p
}

// forget removes the producers that last sent before since, and reports whether there were any. A producer that has sent
// after a promotion is kept, because its records in a tail may be resent at any time.
func (s *shard) forget(since int64) (some bool) {
	if since <= 0 {
		return false
	}
	known := s.producers.len()
	for _, table := range []*producerTable{&s.base, &s.producers} {
		var old []string
		for p := range table.all {
			if p.At < since && p.Since == nil {
				old = append(old, p.Name)
			}
		}
		for _, name := range old {
			table.remove(name)
		}
	}
	return s.producers.len() < known
}

func (p *producer) find(number uint64) (at int, found bool) {
	if n := len(p.Runs); n == 0 || p.Runs[n-1].Number < number {
		return n, false // the common case
	}
	return slices.BinarySearchFunc(p.Runs, number, func(r run, number uint64) int { return cmp.Compare(r.Number, number) })
}

// grow adds a run of lines. Mirrors and tails do not know which lines formed one send. Lines that may be one send are merged
// into one run, which gives the right offset for every send within it.
func (p *producer) grow(r run) {
	at, found := p.find(r.Number)
	if at > 0 {
		if b := &p.Runs[at-1]; b.Shard == r.Shard && b.Number+b.Count == r.Number && b.Seq+b.Count == r.Seq {
			p.own()[at-1].Count += r.Count
			p.taken(r)
			return
		}
	}
	if found { // the producer has expired in the serving region, and has used the number again
		p.taken(r)
	}
	p.take(r)
}

// taken records the numbers of a run as appended.
func (p *producer) taken(r run) {
	p.Last = max(p.Last, r.Number+r.Count-1)
	if r.Shard.generation() > 0 {
		for n := r.Number; n < r.Number+r.Count; n++ {
			p.mark(n)
			p.Since.checkAdded(n)
		}
	}
}

func (p *producer) take(r run) {
	at, found := p.find(r.Number)
	if found {
		return // both parents of a merge inherited it
	}
	p.taken(r)
	p.Runs = slices.Insert(p.own(), at, r)
	p.checkRuns(at)
}

// trim forgets all but the last window sends.
func (p *producer) trim(window int) {
	for len(p.Runs) > window {
		p.Floor = max(p.Floor, p.Runs[0].Number+p.Runs[0].Count-1)
		p.Runs = p.Runs[1:]
	}
}

// inherit adds a parent's state of a producer. It counts as a fresh send for expiry, because the parent had a different clock.
func (s *shard) inherit(from *producer, at int64) {
	if s.lookUp(&s.producers, from.Name) == nil { // the common case
		p := s.producers.add(from.clone())
		p.At = at
		p.trim(s.window) // the parent's group may have a larger window
		return
	}
	p := s.activate(&s.producers, from.Name)
	for _, r := range from.Runs {
		p.take(r)
	}
	p.trim(s.window)
	for _, i := range from.Since {
		for n := i.from; n <= i.to; n++ {
			p.mark(n)
		}
		p.Since.checkAdded(i.from)
		p.Since.checkAdded(i.to)
	}
	p.Last, p.Floor, p.At = max(p.Last, from.Last), max(p.Floor, from.Floor), at
}

func (p *producer) pack(b *pack.Pack) {
	b.Text(&p.Name)
	b.Number(&p.Last)
	b.Number(&p.Floor)
	pack.List(b, &p.Runs, (*run).pack)
	pack.List(b, (*[]interval)(&p.Since), (*interval).pack)
	b.Signed(&p.At)
}

func (r *run) pack(p *pack.Pack) {
	p.Number(&r.Number)
	p.Number(&r.Count)
	r.Shard.pack(p)
	p.Number(&r.Seq)
}

// size returns the approximate bytes of a record's encoding.
func (r *Record) size() int { return len(r.Producer) + len(r.Key) + len(r.Value) + 8 }

func (r *Record) pack(p *pack.Pack) {
	p.Text(&r.Producer)
	p.Number(&r.Number)
	p.Text(&r.Key)
	p.Text(&r.Value)
}

func (l *Location) pack(p *pack.Pack) {
	l.Shard.pack(p)
	n := uint64(l.Number)
	p.Number(&n)
	if p.Reading() {
		l.Number = int(n)
	}
}
