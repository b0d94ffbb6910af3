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
	families []*family // in order of arrival
	byPrefix map[string]*family
	prefixes *btree.BTreeG[string] `inspect:"-"`
	size     uint64
	bytes    int // approximate, of the encoding
}

const intervalBytes = 4

// A family holds the names that consist of one prefix and a number. The number 0 stands for the prefix alone.
type family struct {
	prefix  string
	numbers numbers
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

// add adds a name, and reports whether it is new.
func (s *nameSet) add(name string) bool {
	prefix, number := splitName(name)
	f := s.byPrefix[prefix]
	if f == nil {
		f = &family{prefix: strings.Clone(prefix)} // the name may keep a whole log entry in memory
		s.families = append(s.families, f)
		s.index(f)
	}
	if f.numbers.has(number) {
		return false
	}
	intervals := len(f.numbers)
	f.numbers = f.numbers.add(number)
	s.bytes += intervalBytes * (len(f.numbers) - intervals)
	s.size++
	return true
}

// index makes a family known by its prefix.
func (s *nameSet) index(f *family) {
	if s.byPrefix == nil {
		s.byPrefix, s.prefixes = map[string]*family{}, btree.NewOrderedG[string](16)
	}
	s.byPrefix[f.prefix] = f
	s.prefixes.ReplaceOrInsert(f.prefix)
	s.bytes += len(f.prefix) + intervalBytes*len(f.numbers)
}

// page returns the first limit names after a name, sorted by their bytes.
func (s *nameSet) page(after string, limit int) (names []string) {
	if s.size == 0 {
		return nil
	}
	for i := range len(after) {
		if f := s.byPrefix[after[:i]]; f != nil {
			names = f.appendNames(names, after, limit)
		}
	}
	s.prefixes.AscendGreaterOrEqual(after, func(prefix string) bool {
		if len(names) >= limit {
			slices.Sort(names)
			names = names[:limit]
			if prefix > names[limit-1] {
				return false
			}
		}
		names = s.byPrefix[prefix].appendNames(names, after, limit)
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
	c := nameSet{families: copies(s.families), size: s.size}
	for _, f := range c.families {
		f.numbers = slices.Clone(f.numbers)
	}
	return c
}

func (s *nameSet) pack(p *pack.Pack) {
	pack.List(p, &s.families, pack.New(func(f *family, p *pack.Pack) {
		p.Text(&f.prefix)
		f.numbers.pack(p)
	}))
	if !p.Reading() {
		return
	}
	*s = nameSet{families: s.families}
	for _, f := range s.families {
		s.index(f)
		for _, i := range f.numbers {
			s.size += i.to - i.from + 1
		}
	}
}
