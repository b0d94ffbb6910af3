package queue

import (
	"slices"
	"strconv"
	"strings"

	"faultlab/nodes/pack"
)

// A nameSet is a set of strings. It stores names of the form PRODUCER/NUMBER as intervals of numbers, so its size depends
// on the gaps between them.
type nameSet struct {
	families []*family // in order of arrival
	byPrefix map[string]*family
	size     uint64
}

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
		if s.byPrefix == nil {
			s.byPrefix = map[string]*family{}
		}
		f = &family{prefix: strings.Clone(prefix)} // the name may keep a whole log entry in memory
		s.families, s.byPrefix[f.prefix] = append(s.families, f), f
	}
	if f.numbers.has(number) {
		return false
	}
	f.numbers = f.numbers.add(number)
	s.size++
	return true
}

// sorted returns all names, sorted by their bytes.
func (s *nameSet) sorted() []string {
	names := make([]string, 0, s.size)
	for _, f := range s.families {
		for _, i := range f.numbers {
			for n := i.from; n <= i.to; n++ {
				name := f.prefix
				if n > 0 {
					name += strconv.FormatUint(n, 10)
				}
				names = append(names, name)
			}
		}
	}
	slices.Sort(names)
	return names
}

func (s *nameSet) pack(p *pack.Pack) {
	pack.List(p, &s.families, pack.New(func(f *family, p *pack.Pack) {
		p.Text(&f.prefix)
		f.numbers.pack(p)
	}))
	if !p.Reading() {
		return
	}
	s.byPrefix, s.size = make(map[string]*family, len(s.families)), 0
	for _, f := range s.families {
		s.byPrefix[f.prefix] = f
		for _, i := range f.numbers {
			s.size += i.to - i.from + 1
		}
	}
}
