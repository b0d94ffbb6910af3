package rollout

import (
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/standard"
	"faultlab/nemesis"
	"faultlab/nodes"
	r "faultlab/nodes/designs/rollout"
)

func isAsk(op *history.Op) bool {
	_, asks := op.In.(r.Ask)
	return asks
}

func availability(t nodes.Topology) (all []labs.Guarantee) {
	const claim = "99% of user requests are answered, with no gap over 1 s at any server."
	asks := standard.Requests{Name: "user requests", Of: standard.Matching(isAsk)}
	// Servers need no leader to answer, so these guarantees allow no time for a failover.
	always := standard.Outage{
		ID: "A1", Name: "available-always", Requests: asks,
		Statement: "During any release, rollback or freeze, with at most one node down, " + claim,
		Scope: func(_ *history.History, f checker.Faults) (string, bool) {
			return "", labs.OneDown(len(t.Members), labs.Harmful(f.All()))
		},
	}
	cut := standard.RegionCut(t, "A2", "available-inside-cut",
		"99% of its user requests are answered, with no gap over 1 s at any server.",
		asks, standard.Inside)
	uncontrolled := standard.RoleDown(t, "A3", "available-without-controllers",
		"While all controllers are down, "+claim, asks, crew)
	uncontrolled.Exercised = labs.Lacks("no fault of this run stops all controllers", stopsControllers)
	for _, o := range []standard.Outage{always, cut, uncontrolled} {
		o.Gap, o.Per = time.Second, func(op *history.Op) string { return "at " + op.Node }
		all = append(all, o.Guarantee())
	}
	asks.Writes = judging.Writes(func(request any) bool {
		switch request.(type) {
		case r.Publish, r.Freeze:
			return true
		}
		return false
	})
	return append(all, standard.Recovery{Requests: asks}.Guarantee())
}

// stopsControllers reports whether the fault f crashes or pauses all controllers. The fault may target the controller
// role, or may list all three controllers by name.
func stopsControllers(f nemesis.Fault) bool {
	named := len(f.Nodes) == 3 && !slices.ContainsFunc(f.Nodes, func(id nodes.ID) bool { return !crew.Has(id) })
	return (judging.Crashes | judging.Pauses).Has(f.Kind) && (f.Role == crew.Role || named)
}
