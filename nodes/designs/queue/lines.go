package queue

import (
	"slices"

	"faultlab/nodes/pack"
)

// A line is a record in its shard. It does not change after the command that appends it.
type line struct {
	Record
	Sum uint64 // checksum of all records up to this one
	At  int64  // the machine's clock when it was appended

	fingerprint uint32 `inspect:"-"`
	startsSend  bool   `inspect:"-"` // it is known to be the first of its send; this only affects the size of transfers
}

// chunkLines is the number of lines in each chunk of a lineLog, except the first and the last. Dropping lines copies up to
// one chunk.
const chunkLines = 256

// A lineLog is a list of lines. It stores them in chunks, so that it grows and shrinks without copying the list.
type lineLog struct {
	chunks     []chunk `inspect:"inline"`
	len, bytes int     `inspect:"-"`
}

type chunk struct {
	lines []line `inspect:"inline"`
	bytes int    `inspect:"-"`
}

func (g *lineLog) add(l line) {
	if n := len(g.chunks); n == 0 {
		g.chunks = []chunk{{}}
	} else if len(g.chunks[n-1].lines) == chunkLines {
		g.chunks = append(g.chunks, chunk{lines: make([]line, 0, chunkLines)})
	}
	c := &g.chunks[len(g.chunks)-1]
	c.lines = append(c.lines, l)
	c.bytes += l.size()
	g.bytes += l.size()
	g.len++
}

// from returns the lines from index i to the end of their chunk.
func (g *lineLog) from(i int) []line {
	first := g.chunks[0].lines
	if i < len(first) {
		return first[i:]
	}
	i -= len(first)
	return g.chunks[1+i/chunkLines].lines[i%chunkLines:]
}

func (g *lineLog) at(i int) *line { return &g.from(i)[0] }

// pieces calls visit for the lines with the indices from..to-1, a chunk at a time.
func (g *lineLog) pieces(from, to int, visit func([]line)) {
	for from < to {
		lines := g.from(from)
		visit(lines[:min(len(lines), to-from)])
		from += len(lines)
	}
}

// all iterates over the lines.
func (g *lineLog) all(yield func(*line) bool) {
	for _, c := range g.chunks {
		for i := range c.lines {
			if !yield(&c.lines[i]) {
				return
			}
		}
	}
}

// slice returns a log of the lines from..to-1. It shares whole chunks with g, and keeps no other line in memory. Only
// one of the two logs may grow afterwards.
func (g *lineLog) slice(from, to int) (part lineLog) {
	for _, c := range g.chunks {
		n := len(c.lines)
		if low, high := max(from, 0), min(to, n); low < high {
			if high-low < n {
				c = chunk{lines: slices.Clone(c.lines[low:high])}
				for i := range c.lines {
					c.bytes += c.lines[i].size()
				}
			}
			part.chunks = append(part.chunks, c)
			part.len += len(c.lines)
			part.bytes += c.bytes
		}
		from, to = from-n, to-n
	}
	return part
}

// records returns the records of the lines from..to-1, or nil if there are none.
func (g *lineLog) records(from, to int) []Record {
	all := slices.Grow([]Record(nil), to-from)
	g.pieces(from, to, func(lines []line) {
		for i := range lines {
			all = append(all, lines[i].Record)
		}
	})
	return all
}

// sends returns the records from an index on, up to about limit records and the given bytes. It exceeds both so as not
// to split a send.
func (g *lineLog) sends(from, limit, bytes int) []Record {
	to := from + 1
	for ; to < g.len; to++ {
		last, next := g.at(to-1), g.at(to)
		bytes -= last.size()
		apart := next.startsSend || next.At != last.At || !goesOn(&last.Record, &next.Record)
		if apart && (to-from >= limit || bytes <= 0) {
			break
		}
	}
	return g.records(from, to)
}

// goesOn reports whether two consecutive records may belong to one send.
func goesOn(a, b *Record) bool {
	return a.Producer == b.Producer && a.Number+1 == b.Number && a.Key == b.Key
}

// pack encodes the log as a list. The given function encodes one line.
func (g *lineLog) pack(p *pack.Pack, each func(*line, *pack.Pack)) {
	n := uint64(g.len)
	p.Number(&n)
	if !p.Reading() {
		for l := range g.all {
			each(l, p)
		}
		return
	}
	if n > 0 {
		g.chunks = []chunk{{lines: make([]line, 0, min(n, chunkLines))}}
	}
	var l line
	for range n {
		if !p.Left() { // a trace also decodes damaged snapshots
			panic("queue: the number of records exceeds the remaining bytes")
		}
		last := l.Record
		each(&l, p)
		if l.Producer == last.Producer && l.Key == last.Key {
			l.Producer, l.Key = last.Producer, last.Key // the records of a send share these strings
		}
		g.add(l)
	}
}

// ends is the function ends for a log.
func (g *lineLog) ends(digest func(*line) uint64) uint64 {
	if g.len == 0 {
		return 0
	}
	return sumOf([]uint64{uint64(g.len), digest(g.at(0)), digest(g.at(g.len - 1))})
}
