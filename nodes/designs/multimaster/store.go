package multimaster

import (
	"iter"
	"slices"
	"sort"

	"github.com/google/btree"

	"faultlab/nodes/pack"
)

// A cell is what a key holds. A stored cell never changes, nor do the elements of its list, so snapshots, feeds and
// results share them.
type cell struct {
	list  []int64
	value int64
	chain uint64 // hash of the list, element by element
	mark  uint64 // the mark of the last write; see feed.go
	n     uint64 // number of writes

	// at is the log index of the last write, or of the snapshot that held the cell. Replicas may differ in it.
	at uint64 `inspect:"-"`
}

// values returns the list without its spare capacity.
func (c *cell) values() []int64 { return slices.Clip(c.list) }

// sum returns the cell's contribution to its range's checksum. An empty cell contributes 0, like an absent one.
func (c *cell) sum(key string) uint64 {
	if len(c.list) == 0 && c.value == 0 {
		return 0
	}
	h := pack.Hash(key)
	return pack.Mix(pack.Mix(h^c.chain)^uint64(c.value)) + pack.Mix(pack.Mix(c.mark)^c.n^h)
}

// cellBytes returns the approximate size of a key in a snapshot.
func cellBytes(key string, list []int64) int { return 16 + len(key) + resultSize(list, nil) }

// A store holds the keys of one range. They are divided into blocks of consecutive keys, each with its own index and
// checksum, so that a split of the range rebuilds only one block. The bounds of blocks affect no result, and replicas
// may differ in them.
type store struct {
	bug    string
	blocks []*block              `inspect:"inline"` // in key order; never empty
	holds  func(key string) bool // reports whether a key belongs to this range
	epoch  uint64                // of the range
	mark   uint64                // the mark of the next write
	at     uint64                `inspect:"-"` // the log index of the next write
	totals

	touched []touched      `inspect:"-"` // scratch
	places  map[string]int `inspect:"-"` // by key: the position in touched, for those after the first fewKeys
}

// A block holds the keys of a store from first up to the next block.
type block struct {
	first  string
	cells  table[cell]
	index  *btree.BTreeG[indexed]
	totals `inspect:"-"`

	mark, at uint64 `inspect:"-"` // the highest of its cells
}

// totals describes a set of cells. The checksum covers their index too, and is independent of the order of updates.
type totals struct {
	sum         uint64
	keys, bytes int `inspect:"-"`
}

func (t *totals) add(more totals) {
	t.sum += more.sum
	t.keys += more.keys
	t.bytes += more.bytes
}

// A block is full at 1 to 2 times blockKeys. The limits differ, so that evenly filled blocks do not all divide at once.
const blockKeys = 4096

func (b *block) full() bool {
	return b.keys > blockKeys+int(pack.Mix(pack.Hash(b.first))%blockKeys)
}

func emptyStore(bug string, holds func(string) bool) store {
	s := store{bug: bug, holds: holds}
	s.blocks = []*block{s.newBlock("")}
	return s
}

func (s *store) newBlock(first string) *block {
	return &block{first: first, cells: newTable[cell](), index: btree.NewG(treeDegree, indexOrder(s.bug))}
}

// locate returns the position of the block for a key.
func (s *store) locate(key string) int {
	return sort.Search(len(s.blocks)-1, func(i int) bool { return s.blocks[i+1].first > key })
}

func (s *store) get(key string) entry[cell] { return s.blocks[s.locate(key)].cells.get(key) }

// put stores a cell, which must not change afterwards.
func (s *store) put(key string, c *cell) {
	i := s.locate(key)
	if s.blocks[i].keys >= blockKeys {
		s.makeRoom(i, key)
		i = s.locate(key)
	}
	s.add(s.blocks[i].put(key, c))
}

// put stores a cell, and returns the change of the block's totals.
func (b *block) put(key string, now *cell) totals {
	change := totals{sum: now.sum(key), keys: 1, bytes: cellBytes(key, now.list)}
	var before int64
	if old := b.cells.set(key, now); old != nil {
		change.add(totals{sum: -old.sum(key), keys: -1, bytes: -cellBytes(key, old.list)})
		before = old.value
	}
	change.sum += b.reindex(key, before, now.value)
	b.add(change)
	b.mark, b.at = max(b.mark, now.mark), max(b.at, now.at)
	return change
}

// makeRoom halves the block at position i if it is full. A key that follows all keys, as in a snapshot, starts a new
// block instead, which leaves room in the others.
func (s *store) makeRoom(i int, key string) {
	b := s.blocks[i]
	if i == len(s.blocks)-1 {
		if last, _ := b.cells.Max(); key > last.key {
			s.blocks = append(s.blocks, s.newBlock(key))
			return
		}
	}
	if !b.full() {
		return
	}
	below := 0
	for middle := range b.cells.from("") {
		if below == b.keys/2 {
			s.divide(i, middle)
			return
		}
		below++
	}
}

// divide replaces the block at position i by two blocks, of which the second starts at a key.
func (s *store) divide(i int, at string) {
	old := s.blocks[i]
	low, high := s.newBlock(old.first), s.newBlock(at)
	for key, c := range old.cells.from("") {
		if key < at {
			low.put(key, c)
		} else {
			high.put(key, c)
		}
	}
	low.sum = old.sum - high.sum // a checksum that shows corruption must keep showing it
	s.blocks = slices.Replace(s.blocks, i, i+1, low, high)
}

// split moves the keys from at on into an empty store.
func (s *store) split(at string, into *store) {
	i := s.locate(at)
	s.divide(i, at)
	into.setBlocks(s.blocks[i+1:])
	s.setBlocks(s.blocks[:i+1])
}

func (s *store) setBlocks(blocks []*block) {
	s.blocks, s.totals = slices.Clone(blocks), totals{}
	for _, b := range blocks {
		s.add(b.totals)
	}
}

// clone returns a copy that another goroutine may read. It takes constant time per block.
func (s *store) clone() store {
	copied := store{bug: s.bug, totals: s.totals}
	for _, b := range s.blocks {
		b := *b
		b.cells, b.index = b.cells.clone(), b.index.Clone()
		copied.blocks = append(copied.blocks, &b)
	}
	return copied
}

// all iterates over the cells in key order.
func (s *store) all() iter.Seq2[string, *cell] { return s.from("", func(*block) bool { return true }) }

// from iterates over the cells from a key on, in the blocks that are wanted.
func (s *store) from(first string, wanted func(*block) bool) iter.Seq2[string, *cell] {
	return func(yield func(string, *cell) bool) {
		for _, b := range s.blocks[s.locate(first):] {
			if !wanted(b) {
				continue
			}
			for key, c := range b.cells.from(first) {
				if !yield(key, c) {
					return
				}
			}
		}
	}
}
