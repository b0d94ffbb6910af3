// Package pack writes values as bytes and reads them back, for the logs and snapshots of systems. A value says what it is
// made of once, field by field, and that serves both ways: numbers are varints, a string or a list is its length and
// what it holds. It is written by hand, without reflection, because every replica reads every entry of its log: a general
// decoder made that an eighth of a whole run. It also has [Names], a large set of strings that is packed as a list.
//
// It keeps no versions and checks nothing: who reads must know what was written, and that it is whole.
package pack

import (
	"encoding/binary"
	"slices"
	"sync"
	"unsafe"
)

// A Pack is bytes being written, or being read. Its methods take a pointer to a field, which they write or fill. It is
// good for the call that it is passed to, and no longer.
type Pack struct {
	data    []byte // written so far, or all that is read
	at      int    // how much of it has been read
	text    string // the same bytes, once a string has been read; strings are parts of it
	reading bool
}

// Write returns what fill says of a value, as bytes. They are about size many.
func Write(size int, fill func(*Pack)) []byte {
	p := Pack{data: make([]byte, 0, size)}
	fill(&p)
	return p.data
}

// Bytes is Write without a guess: it writes to memory that is used again and again, and returns a copy of just the right size.
func Bytes(fill func(*Pack)) []byte {
	p := spare.Get().(*Pack)
	p.data = p.data[:0]
	fill(p)
	data := append([]byte{}, p.data...)
	spare.Put(p)
	return slices.Clip(data)
}

// spare holds room, and nothing that anybody reads: no run can tell what another has left in it.
var spare = sync.Pool{New: func() any { return new(Pack) }}

// Read has fill take a value off the bytes that Write made. It panics if they are others: what is read lies on disks that
// check what they return, so only our own mistake can make it wrong.
func Read(data []byte, fill func(*Pack)) {
	read(data, "", fill)
}

// Share is Read for bytes that nobody changes ever again, as those of an entry or a snapshot: strings are parts of them, and
// no copies. So the replicas in one simulator hold a value once.
func Share(data []byte, fill func(*Pack)) {
	read(data, unsafe.String(unsafe.SliceData(data), len(data)), fill)
}

func read(data []byte, text string, fill func(*Pack)) {
	p := spare.Get().(*Pack)
	before := *p
	*p = Pack{data: data, text: text, reading: true}
	fill(p)
	if p.Left() {
		panic("pack: bytes are left over")
	}
	*p = before
	spare.Put(p)
}

// Reading says that fields are being filled.
func (p *Pack) Reading() bool { return p.reading }

// Left says whether there is more to be read.
func (p *Pack) Left() bool { return p.at < len(p.data) }

// Octet is one byte.
func (p *Pack) Octet(v *byte) {
	if p.reading {
		*v = p.data[p.at]
		p.at++
		return
	}
	p.data = append(p.data, *v)
}

// Octets is as many bytes as v has, without their number.
func (p *Pack) Octets(v []byte) {
	if p.reading {
		p.at += copy(v, p.data[p.at:p.at+len(v):len(p.data)])
		return
	}
	p.data = append(p.data, v...)
}

// Flag is a truth value.
func (p *Pack) Flag(v *bool) {
	var b byte
	if *v {
		b = 1
	}
	p.Octet(&b)
	*v = b == 1
}

// Number is small more often than large.
func (p *Pack) Number(v *uint64) {
	if !p.reading {
		p.write(*v)
		return
	}
	switch rest := p.data[p.at:]; {
	case len(rest) > 0 && rest[0] < 0x80: // most are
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

// write adds a number.
func (p *Pack) write(n uint64) {
	for ; n >= 0x80; n >>= 7 {
		p.data = append(p.data, byte(n)|0x80)
	}
	p.data = append(p.data, byte(n))
}

// skip passes over a varint of which package binary says that it has n bytes.
func (p *Pack) skip(n int) {
	if n < 0 {
		panic("pack: a number has more than 64 bits")
	}
	p.at += n
}

// Signed is near zero more often than far.
func (p *Pack) Signed(v *int64) {
	if p.reading {
		n := 0
		*v, n = binary.Varint(p.data[p.at:])
		p.skip(n)
		return
	}
	p.data = binary.AppendVarint(p.data, *v)
}

// Sum is a number of which every value is as likely.
func (p *Pack) Sum(v *uint64) {
	if p.reading {
		*v = binary.BigEndian.Uint64(p.data[p.at:])
		p.at += 8
		return
	}
	p.data = binary.BigEndian.AppendUint64(p.data, *v)
}

// Text is a string. What is read shares its memory with all that was read together with it.
func (p *Pack) Text(v *string) {
	if !p.reading {
		p.write(uint64(len(*v)))
		p.data = append(p.data, *v...)
		return
	}
	var n uint64
	if p.Number(&n); n == 0 {
		*v = ""
		return
	}
	if p.text == "" {
		p.text = string(p.data)
	}
	*v = p.text[p.at:][:n]
	p.at += int(n)
}

// Count is the length of a list; of an empty one nothing is kept but that.
func Count[T any](p *Pack, list *[]T) {
	n := uint64(len(*list))
	p.Number(&n)
	if p.reading {
		if n > uint64(len(p.data)) { // an allocation that fails cannot be recovered from
			panic("pack: a list is longer than its bytes")
		}
		*list = nil
		if n > 0 {
			*list = make([]T, n)
		}
	}
}

// List is a list, each of whose items is what each says.
func List[T any](p *Pack, list *[]T, each func(*T, *Pack)) {
	Count(p, list)
	for i := range *list {
		each(&(*list)[i], p)
	}
}

// New is what a list holds by pointer.
func New[T any](each func(*T, *Pack)) func(**T, *Pack) {
	return func(v **T, p *Pack) {
		if p.reading {
			*v = new(T)
		}
		each(*v, p)
	}
}

// Optional is a value that may be nil.
func Optional[T any](p *Pack, v **T, each func(*T, *Pack)) {
	there := *v != nil
	p.Flag(&there)
	if there {
		New(each)(v, p)
	} else {
		*v = nil
	}
}

// Name is a string of a type of its own.
func Name[S ~string](p *Pack, v *S) {
	s := string(*v)
	p.Text(&s)
	*v = S(s)
}

// Mix is the finalizer of SplitMix64 (Steele, Lea, Flood 2014): near numbers become far ones.
func Mix(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// Hash is FNV-1a.
func Hash(s string) uint64 {
	h := uint64(14695981039346656037)
	for i := range len(s) {
		h = (h ^ uint64(s[i])) * 1099511628211
	}
	return h
}
