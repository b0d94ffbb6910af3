package multimaster

import (
	"math"
	"slices"

	"faultlab/nodes/pack"
)

// A cell is what a key holds. Cells are values: the elements of a list never change, so results may share them.
type cell struct {
	list  []int64
	value int64
	chain uint64 // hash of the list, element by element
	mark  uint64 // the mark of the last write; see feed.go
	n     uint64 // number of writes
}

func (c *cell) written(mark uint64) { c.mark, c.n = mark, c.n+1 }

// values returns the list without its spare capacity.
func (c *cell) values() []int64 { return slices.Clip(c.list) }

// append adds v to the list. The versions of a list share one array, in which 0 marks a free slot. A slot may have been taken
// by a program that only voted or then aborted. The list moves to a new array if that program appended another value.
func (t *touched) append(v int64) {
	c := &t.cell
	n := len(c.list)
	if n == cap(c.list) || !t.moved && (v == 0 || !slices.Contains([]int64{0, v}, c.list[:n+1][n])) {
		t.moved = true
		c.list = append(make([]int64, 0, n+min(n, 32)+n/8+4), c.list...)
	}
	if c.list = c.list[:n+1]; c.list[n] != v { // a reply that shares the slot may be being sent
		c.list[n] = v
	}
	c.chain = pack.Mix(c.chain ^ uint64(v))
}

// sum returns the cell's contribution to its range's checksum. An empty cell contributes 0, like an absent one.
func (c *cell) sum(key string) uint64 {
	if len(c.list) == 0 && c.value == 0 {
		return 0
	}
	return pack.Mix(pack.Mix(pack.Hash(key)^c.chain)^uint64(c.value)) + pack.Mix(pack.Mix(c.mark)^c.n^pack.Hash(key))
}

// A store holds the keys of one range. Its sum is a checksum of the content, independent of the order of updates.
type store struct {
	cells   map[string]*cell
	holds   func(key string) bool // reports whether a key belongs to this range
	epoch   uint64                // of the range
	mark    uint64                // the mark of the next write
	sum     uint64
	index   index
	touched []touched      `inspect:"-"` // scratch
	places  map[string]int `inspect:"-"` // by key: the position in touched, for those after the first fewKeys
}

// fewKeys is the number of keys up to which a linear search is faster than a map.
const fewKeys = 16

type touched struct {
	key   string
	cell  cell
	moved bool // this program has moved the list to an array of its own
}

// run executes the steps of a program that lie in this range. The results are indexed by step of the whole program, and are nil
// if no step has a result. If a condition fails, run changes nothing and returns the reason. If dry is set, it never changes
// anything.
func (s *store) run(ops []Op, dry bool) (results []Result, abort string) {
	return s.execute(ops, dry, true)
}

// execute is like run, but enforces the limits on integers, lists and results only if checked is set.
func (s *store) execute(ops []Op, dry, checked bool) (results []Result, abort string) {
	s.touched, s.places = s.touched[:0], nil
	size := 0
	for i := range ops {
		op := &ops[i]
		if op.F == Transfer {
			if abort = s.transfer(op, checked); abort != "" {
				return nil, abort
			}
			if s.epoch > 0 && s.holds(op.Key) {
				if results == nil {
					results = make([]Result, len(ops))
				}
				results[i].Epoch = s.epoch
			}
			continue
		}
		if !s.holds(op.Key) {
			continue
		}
		t := s.touch(op.Key)
		c := &t.cell
		if results == nil && (op.F == Read || op.F == Find || s.epoch > 0) {
			results = make([]Result, len(ops))
		}
		if s.epoch > 0 {
			results[i].Epoch = s.epoch
		}
		switch op.F {
		case Read:
			results[i].List, results[i].Int = c.values(), c.value
		case Find:
			results[i].Rows = s.find(op)
		case Append:
			if checked && len(c.list) >= listMax {
				return nil, abortList
			}
			t.append(op.Value)
			c.written(s.mark)
		case Write:
			c.value = op.Value
			c.written(s.mark)
		case CAS:
			if c.value != op.Old {
				return nil, AbortCAS + op.Key + abortDiffers
			}
			c.value = op.Value
			c.written(s.mark)
		default:
			return nil, "unknown step " + string(op.F)
		}
		if results != nil {
			size += resultSize(results[i].List, results[i].Rows)
		}
		if checked && size > resultsMax {
			return nil, abortResults
		}
	}
	if !dry {
		for i := range s.touched {
			s.checkWritten(&s.touched[i])
			s.put(s.touched[i].key, s.touched[i].cell)
		}
		s.index.flush()
	}
	return results, ""
}

func (s *store) transfer(op *Op, checked bool) (abort string) {
	if op.Value < 0 {
		return AbortNegative
	}
	if s.holds(op.Key) {
		c := &s.touch(op.Key).cell
		if c.value < op.Value {
			return AbortTransfer + op.Key + abortTooLittle
		}
		c.value -= op.Value
		c.written(s.mark)
	}
	if s.holds(op.To) {
		c := &s.touch(op.To).cell
		if checked && c.value > math.MaxInt64-op.Value {
			return AbortTransfer + op.To + abortTooMuch
		}
		c.value += op.Value
		c.written(s.mark)
	}
	return ""
}

// touch returns the program's private copy of a cell. The pointer is valid until the next call.
func (s *store) touch(key string) *touched {
	if t := s.copyOf(key); t != nil {
		return t
	}
	if len(s.touched) == fewKeys {
		s.places = map[string]int{}
	}
	if s.places != nil {
		s.places[key] = len(s.touched)
	}
	t := touched{key: key}
	if c := s.cells[key]; c != nil {
		t.cell = *c
	}
	s.touched = append(s.touched, t)
	return &s.touched[len(s.touched)-1]
}

// copyOf returns the program's private copy of a cell, or nil if the program has not touched the key.
func (s *store) copyOf(key string) *touched {
	for i := range min(len(s.touched), fewKeys) {
		if s.touched[i].key == key {
			return &s.touched[i]
		}
	}
	if i, found := s.places[key]; found {
		return &s.touched[i]
	}
	return nil
}

// put replaces a cell. The caller must flush the index before it searches, or puts the same key again.
func (s *store) put(key string, now cell) {
	c := s.cells[key]
	if c == nil {
		c = &cell{}
		s.cells[key] = c
	}
	s.sum += now.sum(key) - c.sum(key)
	if now.value != c.value {
		s.sum += s.index.put(Row{Key: key, Int: now.value}) - s.index.drop(Row{Key: key, Int: c.value})
	}
	*c = now
}

// keys returns the keys of a program that a range holds, each once, in the order of the program.
func keys(ops []Op, holds func(string) bool) []string {
	list := make([]string, 0, len(ops))
	later := map[string]bool{} // the keys after the first fewKeys
	add := func(key string) {
		if !holds(key) || slices.Contains(list[:min(len(list), fewKeys)], key) || later[key] {
			return
		}
		if len(list) >= fewKeys {
			later[key] = true
		}
		list = append(list, key)
	}
	for i := range ops {
		add(ops[i].Key)
		if ops[i].F == Transfer {
			add(ops[i].To)
		}
	}
	return list
}

func readOnly(ops []Op) bool {
	for i := range ops {
		if ops[i].F != Read && ops[i].F != Find {
			return false
		}
	}
	return true
}
