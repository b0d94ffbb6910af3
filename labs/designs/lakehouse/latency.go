package lakehouse

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs/internal/exempt"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
)

import l "faultlab/nodes/designs/lakehouse"

// Latency budgets while no fault is active. The budget of a query allows for three round trips of 120 ms. A commit
// needs more round trips, and may wait for other commits.
const (
	queryMost    = 500 * time.Millisecond
	commitMedian = 800 * time.Millisecond
	commitMost   = 2500 * time.Millisecond
)

// sustainedRate is the highest number of requests per second at which the budgets of commits apply. Of all requests, 18%
// are commits, and a table whose writers are in all regions may sustain only about four commits per second.
const sustainedRate = 20

var withinCapacity = history.Assumption{
	Name: "within-capacity",
	Text: fmt.Sprintf("For the limits on commits, the clients send at most %d requests per second. "+
		"More can exceed a table's throughput.", sustainedRate),
}

// overloaded reports whether the clients exceed [sustainedRate]. It measures the recovery phase, where no fault slows them.
func overloaded(h *history.History) bool {
	requests, last := 0, h.Healed
	for i := range h.Ops {
		if op := &h.Ops[i]; op.Phase == history.Recovery {
			requests, last = requests+1, max(last, op.Call)
		}
	}
	return float64(requests) > sustainedRate*max(last-h.Healed, 10*time.Second).Seconds()
}

// settling returns the time that the system has to recover from a fault before the latency budgets apply again.
func settling(t nodes.Topology) time.Duration { return judging.Elections(t, 5*time.Second) }

// latency checks T12: while no fault is active, the p99 of queries, and the median and p99 of commits, must be within
// their budgets.
func latency(f *facts) (r history.Result) {
	var exempted exempt.Tally
	defer exempted.AddTo(&r)
	faultFree := judging.FaultFree{Of: judging.Any, Grace: settling(f.t)}
	var queries, commits []*history.Op
	for i := range f.h.Ops {
		op := &f.h.Ops[i]
		if op.Call < judging.Elections(f.t, time.Second) || !faultFree.During(f.h, op) {
			continue
		}
		switch op.In.(type) {
		case l.SQL, l.Train:
			queries = append(queries, op)
		case l.Append, l.Delete:
			commits = append(commits, op)
		}
	}
	if overloaded(f.h) {
		exempted.Cases(withinCapacity, len(commits))
		commits = nil
	}
	for _, budget := range []struct {
		name     string
		ops      []*history.Op
		perMille int
		limit    time.Duration
	}{{"queries", queries, 990, queryMost}, {"commits", commits, 990, commitMost}, {"commits", commits, 500, commitMedian}} {
		late := slices.DeleteFunc(slices.Clone(budget.ops), func(op *history.Op) bool { return op.Return-op.Call <= budget.limit })
		if checker.BelowShare(len(budget.ops)-len(late), len(budget.ops), budget.perMille) {
			return history.Refuted([]int{late[0].Index}, "%d of %d %s took longer than %s while no fault was active; %s took %s",
				len(late), len(budget.ops), budget.name, judging.Seconds(budget.limit), describe(late[0]), judging.Seconds(late[0].Return-late[0].Call))
		}
	}
	r = history.Passed("%s and %s met their latency bounds",
		plural.Count(len(queries), "query"), plural.Count(len(commits), "commit"))
	return judging.Enough(r, len(queries), 50, "queries were made while no fault was active")
}
