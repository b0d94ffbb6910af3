package judging

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
)

// This file adds names and further evidence to violations.

// Naming returns a checker that gives a name to the violations that check leaves unnamed; see package anomaly.
func Naming(name string, check checker.Func) checker.Checker {
	return checker.Func(func(h *history.History) history.Result { return Named(name, check(h)) })
}

// Named returns r, in which each violation without a name has the given one.
func Named(name string, r history.Result) history.Result {
	if r.Verdict != history.Fail {
		return r
	}
	r.Further = slices.Clone(r.Further)
	for i := range r.Further {
		r.Further[i] = Named(name, r.Further[i])
	}
	first, _, _ := strings.Cut(r.Anomaly, ",")
	return r.As(cmp.Or(first, name) + r.Anomaly[len(first):])
}

// First is like [checker.All], but describes and cites only the first violation, which is the one that shrinking keeps.
// Its reason ends with the anomalies of the other violations. One bug often fails several checks, each on other data.
type First []checker.Checker

// Check runs each checker in order and combines the results.
func (checks First) Check(h *history.History) history.Result {
	var violations []history.Result
	var all checker.All
	for _, c := range checks {
		r := c.Check(h)
		if r.Verdict == history.Fail {
			violations = append(violations, r)
		}
		all = append(all, checker.Func(func(*history.History) history.Result { return r }))
	}
	r := all.Check(h)
	if len(violations) < 2 || CitesUnsettled(h, r) { // fewer operations could change the verdict of an unfinished run
		return r
	}
	first := violations[0]
	if len(first.Ops) == len(first.Background) && len(r.Ops) > len(r.Background) { // only the others date the failure
		return r
	}
	r.Reason, r.Keys, r.Times = first.Reason, first.Keys, first.Times
	r.Ops, r.Background, r.Offender = first.Ops, first.Background, first.Offender
	names := strings.Split(r.Anomaly, ",")
	addsNothing := func(name string) bool { return name == "" || name == names[0] }
	if others := slices.DeleteFunc(names[1:], addsNothing); len(others) > 0 {
		r.Reason += "; also " + strings.Join(others, ", ")
	}
	return r
}

// Against returns a violation that also cites the operations that it is measured against, such as the write that a read
// has missed. It ignores nil. It also ignores unsettled operations, which would change the verdict of an unfinished run;
// see [CitesUnsettled]. The added operations are the violation's Background.
func Against(h *history.History, r history.Result, ops ...*history.Op) history.Result {
	r.Ops, r.Background = slices.Clone(r.Ops), slices.Clone(r.Background)
	for _, op := range ops {
		if op != nil && !slices.Contains(r.Ops, op.Index) && !CitesUnsettled(h, history.Result{Ops: []int{op.Index}}) {
			r.Ops, r.Background = append(r.Ops, op.Index), append(r.Background, op.Index)
		}
	}
	slices.Sort(r.Ops)
	return r
}

// Graver returns the violation grave in place of an earlier result. It returns the earlier one if that is a violation
// too, and only one of them is settled, so that the choice does not change the verdict of an unfinished run.
func Graver(h *history.History, earlier, grave history.Result) history.Result {
	if earlier.Verdict == history.Fail && CitesUnsettled(h, earlier) != CitesUnsettled(h, grave) {
		return earlier
	}
	return grave
}

// CitesUnsettled reports whether a failure of a prefix cites an operation that is open at its end, or that did not
// precede all open ones. The missing replies may explain such a failure.
func CitesUnsettled(h *history.History, r history.Result) bool {
	open := slices.IndexFunc(h.Ops, func(op history.Op) bool { return op.Outcome == history.Unknown && op.Return >= h.End })
	return open >= 0 && slices.ContainsFunc(r.Ops, func(i int) bool {
		return i >= 0 && i < len(h.Ops) && h.Ops[i].Return >= h.Ops[open].Call
	})
}

// Last returns the last matching operation that was called by the given time and has not failed, or nil.
func Last(h *history.History, by time.Duration, matches func(op *history.Op) bool) *history.Op {
	for i := range slices.Backward(h.Ops) {
		if op := &h.Ops[i]; op.Call <= by && op.Outcome != history.Failed && matches(op) {
			return op
		}
	}
	return nil
}
