package lakehouse

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/internal/judging"
	l "faultlab/nodes/lakehouse"
)

// How long things take when nothing has been wrong for a while. A query takes three round trips at most, of 120 ms each. A commit takes
// some more, and may have to wait for others.
const (
	calmFor    = 5 * time.Second
	queryMost  = 500 * time.Millisecond
	commitHalf = 800 * time.Millisecond // of half of them
	commitMost = 2500 * time.Millisecond
)

// prompt wants answers in their time.
func prompt(f *facts) history.Result {
	queries := 0
	var commits []time.Duration
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		if op.Call < time.Second || slices.ContainsFunc(f.h.Windows, func(w history.Window) bool { return w.Start < op.Return && w.End+calmFor > op.Call }) {
			continue
		}
		took, most := op.Return-op.Call, queryMost
		switch op.In.(type) {
		case l.SQL, l.Train:
			queries++
		case l.Append, l.Delete:
			commits, most = append(commits, took), commitMost
		default:
			continue
		}
		if took > most {
			return history.Refuted([]int{i}, "operation %d took %.3f s, though nothing had been wrong for 5 s; %.3f s are promised", i, took.Seconds(), most.Seconds())
		}
	}
	slices.Sort(commits)
	if n := len(commits); n >= 10 && commits[n/2] > commitHalf {
		return history.Refuted(nil, "half of %d commits took %.3f s or more, though nothing had been wrong for 5 s", n, commits[n/2].Seconds())
	}
	return judging.Enough(history.Passed("%d queries and %d commits were done in their time", queries, len(commits)), queries, 50, "queries were asked in calm")
}
