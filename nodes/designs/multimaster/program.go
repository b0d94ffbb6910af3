package multimaster

import (
	"math"
	"slices"
	"strings"

	"faultlab/nodes/pack"
)

func (c *cell) written(mark uint64) { c.mark, c.n = mark, c.n+1 }

// append adds v to the list. The versions of a list share one array, and a program that only votes or that aborts leaves
// its values in the spare capacity.
func (c *cell) append(v int64) {
	c.list = append(c.list, v)
	c.chain = pack.Mix(c.chain ^ uint64(v))
}

// fewKeys is the number of keys up to which a linear search is faster than a map.
const fewKeys = 16

// A touched is a program's private copy of a cell.
type touched struct {
	key    string
	cell   cell
	before cell
	stored *cell // set once the program has committed a write to the key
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
			if dry && len(c.list) > len(t.before.list) { // the next program overwrites the appended values
				results[i].List = slices.Clone(c.list)
			}
		case Find:
			results[i].Rows = s.find(op, checked)
		case Append:
			if checked && len(c.list) >= listMax {
				return nil, abortList
			}
			c.append(op.Value)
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
			s.commit(&s.touched[i])
		}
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
	if e := s.get(key); e.value != nil {
		t = touched{key: e.key, cell: *e.value, before: *e.value}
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

// commit stores a program's copy of a cell, if the program has written it.
func (s *store) commit(t *touched) {
	s.checkWritten(t)
	if t.cell.n == t.before.n {
		return
	}
	if t.before.n == 0 {
		t.key = strings.Clone(t.key) // it points into a log entry
	}
	t.cell.at = s.at
	t.stored = new(t.cell)
	s.put(t.key, t.stored)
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
