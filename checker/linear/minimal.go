package linear

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"time"

	"faultlab/checker/history"
)

// minimalSteps bounds the work of shrinking a counterexample: the operations that searches try, plus those examined outside
// of searches. If it runs out, the counterexample is valid but may not be minimal.
const minimalSteps = 20_000_000

// An explanation describes the failure of one object.
type explanation struct {
	example []Op    // they are not linearizable on their own
	cited   []Op    // for Report.Ops
	why     Finding // has the reason
	of      []Op    // the operations to which the positions in why refer
}

// unexplained is the reason of a failure for which neither a search nor an exact check has one.
const unexplained = "these operations have no order that respects real time"

// byExample returns the explanation that cites its whole counterexample.
func byExample(example []Op, why Finding) explanation {
	return explanation{example: example, cited: example, why: why, of: example}
}

// explained is like explain, but keeps the failure if explain panics. It then returns the finding's own operations and
// reason.
func (m *Model[S]) explained(part []Op, f Finding, b Budget) (e explanation) {
	defer func() {
		if what := recover(); what != nil {
			reason := cmp.Or(f.Reason, unexplained) + fmt.Sprintf(" (no smaller example was found: %v)", what)
			e = byExample(pick(part, f.Ops), Finding{Reason: reason})
		}
	}()
	if m.Binds == nil {
		return m.explainWithoutBinds(part, f, b)
	}
	return m.explain(part, f, b)
}

// explain finds a minimal counterexample for a failed object of a model with Binds. Removing any single operation would
// either make the rest linearizable or remove an operation that another depends on.
func (m *Model[S]) explain(part []Op, f Finding, b Budget) explanation {
	if len(f.Ops) > 0 && !f.closed {
		if some := m.related(part, f.Ops); len(some) < len(part) {
			w := newWorld(m, some, b)
			if set := w.all(); w.fails(set) {
				return m.tell(w.pick(w.shrink(set)), part, f, b)
			}
		}
	}
	w := newWorld(m, part, b)
	set := w.all()
	switch {
	case f.closed:
		set = f.Ops
	case f.cut:
		set = w.before(f)
	}
	return m.tell(w.pick(w.shrink(set)), part, f, b)
}

// refute looks for a small counterexample near the operation at which a search was stuck when it gave up. A candidate
// consists of that operation or an overlapping one, the last few operations called before its end, and all their
// dependencies. By the contract of Model.Binds, any such counterexample is valid: if a subset that includes all its
// dependencies is not linearizable, neither is the whole history.
func (m *Model[S]) refute(ops []Op, stuck int, b Budget) (Finding, bool) {
	if m.Binds == nil {
		return Finding{}, false
	}
	w := newWorld(m, ops, b)
	middle := []int{stuck} // and the operations that overlap it
	for i := range ops {
		if i != stuck && ops[i].Outcome == history.OK && ops[i].Call <= end(&ops[stuck]) && end(&ops[i]) >= ops[stuck].Call {
			middle = append(middle, i)
		}
	}
	middle = middle[:min(len(middle), refuted)]
	steps := 0
	for k := 1; k <= refuted && k < 2*len(ops); k *= 2 {
		for _, x := range middle {
			if steps > b.Steps {
				return Finding{}, false
			}
			n := sort.Search(len(ops), func(i int) bool { return ops[i].Call > end(&ops[x]) })
			set := []int{x}
			for i := max(0, n-k); i < n; i++ {
				if i != x {
					set = append(set, i)
				}
			}
			if set = w.closure(set); len(set) > len(ops)/2 {
				continue
			}
			f := m.search(w.pick(set), Budget{Steps: b.Steps / 16, States: b.States})
			steps += f.Steps + len(ops)/8
			if f.Verdict == history.Fail {
				return Finding{Verdict: history.Fail, Ops: set, Steps: steps, closed: true}, true
			}
		}
	}
	return Finding{}, false
}

// refuted limits the number of operations among or around which [Model.refute] looks for a counterexample.
const refuted = 256

// related returns the operations at the given positions and all operations that they may depend on. It does not build
// the full dependency index, a [world].
func (m *Model[S]) related(ops []Op, places []int) []Op {
	in := make([]bool, len(ops))
	for _, x := range places {
		in[x] = true
	}
	wanted := map[string]bool{}
	want := func(i int) bool {
		_, needs := m.Binds(ops[i].In, ops[i].known())
		more := false
		for _, t := range needs {
			more = more || !wanted[t]
			wanted[t] = true
		}
		return more
	}
	more := false
	for _, x := range places {
		more = want(x) || more
	}
	for more {
		more = false
		for i := range ops {
			if in[i] {
				continue
			}
			gives, _ := m.Binds(ops[i].In, ops[i].known())
			in[i] = (len(gives) > 0 && wanted[Everything]) || slices.ContainsFunc(gives, func(g string) bool { return wanted[g] })
			if in[i] {
				more = want(i) || more
			}
		}
	}
	var some []Op
	for i, yes := range in {
		if yes {
			some = append(some, ops[i])
		}
	}
	return some
}

// A world holds the operations of one object and their dependencies.
type world[S comparable] struct {
	m      *Model[S]
	ops    []Op
	budget Budget // for one check
	left   int    // steps left for all checks

	gives, needs   [][]int32 // by operation: its effects and needs, as numbers
	givers, takers [][]int32 // by effect: the operations that give and need it, in call order

	recent *recent   // set if the model overwrites
	actual *found[S] // if not nil, the failure of ops that a subset must repeat
}

func newWorld[S comparable](m *Model[S], ops []Op, b Budget) *world[S] {
	w := &world[S]{m: m, ops: ops, budget: b, left: min(minimalSteps, 4*b.Steps)}
	w.gives, w.needs = make([][]int32, len(ops)), make([][]int32, len(ops))
	if m.Binds == nil {
		return w
	}
	number := map[string]int32{}
	things := func(names []string) []int32 {
		var all []int32
		for _, name := range names {
			t, ok := number[name]
			if !ok {
				t = int32(len(number))
				number[name] = t
				w.givers, w.takers = append(w.givers, nil), append(w.takers, nil)
			}
			all = append(all, t)
		}
		return all
	}
	for i := range ops {
		gives, needs := m.Binds(ops[i].In, ops[i].known())
		if len(gives) > 0 {
			gives = append(slices.Clip(gives), Everything)
		}
		w.gives[i], w.needs[i] = things(gives), things(needs)
		for _, t := range w.gives[i] {
			w.givers[t] = append(w.givers[t], int32(i))
		}
		for _, t := range w.needs[i] {
			w.takers[t] = append(w.takers[t], int32(i))
		}
	}
	if m.Overwrites {
		w.recent = newRecent(ops, w.gives, w.givers, w.needs)
	}
	return w
}

// reach marks the operations that are transitively reachable from the given starting operations. The table things maps
// an operation to its effects, and the table ops maps an effect to operations.
func (w *world[S]) reach(from []int, things, ops [][]int32) []bool {
	in, known := make([]bool, len(w.ops)), make([]bool, len(ops))
	queue := slices.Clone(from)
	for _, x := range from {
		in[x] = true
	}
	for len(queue) > 0 {
		x := queue[len(queue)-1]
		queue = queue[:len(queue)-1]
		for _, t := range things[x] {
			if known[t] {
				continue
			}
			known[t] = true
			for _, g := range ops[t] {
				if !in[g] {
					in[g] = true
					queue = append(queue, int(g))
				}
			}
		}
	}
	return in
}

// closure returns the set and all its dependencies, in order.
func (w *world[S]) closure(set []int) []int {
	var in []bool
	if w.recent != nil {
		in = w.recent.closure(set)
	} else {
		in = w.reach(set, w.needs, w.givers)
	}
	var all []int
	for x, yes := range in {
		if yes {
			all = append(all, x)
		}
	}
	return all
}

// without returns the first set of operations minus the second, and minus all operations that depend on the second.
func (w *world[S]) without(set, piece []int) []int {
	var out func(x int) bool
	if w.recent != nil {
		gone := w.recent.without(set, piece)
		out = func(x int) bool { return gone[x] }
	} else {
		gone := w.reach(piece, w.gives, w.takers)
		out = func(x int) bool { return gone[x] }
	}
	var rest []int
	for _, x := range set {
		if !out(x) {
			rest = append(rest, x)
		}
	}
	return rest
}

func (w *world[S]) all() []int {
	all := make([]int, len(w.ops))
	for i := range all {
		all[i] = i
	}
	return all
}

func (w *world[S]) pick(set []int) []Op { return pick(w.ops, set) }

// pick returns the operations at the given positions.
func pick(ops []Op, set []int) []Op {
	picked := make([]Op, len(set))
	for i, x := range set {
		picked[i] = ops[x]
	}
	return picked
}

// fails reports whether a set of operations is not linearizable, and repeats w.actual. It returns false once the step
// budget is exhausted.
func (w *world[S]) fails(set []int) bool {
	if w.left <= 0 {
		return false
	}
	b := w.budget
	b.Steps = min(b.Steps, w.left)
	if w.actual != nil {
		f := w.m.search(w.pick(set), b)
		w.left -= f.Steps + len(set)
		return f.repeats(set, w.actual)
	}
	v := judge(w.m, w.pick(set), b)
	w.left -= v.Steps + len(set)
	return v.Verdict == history.Fail
}

// before drops the operations that were called after the search got stuck. Operations in progress at that time are first
// tried as unknown, so that they need not depend on later operations. Any set that fails this way also fails with the real
// outcomes.
func (w *world[S]) before(f Finding) []int {
	n, _ := slices.BinarySearchFunc(w.ops, f.until, func(o Op, t time.Duration) int {
		if o.Call <= t {
			return -1
		}
		return 1
	})
	early := slices.Clone(w.ops[:n])
	for i := range early {
		if end(&early[i]) > f.until {
			early[i].Outcome, early[i].Out = history.Unknown, nil
		}
	}
	past := newWorld(w.m, early, w.budget)
	all := past.all()
	for k := 8; ; k *= 2 {
		set := all
		if k < len(all) {
			set = past.closure(all[len(all)-k:])
		}
		if past.fails(set) {
			set = w.closure(past.shrink(set))
			if w.fails(set) {
				return set
			}
			return w.all()
		}
		if k >= len(all) {
			return w.all()
		}
	}
}

// shrink removes operations, together with their dependents, as long as the rest still fails. It tries large pieces first and
// then single operations, until none can be removed or the steps run out.
func (w *world[S]) shrink(set []int) []int {
	for piece := (len(set) + 1) / 2; piece > 1; piece = (min(piece, len(set)) + 1) / 2 {
		for at := 0; at < len(set) && w.left > 0; {
			smaller := w.without(set, set[at:min(at+piece, len(set))])
			if len(smaller) > 0 && w.fails(smaller) {
				set = smaller
			} else {
				at += piece
			}
		}
		if piece == 2 {
			break
		}
	}
	for again := true; again; {
		again = false
		for at := len(set) - 1; at >= 0 && w.left > 0; at-- {
			if at >= len(set) {
				continue
			}
			smaller := w.without(set, set[at:at+1])
			if len(smaller) > 0 && w.fails(smaller) {
				set, again = smaller, true
			}
		}
	}
	return set
}
