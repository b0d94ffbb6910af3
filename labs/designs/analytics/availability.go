package analytics

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/standard"
	"faultlab/nemesis"
	"faultlab/nodes"
	a "faultlab/nodes/designs/analytics"
)

// available returns the guarantees of availability and recovery.
func available(t nodes.Topology, known *labs.Facts[*facts]) []labs.Guarantee {
	requests := standard.Requests{
		Name: "requests", Of: standard.Matching(func(op *history.Op) bool { return !early(op) }), Writes: writeKinds, Deadline: deadline,
	}
	failover := judging.Limit(judging.Failover(t))

	reachable := standard.Requests{Name: "event uploads and queries that do not cross the partition",
		Writes: writeKinds, Deadline: deadline, AtLeast: 30}
	cut := standard.RegionCut(t, "A2", "available-around-cut",
		"99% of uploads, and of queries not involving that region, are answered after the first "+failover+
			". The isolated region answers no query.", reachable, reaches)
	cut.Scope, cut.Settle, cut.Least = standard.CutOrJustHealed, judging.Failover(t), 2*time.Second
	questions := standard.Requests{Name: "queries inside the region that is cut off", Deadline: deadline}
	questions.Of = standard.Matching(func(op *history.Op) bool { _, is := op.In.(a.Ask); return is })
	onCredit := standard.RegionCut(t, "", "", "", questions, standard.Inside)
	onCredit.Refuse, onCredit.Least = true, 2*time.Second
	around := cut.Guarantee()
	around.Timed, around.Checker = true, checker.Func(func(h *history.History) history.Result {
		if r := onCredit.Check(h); r.Verdict == history.Fail {
			return r
		}
		return inOrder(cut).Check(h)
	})

	local := standard.Requests{Name: "event uploads and dashboard reads", Writes: writeKinds, AtLeast: 20}
	local.Of = standard.Matching(func(op *history.Op) bool { _, is := op.In.(a.Dashboard); return is || batchID(op.In) != "" })
	down := standard.RoleDown(t, "A3", "available-without-budget",
		"While all nodes that hold the privacy budgets are down, "+
			"99% of event uploads and dashboard reads are answered, starting "+failover+" into the outage.", local, budgetNodes)
	down.Settle, down.Exercised = judging.Failover(t), losesBudget
	noBudget := down.Guarantee()
	noBudget.Timed = true

	return []labs.Guarantee{inOrder(standard.OneNodeDown(t, requests)).Guarantee(), around, noBudget, standard.Recovery{
		Requests: requests, Unfinished: func(h *history.History) []string { return known.In(h).unanswered() },
	}.Guarantee()}
}

// inOrder returns o with one more exemption: the time during and just after a fault that reorders messages is not
// judged. Reordering delays a message by up to ten times its latency, and a query needs a sequence of six cross-region
// messages.
func inOrder(o standard.Outage) standard.Outage {
	o.Unless = append(o.Unless, standard.FaultRule{
		Assumption: history.Assumption{Name: "in-order", Text: "No fault reorders messages, or has just done so."},
		Broken:     func(_ *history.History, f checker.Faults) bool { return len(judging.Reorders.Windows(f.All())) > 0 },
	})
	return o
}

// reaches reports whether op is an upload or a query that can complete while one region is partitioned from the others.
// The parameter cut names that region.
func reaches(_ *history.History, op *history.Op, cut string, _ checker.Faults) bool {
	switch b := op.In.(type) {
	case a.Events, a.Shared:
		return !abroad(op)
	case a.Ask:
		return !early(op) && op.Region != cut && !slices.Contains(b.Regions, cut)
	}
	return false
}

var losesBudget = labs.Lacks("no fault of this run stops exactly the nodes that hold the privacy budgets",
	func(f nemesis.Fault) bool {
		named := len(f.Nodes) == 3 && !slices.ContainsFunc(f.Nodes, func(id nodes.ID) bool { return !budgetNodes.Has(id) })
		return judging.Crashes.Has(f.Kind) && (f.Role == budgetNodes.Role || named)
	})

// unanswered describes each query that got no final reply, although its client retried it until the end of the run.
func (f *facts) unanswered() (left []string) {
	for _, id := range f.order {
		if b := f.asks[id]; len(b.told) == 0 {
			left = append(left, fmt.Sprintf("query %q, first sent at %s, was never answered",
				id, judging.Seconds(b.call)))
		}
	}
	return left
}

// writeKinds returns the categories in which the availability checks count a valid upload, or nil for any other
// operation. An upload must be acknowledged, and not merely answered.
var writeKinds = judging.Writes(func(request any) bool {
	switch request.(type) {
	case a.Events, a.Shared:
		return !isInvalid(request)
	}
	return false
})
