package checker

import (
	"fmt"
	"slices"

	"faultlab/checker/history"
	"faultlab/internal/plural"
)

// SettledCounter checks an eventually consistent counter. A read after convergence must equal the sum of all acknowledged
// changes and some subset of the unknown ones. An earlier read must lie between the sum of the decrements and the sum of the
// increments that were invoked before it returned.
type SettledCounter struct {
	View    func(op *history.Op) (c CounterOp, ok bool)
	Settled func(op *history.Op) bool // whether a read comes after convergence
	AtLeast int                       // settled reads that a pass needs; 0: 1
}

// sumsMost is the maximum number of distinct sums to track. Beyond it, every value between the lowest and the highest sum is
// considered possible.
const sumsMost = 1 << 16

// Check judges every read that is OK.
func (c SettledCounter) Check(h *history.History) history.Result {
	var asked sums // of changes that did not fail, by call
	var sure int64 // of those that are OK
	var unsure []int64
	changes := 0
	for i := range h.Ops {
		op := &h.Ops[i]
		x, ok := c.View(op)
		if !ok || x.Read || op.Outcome == history.Failed {
			continue
		}
		asked.add(op.Call, amount{n: x.Add})
		if op.Outcome == history.OK {
			sure = add(sure, x.Add)
			changes++
		} else if x.Add != 0 {
			unsure = append(unsure, x.Add)
		}
	}
	asked.sum()
	possible := possibleSums(sure, unsure)
	settled := 0
	for i := range h.Ops {
		op := &h.Ops[i]
		x, ok := c.View(op)
		if !ok || !x.Read || op.Outcome != history.OK {
			continue
		}
		by := asked.before(op.Return + 1)
		if !(amount{n: x.Value}).within(by.down, by.up) {
			return history.Refuted([]int{op.Index}, "%s read %d from %s, but the requests until then allow only %s to %s", name(op), x.Value, op.Node, by.down, by.up)
		}
		if !c.Settled(op) {
			continue
		}
		settled++
		if !possible.has(x.Value) {
			return history.Refuted([]int{op.Index}, "%s read %d from %s after the system had settled; the acknowledged changes add up to %d%s", name(op), x.Value, op.Node, sure, possible.beside(len(unsure)))
		}
	}
	r := history.Passed("%s matched the sum of %s (%d) plus a subset of %s of unknown outcome",
		plural.Count(settled, "final read"),
		plural.Count(changes, "acknowledged change"), sure, plural.Count(len(unsure), "change"))
	r.Evidence = map[string]any{"settled_reads": settled, "changes": changes, "unknown": len(unsure), "sum": sure}
	return sampled(r, settled, or(c.AtLeast, 1), "reads came after the system had settled")
}

// A sumSet is a set of possible sums, stored as a range or enumerated.
type sumSet struct {
	least, most int64
	each        map[int64]bool // nil: every value from least to most
}

// possibleSums returns every sum of the first argument and a subset of the second.
func possibleSums(sure int64, unsure []int64) sumSet {
	s := sumSet{sure, sure, map[int64]bool{sure: true}}
	for _, by := range unsure {
		s.least, s.most = add(s.least, min(by, 0)), add(s.most, max(by, 0))
		if s.each == nil {
			continue
		}
		more := make([]int64, 0, len(s.each))
		for v := range s.each {
			more = append(more, add(v, by))
		}
		for _, v := range more {
			s.each[v] = true
		}
		if len(s.each) > sumsMost {
			s.each = nil
		}
	}
	return s
}

func (s sumSet) has(v int64) bool {
	if s.each == nil {
		return v >= s.least && v <= s.most
	}
	return s.each[v]
}

// beside describes the sums that changes with unknown outcomes make possible. The text is part of a verdict's reason.
func (s sumSet) beside(unknown int) string {
	if unknown == 0 {
		return ""
	}
	const few = 5
	if len(s.each) > 0 && len(s.each) <= few {
		var list []int64
		for v := range s.each {
			list = append(list, v)
		}
		slices.Sort(list)
		return fmt.Sprintf(", and with a subset of %s to one of %v", plural.Count(unknown, "unknown change"), list)
	}
	return fmt.Sprintf(", and no subset of %s gives that value (their sums range from %d to %d)", plural.Count(unknown, "unknown change"), s.least, s.most)
}
