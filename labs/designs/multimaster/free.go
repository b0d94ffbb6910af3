package multimaster

import (
	"math/rand/v2"
	"slices"

	"faultlab/checker/history"
	"faultlab/labs"
	mm "faultlab/nodes/designs/multimaster"
)

// A free transaction has no fixed shape: it is any sequence of steps, on lists, mixed keys and tables. The checkers
// need only one rule: a transaction that changes a table sets all its rows and appends to its journal, in any order.

const (
	freePercent = 10 // of the transactions
	freeSteps   = 6  // the most steps, before those that complete a table
	longEvery   = 20 // one in this many free transactions may have four times as many
	wrongEvery  = 8  // one in this many conditions is meant to fail
	mixedKeys   = 2  // of a range in use at once
)

// A stepKind is an operation and the kind of key that it applies to.
type stepKind struct {
	f  mm.F
	on string
}

// stepKinds lists the steps that the checkers can judge. Those on tables come last, because not every range has a
// table.
var stepKinds = []stepKind{
	{mm.Read, listKind}, {mm.Append, listKind},
	{mm.Read, mixedKind}, {mm.Append, mixedKind}, {mm.Write, mixedKind}, {mm.CAS, mixedKind}, {mm.Transfer, mixedKind},
	{mm.Read, tableKind}, {mm.Append, tableKind},
	{mm.Read, rowKind}, {mm.Write, rowKind}, {mm.CAS, rowKind},
	{mm.Find, rowKind}, {mm.Find, rowKind}, {mm.Find, rowKind}, // as often as all other steps on rows
}

// free generates a free transaction. As in swarm testing, each one uses only a few kinds of step, so that the locks of
// one kind do not always hide the bugs of another.
func (w *workload) free(c *labs.Client) []mm.Op {
	r := c.Rand
	ranges := w.freeRanges(c)
	usable := stepKinds
	if !slices.ContainsFunc(ranges, func(name string) bool { return w.tableIn(name) != nil }) {
		usable = usable[:slices.IndexFunc(usable, func(k stepKind) bool { return k.on == tableKind })]
	}
	kinds := make([]stepKind, 1+r.IntN(4))
	for i := range kinds {
		kinds[i] = pick(r, usable)
	}
	most := freeSteps
	if r.IntN(longEvery) == 0 {
		most *= 4
	}
	var ops []mm.Op
	for range 1 + r.IntN(most) {
		ops = append(ops, w.freeStep(r, pick(r, kinds), ranges, ops))
	}
	for _, name := range ranges {
		if p := w.tableIn(name); p != nil {
			ops = w.completeTable(r, p, ops)
		}
	}
	return ops
}

func pick[T any](r *rand.Rand, list []T) T { return list[r.IntN(len(list))] }

// freeRanges picks the ranges of a free transaction: usually one in the client's region, and sometimes any second one.
func (w *workload) freeRanges(c *labs.Client) []string {
	home := w.homes(c.Region)
	here, anywhere := pick(c.Rand, home), pick(c.Rand, w.layout.Ranges).Name
	switch c.Rand.IntN(10) {
	case 0:
		return []string{anywhere}
	case 1:
		return slices.Compact([]string{here, anywhere})
	case 2:
		return home
	}
	return []string{here}
}

// tableIn returns the pool of a range's table, or nil if the range has none.
func (w *workload) tableIn(rng string) *pool {
	for i, region := range w.regions {
		if w.homes(region)[0] == rng {
			return w.tables[i]
		}
	}
	return nil
}

// freeStep generates a step in one of the ranges. Its condition usually holds after the earlier steps, unless another
// transaction interferes.
func (w *workload) freeStep(r *rand.Rand, kind stepKind, ranges []string, earlier []mm.Op) mm.Op {
	if kind.on == tableKind || kind.on == rowKind {
		ranges = slices.DeleteFunc(slices.Clone(ranges), func(name string) bool { return w.tableIn(name) == nil })
	}
	rng := pick(r, ranges)
	if kind.f == mm.Find {
		return page(r, w.tableIn(rng).keys[0][0])
	}
	w.value++
	op := mm.Op{F: kind.f, Key: w.freeKey(r, kind.on, rng, len(ranges) > 1), Value: w.value}
	if kind.on == rowKind {
		op.Value = integer(r)
	}
	holds := valueAfter(earlier, op.Key, w.integers[op.Key])
	switch op.F {
	case mm.Read:
		op.Value = 0
	case mm.CAS:
		op.Old = holds
		if r.IntN(wrongEvery) == 0 {
			op.Old = pick(r, []int64{0, w.integers[op.Key], op.Value})
		}
	case mm.Transfer:
		holds = max(holds, 0) // replies may arrive in another order than that of their transactions
		op.To = w.freeKey(r, mixedKind, pick(r, ranges), false)
		op.Value = pick(r, []int64{holds, r.Int64N(holds/4 + 1)})
		if r.IntN(wrongEvery) == 0 {
			op.Value = holds + 1
		}
	}
	return op
}

// freeKey picks a key of a range, and counts its use. A transaction that locks avoids the hot list, as in
// [workload.list].
func (w *workload) freeKey(r *rand.Rand, kind, rng string, locks bool) string {
	p, k := w.mixed[rng], r.IntN(mixedKeys)
	switch kind {
	case tableKind:
		return w.tableIn(rng).keys[0][0]
	case rowKind:
		return row(w.tableIn(rng).keys[0][0], 1+r.IntN(tableRows))
	case listKind:
		p = w.lists[rng]
		if locks {
			k++
		}
	}
	name := p.keys[k][0]
	w.use(p, k)
	return name
}

// completeTable adds the writes that a transaction lacks, if it changes the table of pool p.
func (w *workload) completeTable(r *rand.Rand, p *pool, ops []mm.Op) []mm.Op {
	journal := p.keys[0][0]
	var missing []mm.Op
	add := func(op mm.Op) {
		if !slices.ContainsFunc(ops, func(s mm.Op) bool { return s.Key == op.Key && s.F != mm.Read && s.F != mm.Find }) {
			missing = append(missing, op)
		}
	}
	for n := range tableRows {
		add(mm.Op{F: mm.Write, Key: row(journal, n+1), Value: integer(r)})
	}
	w.value++
	add(mm.Op{F: mm.Append, Key: journal, Value: w.value})
	if len(missing) > tableRows {
		return ops
	}
	w.use(p, 0)
	return append(ops, missing...)
}

// learnIntegers records the integers that a committed transaction left in mixed keys and rows.
func (w *workload) learnIntegers(op *history.Op) {
	for i, seen := range results(op) {
		step := steps(op)[i : i+1]
		switch name := step[0].Key; {
		case kindOf(name) != mixedKind && kindOf(name) != rowKind:
		case step[0].F == mm.Read:
			w.integers[name] = seen.Int
		default:
			w.integers[name] = valueAfter(step, name, w.integers[name])
			if to := step[0].To; step[0].F == mm.Transfer && to != name {
				w.integers[to] = valueAfter(step, to, w.integers[to])
			}
		}
	}
}
