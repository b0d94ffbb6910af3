package lakehouse

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs/internal/judging"
	"faultlab/nodes/replicated"
)

import l "faultlab/nodes/designs/lakehouse"

// stays checks T4: a snapshot stays readable while it must be retained, and a repeated query returns the same rows,
// even across a compaction.
func stays(f *facts) history.Result {
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		no, rejected := op.Out.(replicated.Refused)
		later, _ := op.Out.(replicated.NotNow)
		switch {
		case rejected && pinnedAt(op) > 0 && !isInvalid(op.In) && f.mustBeKept(op):
			return history.Refuted([]int{i}, "%s was rejected by engine %s with %.100q, although snapshot %d must still be retained",
				describe(op), op.Node, no.Why, pinnedAt(op))
		case later.Why == l.WhyLost && f.mustBeKept(op):
			return history.Refuted([]int{i}, "%s failed on engine %s because an object is missing from every store, although its snapshot must still be retained",
				describe(op), op.Node)
		}
	}
	type question struct {
		text  string
		state uint64
	}
	first := map[question]*answered{}
	repeated, acrossCompaction := 0, 0
	for i := range f.answers {
		a := &f.answers[i]
		before := first[question{a.text, a.state}]
		if before == nil {
			first[question{a.text, a.state}] = a
			continue
		}
		if repeated++; before.at != a.at {
			acrossCompaction++
		}
		if !a.models && !slices.EqualFunc(before.rows, a.rows, slices.Equal) {
			return history.Refuted([]int{min(before.op, a.op), max(before.op, a.op)},
				"%s (snapshot %d) returned different rows than the same query at %s (snapshot %d), although no commit lies between the snapshots",
				describe(&f.h.Ops[a.op]), a.at, judging.Seconds(f.h.Ops[before.op].Call), before.at)
		}
	}
	r := history.Passed("%s returned the same rows, %d of them across a compaction", plural.Count(repeated, "repeated query"), acrossCompaction)
	r = judging.Enough(judging.Enough(r, repeated, 30, "queries were repeated"), acrossCompaction, 5, "queries were repeated across a compaction")
	if len(f.log) > 0 {
		r = judging.Enough(r, f.removed, 1, "objects were garbage-collected")
	}
	return r
}

// mustBeKept reports whether the history proves that a query's snapshot had to be retained throughout the query. The
// proof has three conditions:
//   - The snapshot existed when the query started.
//   - The retention period l.Kept, which starts when a snapshot is superseded, had not ended when the query returned.
//   - No admin request can have expired the snapshot.
func (f *facts) mustBeKept(query *history.Op) bool {
	newestUntil := query.Call // the snapshot was not superseded before this time
	if at := pinnedAt(query); at > 0 {
		if f.seenBefore(query.Call) < at {
			return false
		}
		newestUntil = 0
		for i := range f.h.Ops {
			if r, ok := newest(&f.h.Ops[i]); ok && uint64(r.Number) <= at {
				newestUntil = f.h.Ops[i].Call
			}
		}
	}
	return query.Return < newestUntil+l.Kept && !slices.ContainsFunc(f.h.Windows, func(w history.Window) bool {
		return w.Form == "expire" && w.Start <= query.Return && f.inFlightUntil(w) >= newestUntil
	})
}

// inFlightUntil returns the latest time at which the admin operation w may take effect. A fault can delay the operation's
// request. The result is therefore the first time after w at which no fault has been active for the duration of a
// failover.
func (f *facts) inFlightUntil(w history.Window) time.Duration {
	faultFree, period := judging.FaultFree{Of: judging.Harmful | judging.Reorders}, judging.Failover(f.t)
	from := w.End
	for from < f.h.End && !faultFree.Between(f.h, from, from+period) {
		from += time.Second
	}
	return from + period
}
