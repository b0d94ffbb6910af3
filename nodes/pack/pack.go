// Package pack encodes and decodes values for the logs and snapshots of systems. One function lists the fields of a value, and
// serves for both writing and reading. Numbers are varints; a string or a list is its length followed by its contents. The
// package avoids reflection because every replica reads every entry of its log: with a general decoder, that took an eighth of
// a run's time.
//
// The format has no versions and no checksums. The reader must know what was written, and that the data is complete.
package pack

import (
	"encoding/binary"
	"io"
	"slices"
	"sync"
	"unsafe"
)

// A Pack is a buffer that is being written or read. Its methods take a pointer to a field, and either encode the field or fill
// it. Encoding never modifies a field. A Pack is valid only during the call that it is passed to.
type Pack struct {
	data    []byte // the bytes written so far, or the whole input
	at      int    // how much of it has been read
	text    string // data as a string, once a string has been read; decoded strings are slices of it
	reading bool
	copying bool // each decoded string gets its own memory, and text is the last one

	out io.Writer // see Stream
}

// Write returns the bytes that fill writes. size is an estimate of their length.
func Write(size int, fill func(*Pack)) []byte {
	p := Pack{data: make([]byte, 0, size)}
	fill(&p)
	return p.data
}

// Bytes is like Write without a size estimate. It writes to a pooled buffer, and returns a copy of the exact size.
func Bytes(fill func(*Pack)) []byte {
	p := spare.Get().(*Pack)
	p.data = p.data[:0]
	fill(p)
	data := append([]byte{}, p.data...)
	spare.Put(p)
	return slices.Clip(data)
}

// Stream is like [Bytes], but passes the bytes to w in pieces, so that a large value is never in memory as a whole. It
// ignores errors, which w must record.
func Stream(w io.Writer, fill func(*Pack)) {
	p := spare.Get().(*Pack)
	p.data, p.out = p.data[:0], w
	fill(p)
	p.flush()
	p.out = nil
	spare.Put(p)
}

// streamBytes is the size from which Stream flushes its buffer, at the end of a string or of an item of a list.
const streamBytes = 256 << 10

func (p *Pack) flushIfFull() {
	if p.out != nil && len(p.data) >= streamBytes {
		p.flush()
	}
}

func (p *Pack) flush() {
	_, _ = p.out.Write(p.data)
	p.data = p.data[:0]
}

// spare pools buffers. Their old contents are never read, so one run cannot affect another.
var spare = sync.Pool{New: func() any { return new(Pack) }}

// Read calls fill to decode bytes that [Write] produced. It may panic on other input. Disks verify the data that they
// return, and package wire recovers from the panic for a message.
func Read(data []byte, fill func(*Pack)) {
	read(Pack{data: data}, fill)
}

// Share is like Read for bytes that are never modified again, such as those of a log entry or a snapshot. Decoded strings point
// into data instead of being copied, so the replicas in one simulator share one copy of a value.
func Share(data []byte, fill func(*Pack)) {
	read(Pack{data: data, text: unsafe.String(unsafe.SliceData(data), len(data))}, fill)
}

// Copy is like Read, but copies each string separately. Use it for a large input of which a few strings may live long:
// with Read or Share, one such string keeps the whole input in memory.
func Copy(data []byte, fill func(*Pack)) { read(Pack{data: data, copying: true}, fill) }

func read(input Pack, fill func(*Pack)) {
	p := spare.Get().(*Pack)
	before := *p
	input.reading = true
	*p = input
	fill(p)
	if p.Left() {
		panic("pack: unread bytes remain after decoding")
	}
	*p = before
	spare.Put(p)
}

// Reading reports whether p is decoding.
func (p *Pack) Reading() bool { return p.reading }

// Left reports whether unread bytes remain.
func (p *Pack) Left() bool { return p.at < len(p.data) }

// Octet writes or reads one byte.
func (p *Pack) Octet(v *byte) {
	if p.reading {
		*v = p.data[p.at]
		p.at++
		return
	}
	p.data = append(p.data, *v)
}

// Octets writes or reads len(v) bytes, without a length prefix.
func (p *Pack) Octets(v []byte) {
	if p.reading {
		p.at += copy(v, p.data[p.at:p.at+len(v):len(p.data)])
		return
	}
	p.data = append(p.data, v...)
}

// Slice writes or reads bytes with their length. Decoded bytes point into the input, and are nil if there are none.
func (p *Pack) Slice(v *[]byte) {
	n := uint64(len(*v))
	p.Number(&n)
	switch {
	case !p.reading:
		p.data = append(p.data, *v...)
	case n == 0:
		*v = nil
	default:
		*v = slices.Clip(p.data[p.at:len(p.data):len(p.data)][:n])
		p.at += int(n)
	}
}

// Flag writes or reads a bool.
func (p *Pack) Flag(v *bool) {
	var b byte
	if *v {
		b = 1
	}
	p.Octet(&b)
	if p.reading {
		*v = b == 1
	}
}

// Number writes or reads an unsigned varint, which suits numbers that are usually small.
func (p *Pack) Number(v *uint64) {
	if !p.reading {
		p.write(*v)
		return
	}
	switch rest := p.data[p.at:]; {
	case len(rest) > 0 && rest[0] < 0x80: // the common case
		*v = uint64(rest[0])
		p.at++
	case len(rest) > 1 && rest[1] < 0x80:
		*v = uint64(rest[0]&0x7f) | uint64(rest[1])<<7
		p.at += 2
	default:
		n := 0
		*v, n = binary.Uvarint(rest)
		p.skip(n)
	}
}

// write appends a varint.
func (p *Pack) write(n uint64) {
	for ; n >= 0x80; n >>= 7 {
		p.data = append(p.data, byte(n)|0x80)
	}
	p.data = append(p.data, byte(n))
}

// skip advances past a varint. n is the byte count that package binary returned for it.
func (p *Pack) skip(n int) {
	if n < 0 {
		panic("pack: a number has more than 64 bits")
	}
	p.at += n
}

// Signed writes or reads a signed varint, which suits numbers that are usually near zero.
func (p *Pack) Signed(v *int64) {
	if p.reading {
		n := 0
		*v, n = binary.Varint(p.data[p.at:])
		p.skip(n)
		return
	}
	p.data = binary.AppendVarint(p.data, *v)
}

// Sum writes or reads a number as 8 bytes, which suits checksums and other uniformly distributed values.
func (p *Pack) Sum(v *uint64) {
	if p.reading {
		*v = binary.BigEndian.Uint64(p.data[p.at:])
		p.at += 8
		return
	}
	p.data = binary.BigEndian.AppendUint64(p.data, *v)
}

// Text writes or reads a string. Except in [Copy], a decoded string shares its memory with all others from the same input.
func (p *Pack) Text(v *string) {
	if !p.reading {
		p.write(uint64(len(*v)))
		p.data = append(p.data, *v...)
		p.flushIfFull()
		return
	}
	var n uint64
	if p.Number(&n); n == 0 {
		*v = ""
		return
	}
	if p.copying {
		if text := p.data[p.at:len(p.data):len(p.data)][:n]; p.text != string(text) { // lists often repeat a string
			p.text = string(text)
		}
		*v = p.text
		p.at += int(n)
		return
	}
	if p.text == "" {
		p.text = string(p.data)
	}
	*v = p.text[p.at:][:n]
	p.at += int(n)
}

// Count writes or reads the length of a list. When reading, it allocates the list; an empty list becomes nil.
func Count[T any](p *Pack, list *[]T) {
	n := uint64(len(*list))
	p.Number(&n)
	if p.reading {
		if n > uint64(len(p.data)) { // an allocation that fails cannot be recovered from
			panic("pack: a list's length exceeds the remaining bytes")
		}
		*list = nil
		if n > 0 {
			*list = make([]T, n)
		}
	}
}

// List writes or reads a list. The given function writes or reads one item.
func List[T any](p *Pack, list *[]T, each func(*T, *Pack)) {
	Count(p, list)
	for i := range *list {
		each(&(*list)[i], p)
		p.flushIfFull()
	}
}

// New adapts a function that packs a T, so that it can be used for a list of pointers. When reading, it allocates each
// item.
func New[T any](each func(*T, *Pack)) func(**T, *Pack) {
	return func(v **T, p *Pack) {
		if p.reading {
			*v = new(T)
		}
		each(*v, p)
	}
}

// Optional writes or reads a pointer that may be nil.
func Optional[T any](p *Pack, v **T, each func(*T, *Pack)) {
	there := *v != nil
	p.Flag(&there)
	if there {
		New(each)(v, p)
	} else if p.reading {
		*v = nil
	}
}

// Name writes or reads a value of a named string type.
func Name[S ~string](p *Pack, v *S) {
	s := string(*v)
	p.Text(&s)
	if p.reading {
		*v = S(s)
	}
}

// Int writes or reads an integer that fits in an int64, as [Pack.Signed] does.
func Int[N ~int | ~int64 | ~uint32](p *Pack, v *N) {
	n := int64(*v)
	p.Signed(&n)
	if p.reading {
		*v = N(n)
	}
}

// Mix is the finalizer of SplitMix64 (Steele, Lea, Flood 2014). It maps nearby numbers to distant ones.
func Mix(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// Hash returns the 64-bit FNV-1a hash of s.
func Hash(s string) uint64 {
	h := uint64(14695981039346656037)
	for i := range len(s) {
		h = (h ^ uint64(s[i])) * 1099511628211
	}
	return h
}
