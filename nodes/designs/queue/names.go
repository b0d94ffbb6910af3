package queue

import (
	"slices"
	"strconv"
	"strings"

	"github.com/google/btree"

	"faultlab/nodes/pack"
)

// A nameSet is a set of strings. It stores names of the form PRODUCER/NUMBER as intervals of numbers, so its size depends
// on the gaps between them.
type nameSet struct {
	families *btree.BTreeG[namedFamily]
	prefixes []string // in order of arrival
	size     uint64

	version                uint64  `inspect:"-"` // as in a producerTable
	prefixBytes, intervals int     `inspect:"-"`
	latest                 *family `inspect:"-"` // of the last name that was added; the next name usually has the same prefix
}

type namedFamily struct {
	key   string
	value *family
}

// intervalBytes is the approximate size of an encoded interval.
const intervalBytes = 4

// A family holds the names that consist of one prefix and a number. The number 0 stands for the prefix alone.
type family struct {
	prefix  string
	numbers numbers
	version uint64 `inspect:"-"`
}

// splitName returns the prefix and the number of a name. The number is 0 unless the name ends with a slash and a positive
// number without leading zeros.
func splitName(name string) (prefix string, number uint64) {
	at := strings.LastIndexByte(name, '/') + 1
	number, err := strconv.ParseUint(name[at:], 10, 63)
	if at == 0 || err != nil || name[at] == '0' {
		return name, 0
	}
	return name[:at], number
}

// family returns the family of a prefix, or nil.
func (s *nameSet) family(prefix string) *family {
	if s.families == nil {
		return nil
	}
	if s.latest != nil && s.latest.prefix == prefix {
		return s.latest
	}
	found, _ := s.families.Get(namedFamily{key: prefix})
	return found.value
}

func (s *nameSet) lacks(name string) bool {
	prefix, number := splitName(name)
	f := s.family(prefix)
	return f == nil || !f.numbers.has(number)
}

// add adds a name, and reports whether it is new.
func (s *nameSet) add(name string) bool {
	prefix, number := splitName(name)
	f := s.family(prefix)
	switch {
	case f == nil:
		f = &family{prefix: strings.Clone(prefix), version: s.version} // the name may keep a whole log entry in memory
		s.addFamily(f)
	case f.numbers.has(number):
		s.latest = f
		return false
	case f.version != s.version:
		f = &family{f.prefix, slices.Clone(f.numbers), s.version}
		s.families.ReplaceOrInsert(namedFamily{f.prefix, f})
	}
	s.latest = f
	s.intervals -= len(f.numbers)
	f.numbers = f.numbers.add(number)
	s.intervals += len(f.numbers)
	s.size++
	return true
}

func (s *nameSet) addFamily(f *family) {
	if s.families == nil {
		s.families = btree.NewG(16, func(a, b namedFamily) bool { return a.key < b.key })
	}
	s.families.ReplaceOrInsert(namedFamily{f.prefix, f})
	s.prefixes = append(s.prefixes, f.prefix)
	s.prefixBytes += len(f.prefix)
	s.intervals += len(f.numbers)
	for _, i := range f.numbers {
		s.size += i.to - i.from + 1
	}
}

// page returns the first limit names after a name, sorted by their bytes.
func (s *nameSet) page(after string, limit int) (names []string) {
	if s.size == 0 {
		return nil
	}
	for i := range len(after) {
		if f := s.family(after[:i]); f != nil {
			names = f.appendNames(names, after, limit)
		}
	}
	s.families.AscendGreaterOrEqual(namedFamily{key: after}, func(f namedFamily) bool {
		if len(names) >= limit {
			slices.Sort(names)
			names = names[:limit]
			if f.key > names[limit-1] {
				return false
			}
		}
		names = f.value.appendNames(names, after, limit)
		return true
	})
	slices.Sort(names)
	return names[:min(limit, len(names))]
}

// appendNames appends the family's first limit names after a name, for each number of digits. Names of one length sort
// as their numbers do.
func (f *family) appendNames(names []string, after string, limit int) []string {
	if f.numbers.has(0) && f.prefix > after {
		names = append(names, f.prefix)
	}
	nameOf := func(n uint64) string { return f.prefix + strconv.FormatUint(n, 10) }
	highest := f.numbers[len(f.numbers)-1].to
	for low := uint64(1); low <= highest; low *= 10 {
		high := min(10*low-1, highest)
		first := low
		for end := high + 1; first < end; {
			if middle := first + (end-first)/2; nameOf(middle) > after {
				end = middle
			} else {
				first = middle + 1
			}
		}
		full := len(names) + limit
		for at, _ := f.numbers.find(first); at < len(f.numbers) && f.numbers[at].from <= high && len(names) < full; at++ {
			for n := max(first, f.numbers[at].from); n <= min(high, f.numbers[at].to) && len(names) < full; n++ {
				names = append(names, nameOf(n))
			}
		}
	}
	return names
}

// clone returns a copy of the set that can only be encoded.
func (s *nameSet) clone() nameSet {
	c := *s
	if s.families != nil {
		c.families = s.families.Clone()
	}
	s.version++
	return c
}

func (s *nameSet) pack(p *pack.Pack) {
	var families []*family
	if !p.Reading() {
		for _, prefix := range s.prefixes {
			families = append(families, s.family(prefix))
		}
	}
	pack.List(p, &families, pack.New(func(f *family, p *pack.Pack) {
		p.Text(&f.prefix)
		f.numbers.pack(p)
	}))
	if p.Reading() {
		*s = nameSet{}
		for _, f := range families {
			s.addFamily(f)
		}
	}
}
