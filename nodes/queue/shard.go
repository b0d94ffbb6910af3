package queue

import (
	"cmp"
	"maps"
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
	Lines     []line
	base      map[string]*producer // the producers' state as of just before First
	producers map[string]*producer
	archive   archive // the idle producers, which base and producers omit
	window    int     // sends that are remembered of each producer
	groups    cursors
	Copied    uint64 // all other regions have it up to this offset, as far as the log knows
	touched   uint64 // index of the last entry that changed anything but lines

	shown   shown
	Merging *merging // set while it is the left parent of a pending merge; it cannot split then
}

// A line is a record in its shard.
type line struct {
	Record
	Sum uint64 // checksum of all records up to this one
	At  int64  // the machine's clock when it was appended

	startsSend bool `inspect:"-"` // it is known to be the first of its send; this only affects the size of pulls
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
}

// clone returns a copy of p. The two share their lists until one changes, because a shard inherits all producers and most of
// them never send to it.
func (p *producer) clone() *producer {
	p.Runs = slices.Clip(p.Runs)
	p.sharesSince = true
	return new(*p)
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

func (s *shard) end() uint64 { return s.First + uint64(len(s.Lines)) - 1 }

// retains reports whether the shard has the record at an offset.
func (s *shard) retains(seq uint64) bool { return s.First <= seq && seq <= s.end() }

// sum returns the checksum of all records in the shard.
func (s *shard) sum() uint64 {
	if len(s.Lines) == 0 {
		return s.Before
	}
	return s.Lines[len(s.Lines)-1].Sum
}

// Sum returns the checksum of a shard's records up to r. before is the checksum of the earlier records, or 0 if there are none.
func Sum(before uint64, r *Record) uint64 {
	h := before
	for _, v := range [...]uint64{r.Seq, pack.Hash(r.Producer), r.Number, pack.Hash(r.Key), pack.Hash(r.Value)} {
		h = pack.Mix(h ^ v)
	}
	return h
}

// add puts a record at the end.
func (s *shard) add(r Record, at int64) {
	r.Seq = s.end() + 1
	if len(s.Lines) == cap(s.Lines) { // append grows a long slice by only 25%
		s.Lines = slices.Grow(s.Lines, len(s.Lines))
	}
	s.Lines = append(s.Lines, line{Record: r, Sum: Sum(s.sum(), &r), At: at})
}

// after returns at most limit lines after an offset. Those lines must not have been dropped.
func (s *shard) after(seq uint64, limit int) []line {
	if seq >= s.end() {
		return nil
	}
	lines := s.Lines[seq+1-s.First:]
	return lines[:min(limit, len(lines))]
}

// drop removes the lines before the offset first.
func (s *shard) drop(first uint64) {
	n := int(min(first, s.end()+1) - s.First)
	if n <= 0 {
		return
	}
	s.recognize(s.base, s.Lines[:n])
	s.Before = s.Lines[n-1].Sum
	if s.Lines = s.Lines[n:]; len(s.Lines) == 0 {
		s.Lines = nil // free the old lines; a non-empty slice frees them when it is next reallocated
	}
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
	p := s.lookUp(s.producers, name)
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

// remember records that a send was appended, and when.
func (s *shard) remember(name string, r run, at int64) {
	p := s.activate(s.producers, name)
	p.take(r)
	p.trim(s.window)
	p.At = at
}

// forget removes the producers that last sent before since, and reports whether there were any. A producer that has sent
// after a promotion is kept, because its records in a tail may be resent at any time.
func (s *shard) forget(since int64) (some bool) {
	if since <= 0 {
		return false
	}
	known := len(s.producers)
	old := func(_ string, p *producer) bool { return p.At < since && p.Since == nil }
	maps.DeleteFunc(s.base, old)
	maps.DeleteFunc(s.producers, old)
	return len(s.producers) < known
}

func (p *producer) find(number uint64) (at int, found bool) {
	if n := len(p.Runs); n == 0 || p.Runs[n-1].Number < number {
		return n, false // the common case
	}
	return slices.BinarySearchFunc(p.Runs, number, func(r run, number uint64) int { return cmp.Compare(r.Number, number) })
}

// grow adds a run of one line. Mirrors and tails do not know which lines formed one send. Lines that may be one send are merged
// into one run, which gives the right offset for every send within it.
func (p *producer) grow(r run) {
	at, found := p.find(r.Number)
	if at > 0 {
		if b := &p.Runs[at-1]; b.Shard == r.Shard && b.Number+b.Count == r.Number && b.Seq+b.Count == r.Seq {
			p.own()[at-1].Count++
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
	p := s.lookUp(s.producers, from.Name)
	if p == nil { // the common case
		p = from.clone()
		p.At = at
		s.producers[from.Name] = p
		return
	}
	s.producers[from.Name] = p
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
	l.Number = int(n)
}
