package linear

import (
	"math"
	"slices"
	"time"

	"faultlab/checker/history"
)

// The search is that of Wing and Gong ("Testing and Verifying Concurrent Objects", 1993), with Lowe's cache of visited states
// ("Testing for linearizability", 2017). To "place" an operation is to linearize it. These rules keep states small and
// choices few:
//   - The search proceeds in stages, one per return. In stage i, all operations that returned earlier are placed, and the
//     next one to return, the due operation, must be placed. A search state consists of the stage, the object's state, and
//     one bit per pending operation that says whether it is placed. An operation holds its bit, called a lane, from its call
//     to its return. States are stored and compared in full, so no result depends on a hash.
//   - A read-only operation (one that gives nothing, see Model.Binds) is placed as soon as it is possible, and is not
//     reconsidered: any valid order that places it later stays valid with it here. This holds for a read, but not for a write
//     of the current value, which may be needed later.
//   - Among equal pending operations, only the first to return is tried. Among equal unknown operations, only the first
//     called is tried. Swapping two such operations keeps an order valid.
//   - An unknown operation that nothing depends on (see Model.Binds) is dropped, because any order is as valid without it.
//   - An unknown operation is never followed directly by an operation that leads to the same state without it. Such an
//     order stays valid without the unknown operation. Otherwise n unknown writes would be tried in all 2^n combinations.
//   - The search backtracks immediately if the due operation is impossible, and would stay impossible even if the pending
//     operations could be repeated any number of times.
//   - The due operation is tried first, then operations that make it possible, then the others by deadline, and then the
//     unknown ones.

// The type found holds the result of a search, with details about where the search stopped.
type found[S comparable] struct {
	Finding
	stuck int          // unless it passed: position in ops of the operation that the longest orders could not place
	ways  []deadEnd[S] // unless it passed: some of the states in which that operation was rejected
}

// A deadEnd is a state of the object in which the model rejected the next operation to return.
type deadEnd[S comparable] struct {
	state S
	last  int // position in ops of the operation that last changed the object, or -1
}

const (
	refused  = -1 // in a transition: the operation is not possible here
	unasked  = -2
	branches = -3 // this and lower: one of several successors, in searcher.many
)

type searcher[S comparable] struct {
	m   *Model[S]
	ops []Op // in the order of Call

	returns []int32 // operations that returned, in that order
	called  []int32 // for each return, how many operations had been called by then
	rank    []int32 // an operation's index in returns; math.MaxInt32 for an unknown one
	lane    []int32
	words   int    // 64 lanes in a word
	skip    []bool // unknown operations that nothing depends on
	ties    *ties  // nil if there are none
	focus   *focus // nil unless the model is a joint one

	class  []int32 // operations of one class are equal
	sample []int32 // an operation of each class
	pure   []bool  // by class: read-only
	states []S
	number map[S]int32
	bulk   int       // the extra states that long string states count as
	rows   [][]int32 // cached transitions, by state and class
	room   int       // how many more transitions may be cached
	many   [][]int32 // successors of branching transitions

	// The current position of the search.
	stage   int
	state   int32
	entered int32
	done    []uint64 // by lane
	pending []int32  // called and not yet passed, placed or not, by deadline; the first is due
	open    []int32  // unknown ones, by call
	trail   []int32  // the undo log: a placed operation, or left for a passed stage
	frames  []frame
	choices []choice
	tried   []int32 // by class: the node that it was last tried in
	node    int32
	scratch []int32

	seen  seenSet
	steps int

	far  int // the furthest stage
	ways []deadEnd[S]
}

type frame struct {
	state              int32
	trail, first, next int32 // length of trail, and bounds in choices
	chosen             int32 // the operation that is being tried
}

type choice struct{ op, state int32 }

const left = -1

// stateBytes charges long string states to the budget: every stateBytes bytes count as one more stored state.
const stateBytes = 256

// search decides one object. ops holds no failed operation and is in the order of Call.
func (m *Model[S]) search(ops []Op, b Budget) found[S] {
	s := newSearcher(m, ops)
	verdict, reason := s.run(b)
	f := found[S]{Verdict: verdict, Reason: reason, Steps: s.steps, stuck: -1}
	if verdict != history.Pass {
		f.stuck, f.ways = int(s.returns[s.far]), s.ways
		f.until = end(&ops[f.stuck])
		f.cut = verdict == history.Fail
	}
	return f
}

func newSearcher[S comparable](m *Model[S], ops []Op) *searcher[S] {
	n := len(ops)
	s := &searcher[S]{m: m, ops: ops, rank: make([]int32, n), lane: make([]int32, n), skip: idle(m, ops)}
	s.returns = make([]int32, 0, n)
	for i := range ops {
		s.rank[i] = math.MaxInt32
		if ops[i].Outcome != history.Unknown {
			s.returns = append(s.returns, int32(i))
		}
	}
	slices.SortFunc(s.returns, func(a, b int32) int {
		if d := end(&ops[a]) - end(&ops[b]); d != 0 {
			return sign(d)
		}
		return int(a - b)
	})
	s.called = make([]int32, len(s.returns))
	var free []int32
	lanes, c := int32(0), int32(0)
	for r, x := range s.returns {
		s.rank[x] = int32(r)
		for ; int(c) < n && ops[c].Call <= end(&ops[x]); c++ {
			switch k := len(free); {
			case s.skip != nil && s.skip[c]:
			case k > 0:
				s.lane[c], free = free[k-1], free[:k-1]
			default:
				s.lane[c] = lanes
				lanes++
			}
		}
		s.called[r] = c
		free = append(free, s.lane[x])
	}
	s.ties, s.focus = newTies(ops), newFocus(m.part, ops)
	s.words = max(1, int(lanes+63)/64)
	s.done = make([]uint64, s.words)
	s.classify()
	s.number = map[S]int32{}
	if 2*len(s.sample) < n { // otherwise the cache would rarely be hit
		s.room = 1 << 22
	}
	s.seen.width = 1 + s.words
	s.state = s.intern(m.Init)
	return s
}

// end returns the end time of a returned operation. An operation that returned before its call is treated as instantaneous.
func end(o *Op) time.Duration { return max(o.Call, o.Return) }

func sign(d time.Duration) int {
	if d < 0 {
		return -1
	}
	return 1
}

// inOrder returns the operations that did not fail, in call order.
func inOrder(ops []Op) []Op {
	sorted, failed := true, 0
	for i := range ops {
		if ops[i].Outcome == history.Failed {
			failed++
		}
		sorted = sorted && (i == 0 || ops[i-1].Call <= ops[i].Call)
	}
	if sorted && failed == 0 {
		return ops
	}
	order := make([]int32, 0, len(ops)-failed)
	for i := range ops {
		if ops[i].Outcome != history.Failed {
			order = append(order, int32(i))
		}
	}
	if !sorted {
		slices.SortFunc(order, func(a, b int32) int {
			if d := ops[a].Call - ops[b].Call; d != 0 {
				return sign(d)
			}
			return int(a - b)
		})
	}
	kept := make([]Op, len(order))
	for i, x := range order {
		kept[i] = ops[x]
	}
	return kept
}

func (s *searcher[S]) intern(state S) int32 {
	n, ok := s.number[state]
	if !ok {
		n = int32(len(s.states))
		s.number[state] = n
		if text, ok := any(state).(string); ok {
			s.bulk += len(text) / stateBytes
		}
		s.states = append(s.states, state)
		s.rows = append(s.rows, nil)
	}
	return n
}

// after returns the state that an operation of equivalence class c leads to from the given state. It returns [refused]
// if the operation is impossible, and a value <= [branches] if there are several successors.
func (s *searcher[S]) after(state, c int32) int32 {
	s.steps++
	row := s.rows[state]
	if row == nil {
		if s.room < len(s.sample) {
			return s.ask(state, c)
		}
		s.room -= len(s.sample)
		row = make([]int32, len(s.sample))
		for i := range row {
			row[i] = unasked
		}
		s.rows[state] = row
	}
	t := row[c]
	if t == unasked {
		t = s.ask(state, c)
		row[c] = t
	}
	return t
}

// ask computes a transition by calling the model.
func (s *searcher[S]) ask(state, c int32) int32 {
	o := &s.ops[s.sample[c]]
	if s.m.Branch == nil {
		next, err := s.m.Step(s.states[state], o.In, o.known())
		if err != nil {
			return refused
		}
		return s.intern(next)
	}
	all, err := s.m.Branch(s.states[state], o.In, o.known())
	if err != nil || len(all) == 0 {
		return refused
	}
	var next []int32
	for _, a := range all {
		if n := s.intern(a); !slices.Contains(next, n) {
			next = append(next, n)
		}
	}
	if len(next) == 1 {
		return next[0]
	}
	s.many = append(s.many, next)
	return branches - int32(len(s.many)-1)
}

func (s *searcher[S]) placed(op int32) bool {
	l := s.lane[op]
	return s.done[l>>6]&(1<<(l&63)) != 0
}

func (s *searcher[S]) flip(op int32) {
	l := s.lane[op]
	s.done[l>>6] ^= 1 << (l & 63)
}

// enter starts a stage of the search: it makes available the operations that were called before the next return in the
// history.
func (s *searcher[S]) enter() {
	for ; s.entered < s.called[s.stage]; s.entered++ {
		x := s.entered
		if s.rank[x] == math.MaxInt32 {
			if s.skip == nil || !s.skip[x] {
				s.open = append(s.open, x)
			}
			continue
		}
		s.pending = append(s.pending, x)
		at := len(s.pending) - 1
		for ; at > 0 && s.rank[s.pending[at-1]] > s.rank[x]; at-- {
			s.pending[at] = s.pending[at-1]
		}
		s.pending[at] = x
	}
}

// pass advances the search past the next return in the history. The returning operation must already be linearized.
func (s *searcher[S]) pass() {
	s.flip(s.pending[0])
	s.pending = s.pending[:copy(s.pending, s.pending[1:])]
	s.trail = append(s.trail, left)
	s.stage++
	if s.stage < len(s.returns) {
		s.enter()
	}
}

// unpass undoes [searcher.pass] when the search backtracks.
func (s *searcher[S]) unpass() {
	s.stage--
	for s.entered > s.called[s.stage] {
		s.entered--
		x := s.entered
		if s.rank[x] == math.MaxInt32 {
			if s.skip == nil || !s.skip[x] {
				s.open = s.open[:len(s.open)-1]
			}
			continue
		}
		at := slices.Index(s.pending, x)
		s.pending = append(s.pending[:at], s.pending[at+1:]...)
	}
	s.pending = append(s.pending, 0)
	copy(s.pending[1:], s.pending)
	s.pending[0] = s.returns[s.stage]
	s.flip(s.pending[0])
}

func (s *searcher[S]) undo(trail int32) {
	for int32(len(s.trail)) > trail {
		last := s.trail[len(s.trail)-1]
		s.trail = s.trail[:len(s.trail)-1]
		if last == left {
			s.unpass()
		} else {
			s.flip(last)
		}
	}
}

// settle linearizes all read-only operations that are possible, and advances the search past the returns of linearized
// operations. It reports whether the search is complete, with all returned operations linearized.
func (s *searcher[S]) settle() bool {
	fresh := int32(0) // operations before this one have been tried in this state
	for {
		for _, x := range s.pending {
			if x >= fresh && s.pure[s.class[x]] && !s.placed(x) && s.free(x) && s.after(s.state, s.class[x]) != refused {
				s.flip(x)
				s.trail = append(s.trail, x)
			}
		}
		fresh = s.entered
		if !s.placed(s.pending[0]) {
			return false
		}
		for s.placed(s.pending[0]) {
			s.pass()
			if s.stage == len(s.returns) {
				return true
			}
		}
	}
}

// expand lists the choices at the current search node, with the most promising choice last.
func (s *searcher[S]) expand() {
	s.node++
	due := s.pending[0]
	enabled := s.after(s.state, s.class[due]) != refused
	from := len(s.choices)
	hopeless := !enabled && !s.within(due)
	s.refocus(due, hopeless)
	if hopeless {
		s.frames = append(s.frames, frame{state: s.state, trail: int32(len(s.trail)), first: int32(from), next: int32(from)})
		return
	}
	helpers := 0 // how many of the choices make the due operation possible
	before, unobserved := s.beforeUnobserved()
	for _, group := range [2][]int32{s.pending, s.open} {
		for _, x := range group {
			c := s.class[x]
			if s.placed(x) || !s.free(x) || s.focus.excludes(x) || s.tried[c] == s.node && !s.ties.leads(x) {
				continue
			}
			s.tried[c] = s.node
			t := s.after(s.state, c)
			if t == refused || s.pure[c] || (t == s.state && s.rank[x] == math.MaxInt32) {
				continue
			}
			if unobserved && t >= 0 && s.after(before, c) == t {
				continue
			}
			one := [1]int32{t}
			next := one[:]
			if t <= branches {
				next = s.many[branches-t]
			}
			for _, t := range next {
				s.choices = append(s.choices, choice{x, t})
				if !enabled && x != due && s.after(t, s.class[due]) != refused {
					h := from + helpers
					made := s.choices[len(s.choices)-1]
					copy(s.choices[h+1:], s.choices[h:])
					s.choices[h] = made
					helpers++
				}
			}
		}
	}
	slices.Reverse(s.choices[from:])
	s.frames = append(s.frames, frame{state: s.state, trail: int32(len(s.trail)), first: int32(from), next: int32(len(s.choices))})
}

// beforeUnobserved reports whether the last placed operation is an unknown one, and returns the state before it. The
// result is false in a joint model, where the focus may have excluded a choice in that state.
func (s *searcher[S]) beforeUnobserved() (state int32, unobserved bool) {
	if len(s.frames) == 0 || s.focus != nil {
		return 0, false
	}
	last := &s.frames[len(s.frames)-1]
	return last.state, s.rank[last.chosen] == math.MaxInt32 && len(s.trail) == int(last.trail)+1
}

// within reports whether the next operation to return may still become possible: whether the available operations, each
// repeated any number of times, can reach a state that accepts it. The result is true if there are too many states to
// examine.
func (s *searcher[S]) within(due int32) bool {
	reached := append(s.scratch[:0], s.state)
	defer func() { s.scratch = reached }()
	for i := 0; i < len(reached); i++ {
		for _, group := range [2][]int32{s.pending, s.open} {
			for _, x := range group {
				if s.pure[s.class[x]] || s.placed(x) || !s.focus.together(x, due) {
					continue
				}
				t := s.after(reached[i], s.class[x])
				if t == refused {
					continue
				}
				if t <= branches || len(reached) == statesAhead {
					return true
				}
				if slices.Contains(reached, t) {
					continue
				}
				if s.after(t, s.class[due]) != refused {
					return true
				}
				reached = append(reached, t)
			}
		}
	}
	return false
}

const statesAhead = 16

// remark records the dead ends at the furthest point that the search has reached, for the explanation of a failure.
func (s *searcher[S]) remark() {
	if s.stage > s.far {
		s.far, s.ways = s.stage, s.ways[:0]
	}
	if s.stage < s.far || len(s.ways) == waysTold {
		return
	}
	way := deadEnd[S]{state: s.states[s.state], last: -1}
	if n := len(s.frames); n > 0 && s.focus.together(s.frames[n-1].chosen, s.pending[0]) {
		way.last = int(s.frames[n-1].chosen)
	}
	for _, w := range s.ways {
		if w.state == way.state {
			return
		}
	}
	s.ways = append(s.ways, way)
}

const waysTold = 3

// run searches until it has a verdict or the budget runs out.
func (s *searcher[S]) run(b Budget) (history.Verdict, string) {
	if len(s.returns) == 0 {
		return history.Pass, ""
	}
	s.enter()
	for turn := 0; ; turn++ {
		if turn%1024 == 1023 {
			if why := b.over(); why != "" {
				return history.Undetermined, why
			}
		}
		if s.settle() {
			return history.Pass, ""
		}
		if s.unseen() {
			s.remark()
			s.expand()
		}
		if s.steps > b.Steps {
			return history.Undetermined, spent("operations tried", b.Steps, s.stage, len(s.returns))
		}
		if s.seen.n+s.focus.stored()+len(s.states)+s.bulk > b.States {
			return history.Undetermined, spent("search states", b.States, s.stage, len(s.returns))
		}
		for {
			if len(s.frames) == 0 {
				return history.Fail, ""
			}
			f := &s.frames[len(s.frames)-1]
			s.undo(f.trail)
			s.state = f.state
			if s.focus.skips() {
				f.next, s.choices = f.first, s.choices[:f.first]
			}
			if f.next > f.first {
				f.next--
				c := s.choices[f.next]
				s.choices = s.choices[:f.next]
				s.flip(c.op)
				s.trail = append(s.trail, c.op)
				s.state, f.chosen = c.state, c.op
				break
			}
			s.frames = s.frames[:len(s.frames)-1]
			s.focus.leave()
		}
	}
}
