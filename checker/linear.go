package checker

import (
	"cmp"
	"fmt"
	"slices"

	"faultlab/checker/history"
	"faultlab/checker/linear"
	"faultlab/internal/cause"
	"faultlab/internal/plural"
)

// Linearizable checks objects for linearizability against a sequential model: see checker/linear.
type Linearizable[S comparable] struct {
	Model linear.Model[S]
	// View translates an operation for the model, using linear.From. It returns one linear.Op for each object that the
	// operation acts on.
	View func(op *history.Op) []linear.Op
	// Pure declares that View and Effects have no side effects, and always give the same result for an operation. A long
	// history then needs less memory, because it is translated several times instead of stored.
	Pure bool
	// Lists, if set, gives a list-append view of the history, which resolves appending operations with unknown
	// outcomes. Such an operation is dropped if none of its values was ever read. Otherwise it ends no later than the
	// first read of one of its values.
	Lists *Transactions
	// Effects reports whether an operation has effects that its view in Lists does not show. Such an operation is kept even
	// if its appends were never read. nil: no operation has such effects.
	Effects func(op *history.Op) bool

	Budget  linear.Budget
	AtLeast int // OK operations that a pass needs; 0: 50
}

// Check judges all of h.
func (c Linearizable[S]) Check(h *history.History) history.Result {
	ends := map[int]moment{} // of unknown operations that appended, by index
	if c.Lists != nil {
		l := c.Lists.index(h)
		for _, k := range l.keys {
			for _, w := range k.writes {
				if t := &l.txns[w.by]; t.Outcome == history.Unknown && !w.twice {
					ends[t.Index] = l.seen[w.by]
				}
			}
		}
	}
	var known, dropped, resolved int
	var sizes map[string]int // by object: the number of operations that may have taken effect
	ops := func(yield func(linear.Op) bool) {
		known, dropped, resolved = 0, 0, 0
		sizes = map[string]int{}
		for i := range h.Ops {
			op := &h.Ops[i]
			views := c.View(op)
			if len(views) == 0 {
				continue
			}
			end, appended := ends[op.Index]
			if appended {
				views = slices.Clone(views) // their outcomes change below, and View may keep its result
			}
			switch {
			case op.Outcome == history.OK:
				known++
			case appended && end.by >= 0:
				resolved++
				for j := range views {
					// These are not marked as Inferred, because the proving read may be of another object.
					views[j].Outcome, views[j].Return = history.OK, end.at
				}
			case appended && (c.Effects == nil || !c.Effects(op)):
				dropped++
				for j := range views {
					views[j].Outcome, views[j].Inferred = history.Failed, true
				}
			}
			for j := range views {
				if views[j].Outcome != history.Failed {
					sizes[c.object(views[j].In)]++
				}
				if !yield(views[j]) {
					return
				}
			}
		}
	}
	c.Budget.Confirm = cmp.Or(c.Budget.Confirm, h.Confirm)
	var report linear.Report
	if c.Pure {
		report = checkInBatches(c.Model, ops, c.Budget, batchOps)
	} else {
		report = linear.Check(c.Model, slices.Collect(ops), c.Budget)
	}
	r := report.Result()
	for _, i := range r.Ops { // include the read that proves that an unknown operation took effect
		if end, appended := ends[i]; appended && end.by >= 0 {
			r.Ops = append(r.Ops, c.Lists.all(h)[end.by].Index)
		}
	}
	slices.Sort(r.Ops)
	r.Ops = slices.Compact(r.Ops)
	if least := or(c.AtLeast, 50); known < least && (r.Verdict == history.Pass || r.Verdict == history.NotJudged) {
		r = r.Because(cause.FewSamples)
		r.Reason = fmt.Sprintf("only %s succeeded; the minimum is %d", plural.Count(known, "operation"), least)
	}
	r.Evidence = map[string]any{"succeeded": known, "resolved": resolved, "never_read": dropped}
	if r.Verdict == history.Pass {
		checked := 0
		for _, n := range sizes {
			checked += n
		}
		// One operation may access several objects, so this number can exceed the operations of the run.
		r = r.Summarized("%d accesses to %s", checked, plural.Count(len(sizes), "object"))
	}
	return r
}

// object returns the key of the object that an input acts on, or "" if the model has only one object.
func (c Linearizable[S]) object(in any) string {
	if c.Model.Key == nil {
		return ""
	}
	return c.Model.Key(in)
}
