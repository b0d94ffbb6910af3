package linear

import (
	"cmp"
	"slices"
	"sort"

	"faultlab/checker/history"
)

// This file keeps the states that only shrinking produced out of the reason of a failure. Without its writes, any
// register holds its initial value, so a stale read would look like a loss of all data.

// shrunkWithoutBinds is the number of operations before a failure among which a model without Binds gets a
// counterexample. A state that depends on more operations, such as a count, has no counterexample that is worth reading.
const shrunkWithoutBinds = 64

// ofExampleOnly ends a reason whose states cannot be compared with those of the whole history.
const ofExampleOnly = "; this state counts only the operations of the counterexample"

// explainWithoutBinds explains a failure of a model whose dependencies are unknown. It removes operations only as long
// as the rest repeats the failure of the whole object.
func (m *Model[S]) explainWithoutBinds(part []Op, f Finding, b Budget) explanation {
	actual, searched := f.actual.(found[S])
	if !searched {
		if len(f.Ops) > 0 { // an exact check has its own counterexample
			example := pick(part, slices.Compact(slices.Sorted(slices.Values(f.Ops))))
			return byExample(example, Finding{Reason: cmp.Or(f.Reason, unexplained)})
		}
		actual = m.search(part, b)
		if actual.Verdict != history.Fail {
			return byExample(part, Finding{Reason: cmp.Or(f.Reason, unexplained)})
		}
	}
	var why Finding
	why.Reason, why.named, why.keys = m.words(part, actual, true)
	called := sort.Search(len(part), func(i int) bool { return part[i].Call > actual.until })
	w := newWorld(m, part, b)
	w.actual = &actual
	set := slices.Concat(why.named, w.all()[max(0, called-shrunkWithoutBinds):called])
	slices.Sort(set)
	set = slices.Compact(set)
	if !w.fails(set) {
		return explanation{example: part[:called], cited: pick(part, around(part, actual)), why: why, of: part}
	}
	small := w.pick(w.shrink(set))
	why.Reason, why.named, why.keys = m.words(small, m.search(small, b), false)
	return byExample(small, why)
}

// repeats reports whether f, the result for the operations at the positions in set, is the failure of the whole object.
// The same operation must be impossible, and only in states that the same operations led to.
func (f *found[S]) repeats(set []int, actual *found[S]) bool {
	if f.Verdict != history.Fail || set[f.stuck] != actual.stuck {
		return false
	}
	return !slices.ContainsFunc(f.ways, func(way deadEnd[S]) bool {
		if way.last >= 0 {
			way.last = set[way.last]
		}
		return !slices.Contains(actual.ways, way)
	})
}

// tell explains the finding f about the operations part by a minimal counterexample. Binds keeps the causes of each
// output in it, but not the state that rejects a wrong output. If that state differs, the reason has the actual one.
func (m *Model[S]) tell(small, part []Op, f Finding, b Budget) explanation {
	if v := judge(m, small, b); v.Verdict == history.Fail && v.Reason != "" {
		return byExample(small, v.Finding)
	}
	s := m.search(small, b)
	if s.Verdict != history.Fail {
		return byExample(small, Finding{Reason: cmp.Or(f.Reason, unexplained)})
	}
	s.Reason, s.named, s.keys = m.words(small, s, false)
	e := byExample(small, s.Finding)
	initial := slices.ContainsFunc(s.ways, func(way deadEnd[S]) bool { return way.last < 0 })
	if len(small) == len(part) || m.Overwrites && !initial { // an overwrite leads to the same state in any history
		return e
	}
	actual, searched := f.actual.(found[S])
	switch stuck := &small[s.stuck]; {
	case !searched || part[actual.stuck].Index != stuck.Index:
		e.why.Reason += ofExampleOnly
	case !m.objectsAlike(stuck, s.ways, actual.ways):
		e.why.Reason, e.why.named, e.why.keys = m.words(part, actual, true)
		e.of = part
		cited := map[int]bool{}
		for _, o := range slices.Concat(small, pick(part, e.why.named)) {
			cited[o.Index] = true
		}
		e.cited = slices.DeleteFunc(slices.Clone(part), func(o Op) bool { return !cited[o.Index] })
	}
	return e
}

// objectsAlike reports whether each of the ways rejects o as one of the actual ways does. Their states may differ in
// parts that o does not observe.
func (m *Model[S]) objectsAlike(o *Op, ways, actual []deadEnd[S]) bool {
	for _, way := range ways {
		objection := m.objection(way.state, o)
		if !slices.ContainsFunc(actual, func(a deadEnd[S]) bool { return m.objection(a.state, o) == objection }) {
			return false
		}
	}
	return true
}
