package multimaster

import (
	"cmp"
	"slices"
	"strings"

	"faultlab/nodes/pack"
)

// An index holds the keys of a range, sorted by integer and then by key. Keys whose integer is 0 are omitted. The index is part
// of the replicated state: it changes with the cells, and is rebuilt from them when a range is loaded.
type index struct {
	bug  string
	rows []Row // without lists

	// Changes are applied together by flush, so that a large transaction does not shift the rows once per key.
	added   []Row `inspect:"-"`
	dropped []int `inspect:"-"` // positions in rows
}

func (x *index) compare(a, b Row) int {
	return cmp.Or(x.compareInts(a.Int, b.Int), strings.Compare(a.Key, b.Key))
}

func (x *index) compareInts(a, b int64) int {
	if x.bug == indexUnsigned {
		return cmp.Compare(uint64(a), uint64(b))
	}
	return cmp.Compare(a, b)
}

// put adds a row and drop removes one. Both return the row's contribution to the range's checksum, or 0 if nothing changed.
func (x *index) put(r Row) uint64 {
	_, found := slices.BinarySearchFunc(x.rows, r, x.compare)
	if found || r.Int == 0 {
		return 0
	}
	x.added = append(x.added, r)
	return r.sum()
}

func (x *index) drop(r Row) uint64 {
	at, found := slices.BinarySearchFunc(x.rows, r, x.compare)
	if !found {
		return 0
	}
	x.dropped = append(x.dropped, at)
	return r.sum()
}

// flush applies the pending calls of put and drop.
func (x *index) flush() {
	slices.Sort(x.dropped)
	for i, at := range x.dropped {
		end := len(x.rows)
		if i+1 < len(x.dropped) {
			end = x.dropped[i+1]
		}
		copy(x.rows[at-i:], x.rows[at+1:end])
	}
	x.rows = merge(x.rows[:len(x.rows)-len(x.dropped)], x.added, x.compare)
	x.added, x.dropped = x.added[:0], x.dropped[:0]
}

// merge inserts more elements into a sorted list, and moves each element of the list at most once. It sorts more.
func merge[T any](list, more []T, compare func(a, b T) int) []T {
	slices.SortFunc(more, compare)
	end := len(list)
	list = append(list, more...)
	for i, v := range slices.Backward(more) {
		at, _ := slices.BinarySearchFunc(list[:end], v, compare)
		copy(list[at+i+1:], list[at:end])
		list[at+i] = v
		end = at
	}
	return list
}

func (r Row) sum() uint64 { return pack.Mix(pack.Mix(pack.Hash(r.Key)) ^ uint64(r.Int)) }

// Covers reports whether key lies in the span of a find step.
func (op *Op) Covers(key string) bool {
	return op.Key <= key && (op.To == "" || key < op.To)
}

// find runs a find step. It sees the earlier writes of the same transaction.
func (s *store) find(op *Op) []Row {
	x := &s.index
	end := int(op.Skip) + int(op.Limit)
	var rows []Row
	at, _ := slices.BinarySearchFunc(x.rows, Row{Int: op.Low}, x.compare)
	for _, r := range x.rows[at:] {
		if x.compareInts(r.Int, op.High) > 0 || op.Limit > 0 && len(rows) > end {
			break
		}
		if op.Covers(r.Key) && s.copyOf(r.Key) == nil {
			rows = append(rows, r)
		}
	}
	for i := range s.touched {
		r := Row{Key: s.touched[i].key, Int: s.touched[i].cell.value}
		if r.Int != 0 && op.Covers(r.Key) && x.compareInts(op.Low, r.Int) <= 0 && x.compareInts(r.Int, op.High) <= 0 {
			rows = append(rows, r)
		}
	}
	slices.SortFunc(rows, x.compare)
	if op.Limit > 0 && len(rows) > end {
		rows = rows[:end]
		if x.bug == indexSkipsPageEnd {
			rows = rows[:end-1]
		}
	}
	return rows[min(int(op.Skip), len(rows)):]
}
