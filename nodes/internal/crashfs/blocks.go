package crashfs

import (
	"slices"
	"sort"
)

// blocks records which pages of a file have a block on the disk. ext4 needs its journal only for a page without one.
// A file without a record has a block for each page. A power loss does not undo the record, so a page in Holes may
// then have data.
type blocks struct {
	Holes    spans // the pages that were never written, whether or not they are reserved
	Reserved spans // the pages that fallocate has reserved
	Emptied  bool  // set from a truncation to zero until the next close
}

// editBlocks changes the record of a file's blocks, and drops the record if it is then empty.
func (d *Disk) editBlocks(ino Inode, edit func(*blocks)) {
	b := d.state.Blocks[ino]
	if edit(&b); len(b.Holes) == 0 && len(b.Reserved) == 0 && !b.Emptied {
		delete(d.state.Blocks, ino)
	} else {
		d.state.Blocks[ino] = b
	}
}

// pagesIn returns the number of pages in a file of the given size.
func pagesIn(size int64) int64 { return (size + PageSize - 1) / PageSize }

// A span is the page numbers from From up to, but not including, To.
type span struct{ From, To int64 }

// spans is a set of page numbers. Its elements are sorted and disjoint.
type spans []span

// after returns the index of the first span that ends after page n.
func (s spans) after(n int64) int {
	return sort.Search(len(s), func(i int) bool { return s[i].To > n })
}

func (s spans) has(n int64) bool {
	i := s.after(n)
	return i < len(s) && s[i].From <= n
}

func (s *spans) add(from, to int64) {
	if from >= to {
		return
	}
	s.remove(from, to)
	if i := s.after(from); i > 0 && (*s)[i-1].To == from {
		(*s)[i-1].To = to
	} else {
		*s = slices.Insert(*s, i, span{from, to})
	}
}

func (s *spans) remove(from, to int64) {
	if from >= to {
		return
	}
	var rest []span
	first := s.after(from)
	end := first
	for ; end < len(*s) && (*s)[end].From < to; end++ {
		old := (*s)[end]
		if old.From < from {
			rest = append(rest, span{old.From, from})
		}
		if old.To > to {
			rest = append(rest, span{to, old.To})
		}
	}
	*s = slices.Replace(*s, first, end, rest...)
}
