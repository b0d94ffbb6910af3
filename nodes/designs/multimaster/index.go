package multimaster

import (
	"math"

	"github.com/google/btree"

	"faultlab/nodes/pack"
)

// An indexed is an item of a block's index, which is sorted by integer and then by key. Keys whose integer is 0 are
// omitted. The index is part of the replicated state: it changes with the cells, and is rebuilt from them when a range
// is loaded.
type indexed struct {
	value int64
	key   string
}

func (r indexed) sum() uint64 { return pack.Mix(pack.Mix(pack.Hash(r.key)) ^ uint64(r.value)) }

func indexOrder(bug string) btree.LessFunc[indexed] {
	if bug == indexUnsigned {
		return func(a, b indexed) bool {
			return uint64(a.value) < uint64(b.value) || a.value == b.value && a.key < b.key
		}
	}
	return func(a, b indexed) bool { return a.value < b.value || a.value == b.value && a.key < b.key }
}

// reindex records that a key's integer has changed, and returns the change of the checksum.
func (b *block) reindex(key string, before, now int64) (sum uint64) {
	if before == now {
		return 0
	}
	if before != 0 {
		if r, found := b.index.Delete(indexed{before, key}); found {
			sum -= r.sum()
		}
	}
	if r := (indexed{now, key}); now != 0 {
		if _, found := b.index.ReplaceOrInsert(r); !found {
			sum += r.sum()
		}
	}
	return sum
}

// Covers reports whether key lies in the span of a find step.
func (op *Op) Covers(key string) bool {
	return op.Key <= key && (op.To == "" || key < op.To)
}

// find runs a find step. It sees the earlier writes of the same transaction. If checked is set, it stops once the rows
// exceed the limit on results.
func (s *store) find(op *Op, checked bool) (rows []Row) {
	skip, room := op.Skip, math.MaxInt
	if checked {
		room = resultsMax
	}
	s.matches(op, func(r indexed) bool {
		switch {
		case skip > 0:
			skip--
			return true
		case op.Limit > 0 && len(rows) == int(op.Limit):
			if s.bug == indexSkipsPageEnd {
				rows = rows[:len(rows)-1]
			}
			return false
		}
		rows = append(rows, Row{Key: r.key, Int: r.value})
		room -= resultSize(nil, rows[len(rows)-1:])
		return room >= 0
	})
	return rows
}

// A head is the next match of one source of a merge.
type head struct {
	indexed
	block *block // nil for a key of the transaction
}

// siftDown restores the order of a binary min-heap from position i down.
func siftDown(heads []head, i int, less btree.LessFunc[indexed]) {
	for child := 2*i + 1; child < len(heads); i, child = child, 2*child+1 {
		if child+1 < len(heads) && less(heads[child+1].indexed, heads[child].indexed) {
			child++
		}
		if !less(heads[child].indexed, heads[i].indexed) {
			return
		}
		heads[i], heads[child] = heads[child], heads[i]
	}
}

// matches passes the matches of a find step to yield, in order, until yield returns false. It merges the transaction's
// own keys with the indexes of the blocks in the step's span.
func (s *store) matches(op *Op, yield func(indexed) bool) {
	var heads []head
	less, low := indexOrder(s.bug), indexed{value: op.Low}
	above := func(r indexed) bool { return less(indexed{op.High, r.key}, r) }
	for i := range s.touched {
		r := indexed{s.touched[i].cell.value, s.touched[i].key}
		if r.value != 0 && op.Covers(r.key) && !less(r, low) && !above(r) {
			heads = append(heads, head{indexed: r})
		}
	}
	seek := func(b *block, from indexed) {
		b.index.AscendGreaterOrEqual(from, func(r indexed) bool {
			if above(r) {
				return false
			}
			if !op.Covers(r.key) || s.copyOf(r.key) != nil {
				return true
			}
			heads = append(heads, head{r, b})
			return false
		})
	}
	for _, b := range s.blocks[s.locate(op.Key):] {
		if op.To != "" && b.first >= op.To {
			break
		}
		seek(b, low)
	}
	for i := len(heads) / 2; i >= 0; i-- {
		siftDown(heads, i, less)
	}
	for len(heads) > 0 && yield(heads[0].indexed) {
		if top := heads[0]; top.block != nil {
			seek(top.block, indexed{top.value, top.key + "\x00"})
		}
		heads[0] = heads[len(heads)-1]
		heads = heads[:len(heads)-1]
		siftDown(heads, 0, less)
	}
}

// skipsTooMany reports whether the find steps of a program may have to pass over more than skipsMax rows.
func (s *store) skipsTooMany(ops []Op) bool {
	rows := 0
	for i := range ops {
		rows += min(int(ops[i].Skip), s.keys)
	}
	return rows > skipsMax
}
