package multimaster

import (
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
func (c *cell) append(v int64) {
	n := len(c.list)
	if n == cap(c.list) || v == 0 || c.list[:n+1][n] != 0 && c.list[:n+1][n] != v {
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
	touched []touched `inspect:"-"` // scratch
}

type touched struct {
	key  string
	cell cell
}

// run executes the steps of a program that lie in this range. The results are indexed by step of the whole program, and are nil
// if no step has a result. If a condition fails, run changes nothing and returns the reason. If dry is set, it never changes
// anything.
func (s *store) run(ops []Op, dry bool) (results []Result, abort string) {
	s.touched = s.touched[:0]
	for i := range ops {
		op := &ops[i]
		if op.F == Transfer {
			if abort = s.transfer(op); abort != "" {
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
		c := s.touch(op.Key)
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
			c.append(op.Value)
			c.written(s.mark)
		case Write:
			c.value = op.Value
			c.written(s.mark)
		case CAS:
			if c.value != op.Old {
				return nil, AbortCAS + op.Key + " holds another value"
			}
			c.value = op.Value
			c.written(s.mark)
		default:
			return nil, "unknown step " + string(op.F)
		}
	}
	if !dry {
		for i := range s.touched {
			s.checkWritten(&s.touched[i])
			s.put(s.touched[i].key, s.touched[i].cell)
		}
	}
	return results, ""
}

func (s *store) transfer(op *Op) (abort string) {
	if op.Value < 0 {
		return AbortNegative
	}
	if s.holds(op.Key) {
		c := s.touch(op.Key)
		if c.value < op.Value {
			return AbortTransfer + op.Key + " holds too little"
		}
		c.value -= op.Value
		c.written(s.mark)
	}
	if s.holds(op.To) {
		c := s.touch(op.To)
		c.value += op.Value
		c.written(s.mark)
	}
	return ""
}

// touch returns the program's private copy of a cell. The pointer is valid until the next call.
func (s *store) touch(key string) *cell {
	for i := range s.touched {
		if s.touched[i].key == key {
			return &s.touched[i].cell
		}
	}
	t := touched{key: key}
	if c := s.cells[key]; c != nil {
		t.cell = *c
	}
	s.touched = append(s.touched, t)
	return &s.touched[len(s.touched)-1].cell
}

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
	add := func(key string) {
		if holds(key) && !slices.Contains(list, key) {
			list = append(list, key)
		}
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
