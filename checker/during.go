package checker

import (
	"sort"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/cause"
	"faultlab/internal/plural"
)

const (
	duringLeast  = 5               // operations that a pass needs during the fault that a guarantee is about
	duringEnough = 2 * time.Second // with this much of that fault, the workload should reach duringLeast
)

// faultAbsent replaces r with the verdict "not judged", because the run lacked the fault that the guarantee is about.
func faultAbsent(r history.Result, format string, args ...any) history.Result {
	absent := history.Skipped(format, args...).Because(cause.NoClaim)
	absent.Evidence = r.Evidence
	return absent
}

// unexercised returns the verdict that replaces r if too few operations started while a.During was true. The parameter
// list has the spans of the faults that took effect, and the parameter scheduled has the spans of all faults.
func (a Availability) unexercised(r history.Result, list, scheduled []span, intervals []interval) (instead history.Result, ok bool) {
	if a.During == nil {
		return r, false
	}
	n := 0
	for _, in := range intervals {
		n += len(a.calledDuring(list, in))
	}
	if n >= duringLeast {
		return r, false
	}
	var long time.Duration
	for _, in := range a.intervals(scheduled) {
		for _, s := range scheduled[in.first:] {
			if end := min(s.to, in.to-a.Deadline); s.from < end && a.During(s.faults) {
				long += end - s.from
			}
		}
	}
	if long < duringEnough {
		return faultAbsent(r, "the required fault was never the only active fault for %s", seconds(a.Settle+duringEnough)), true
	}
	return history.Scarce("only %s started while the required fault was active; the minimum is %d", plural.Count(n, "operation"), duringLeast), true
}

// calledDuring returns the operations of an interval that were called while a.During held.
func (a Availability) calledDuring(list []span, in interval) (ops []*history.Op) {
	if a.During == nil {
		return nil
	}
	called := func(at time.Duration) int {
		return sort.Search(len(in.asked), func(i int) bool { return in.asked[i].Call >= at })
	}
	for _, s := range list[in.first:] {
		if s.from < in.to && a.During(s.faults) {
			ops = append(ops, in.asked[called(s.from):called(s.to)]...)
		}
	}
	return ops
}
