package linear

import (
	"slices"

	"faultlab/checker/history"
)

// A sweep decides an object stage by stage, without backtracking. It suits an opaque model with many unknown
// operations, where the depth-first search tries every set of unknown operations whose effects cancel.
//
// An unknown operation never has to be placed. So of two configurations with the same state and the same returned
// operations, the sweep drops one that has used at least as many unknown operations of every class.
type sweep[S comparable] struct {
	*searcher[S]
	unknown [][]int32     // the unknown operations that were called so far, grouped by class
	group   map[int32]int // the index in unknown, by class
	grouped int           // how many of searcher.open are in unknown
}

// A configuration is the search state that one partial linearization leads to.
type configuration struct {
	situation
	used []int32 // how many of each group of unknown operations are placed; missing counts are 0
	cost int     // the sum of used
	last int32   // the operation that was placed last, or -1
}

type situation struct {
	state  int32
	placed uint64 // bit i is set if pending[i] is placed
}

// maxPending is the number of overlapping operations that situation.placed can hold.
const maxPending = 64

// sweep checks one object, as [Model.search] does. ok is false if too many operations overlap, or if some are tied: see
// [Op.tied].
func (m *Model[S]) sweep(ops []Op, b Budget) (f found[S], ok bool) {
	s := sweep[S]{searcher: newSearcher(m, ops), group: map[int32]int{}}
	if s.ties != nil {
		return f, false
	}
	f.Verdict, f.stuck = history.Pass, -1
	front := []configuration{{state: s.state, last: -1}}
	for ; s.stage < len(s.returns); s.stage++ {
		before := slices.Clone(s.pending)
		if s.enter(); len(s.pending) > maxPending {
			return f, false
		}
		s.admit(front, before)
		next, why := s.advance(front, b)
		if f.Steps = s.steps; why != "" {
			f.Verdict, f.Reason = history.Undetermined, why
			break
		}
		if len(next) == 0 {
			f.Verdict, f.stuck, f.ways = history.Fail, int(s.pending[0]), s.deadEnds(front)
			break
		}
		front, s.pending = next, s.pending[1:]
	}
	return f, true
}

// admit registers the operations that [searcher.enter] has just added. The parameter before lists the operations that
// were already pending.
func (s *sweep[S]) admit(front []configuration, before []int32) {
	for i := range front {
		old := front[i].placed
		front[i].placed = 0
		for j, x := range before {
			front[i].placed |= ((old >> j) & 1) << slices.Index(s.pending, x)
		}
	}
	for _, x := range s.open[s.grouped:] {
		g, known := s.group[s.class[x]]
		if !known {
			g, s.group[s.class[x]], s.unknown = len(s.unknown), len(s.unknown), append(s.unknown, nil)
		}
		s.unknown[g] = append(s.unknown[g], x)
	}
	s.grouped = len(s.open)
}

// advance returns the configurations in which the next operation to return is linearized, with that operation's bit
// removed. The result why is set if the budget runs out.
func (s *sweep[S]) advance(front []configuration, b Budget) (next []configuration, why string) {
	// Configurations are visited by rising cost, so a later one never dominates an earlier one.
	var byCost [][]configuration
	push := func(c configuration) {
		for len(byCost) <= c.cost {
			byCost = append(byCost, nil)
		}
		byCost[c.cost] = append(byCost[c.cost], c)
	}
	for _, c := range front {
		push(c)
	}
	visited, stored := map[situation][][]int32{}, 0
	for cost := 0; cost < len(byCost); cost++ {
		for i := 0; i < len(byCost[cost]); i++ {
			c := byCost[cost][i]
			stored += 1 + len(c.used)/8
			s.steps += len(visited[c.situation])
			switch {
			case s.steps > b.Steps:
				return nil, spent("operations tried", b.Steps, s.stage, len(s.returns))
			case stored+len(s.states)+s.bulk > b.States:
				return nil, spent("search states", b.States, s.stage, len(s.returns))
			case i%1024 == 0 && b.over() != "":
				return nil, b.over()
			case slices.ContainsFunc(visited[c.situation], c.usesAll):
				continue
			}
			if visited[c.situation] = append(visited[c.situation], c.used); c.placed&1 == 0 {
				s.extend(c, push)
			} else {
				c.placed >>= 1
				next = append(next, c)
			}
		}
	}
	return next, ""
}

// usesAll reports whether c has linearized at least used[g] operations with unknown outcomes from each group g.
func (c configuration) usesAll(used []int32) bool {
	for g, n := range used {
		if n > 0 && (g >= len(c.used) || n > c.used[g]) {
			return false
		}
	}
	return true
}

// extend invokes the callback with each configuration that follows from c by linearizing one more operation.
func (s *sweep[S]) extend(c configuration, push func(configuration)) {
	for i, x := range s.pending {
		if c.placed>>i&1 == 0 {
			for _, state := range s.successors(c.state, x) {
				push(configuration{situation{state, c.placed | 1<<i}, c.used, c.cost, x})
			}
		}
	}
	for g, group := range s.unknown {
		n := 0
		if g < len(c.used) {
			n = int(c.used[g])
		}
		if n == len(group) {
			continue
		}
		for _, state := range s.successors(c.state, group[n]) {
			if state != c.state {
				used := make([]int32, len(s.unknown))
				copy(used, c.used)
				used[g]++
				push(configuration{situation{state, c.placed}, used, c.cost + 1, group[n]})
			}
		}
	}
}

// successors returns the states that an operation may lead to. The slice is valid until the next call.
func (s *sweep[S]) successors(state, op int32) []int32 {
	switch t := s.after(state, s.class[op]); {
	case t == refused:
		return nil
	case t <= branches:
		return s.many[branches-t]
	default:
		s.scratch = append(s.scratch[:0], t)
		return s.scratch
	}
}

// deadEnds returns the first few different states of the configurations.
func (s *sweep[S]) deadEnds(front []configuration) (ways []deadEnd[S]) {
	for _, c := range front {
		state := s.states[c.state]
		if len(ways) < waysTold && !slices.ContainsFunc(ways, func(w deadEnd[S]) bool { return w.state == state }) {
			ways = append(ways, deadEnd[S]{state, int(c.last)})
		}
	}
	return ways
}
