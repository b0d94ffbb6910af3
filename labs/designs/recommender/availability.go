package recommender

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/standard"
	"faultlab/nodes"
	r "faultlab/nodes/designs/recommender"
)

// rerouted is the time within which clients must switch to other nodes after a fault. Recommendations need no election.
const rerouted = 3 * time.Second

// availability returns the guarantees of availability (A1 to A3) and of recovery (R1).
func availability(t nodes.Topology, known *labs.Facts[*facts]) []labs.Guarantee {
	recommendations := standard.Requests{Name: "recommendations", Of: standard.Matching(recommends), Served: served}
	users := standard.Requests{
		Name: "recommendations and events", Served: served, Writes: writeKinds,
		Of: standard.Matching(func(op *history.Op) bool { return recommends(op) || reports(op) }),
	}
	cut := standard.RegionCut(t, "A2", "available-cut-off",
		fmt.Sprintf("99%% of %s are answered in all regions, starting %s after the partition begins.",
			users.Name, judging.Limit(rerouted)), users, nil)
	cut.Settle, cut.Least = rerouted, 2*time.Second
	cut.Scope = standard.CutOrJustHealed
	noRegistry := standard.RoleDown(t, "A3", "available-without-registry",
		fmt.Sprintf("Starting %s after all nodes of the model registry go down, "+
			"99%% of recommendation requests are answered.", judging.Limit(rerouted)),
		recommendations, core)
	noRegistry.Settle, noRegistry.Requests.AtLeast = rerouted, 30

	all := users
	all.Name = "recommendations, events and reports"
	all.Of = func(h *history.History, op *history.Op) bool {
		if in, asks := op.In.(r.Report); asks {
			return slices.ContainsFunc(known.In(h).requested[in.Experiment], func(x started) bool { return op.Call > x.from+followed })
		}
		return recommends(op) || reports(op)
	}
	recovery := standard.Recovery{
		Requests:   all,
		Unfinished: func(h *history.History) []string { return known.In(h).unreported() },
	}
	return []labs.Guarantee{standard.OneNodeDown(t, recommendations).Guarantee(), cut.Guarantee(), noRegistry.Guarantee(), recovery.Guarantee()}
}

// noPromotionInCut judges S16: no Promote request succeeds in a region while that region is cut off.
func noPromotionInCut(h *history.History) history.Result {
	n := 0
	for _, w := range h.Windows {
		region, cut := labs.CutOff(h.Members, w)
		if w = w.Surely(); !cut || !w.Took {
			continue
		}
		for i := range h.Ops {
			op := &h.Ops[i]
			if _, promotes := op.In.(r.Promote); !promotes || op.Region != region || op.Call <= w.Start || op.Return >= w.End {
				continue
			}
			if n++; op.Outcome == history.OK {
				return history.Refuted([]int{i}, "%s succeeded, although region %s was cut off", describe(op), region)
			}
		}
	}
	r := history.Passed("no model was promoted from a region that was cut off (%s)", plural.Count(n, "attempt"))
	return judging.EnoughInFault(r, n, 1, "model promotions were requested in a region that was cut off")
}

// recommends reports whether op is a valid recommendation request to a node in the client's own region.
func recommends(op *history.Op) bool {
	_, is := op.In.(r.Recommend)
	return is && labs.RegionOf(op.Node) == op.Region && !isInvalid(op.In)
}

// reports returns true if op is a valid request to record an exposure or a click.
func reports(op *history.Op) bool {
	switch op.In.(type) {
	case r.Seen, r.Click:
		return !isInvalid(op.In)
	}
	return false
}

// served reports whether op counts as served for the availability checks. A click counts if it got a reply, because
// rejecting a click can be correct. Any other request must have succeeded.
func served(op *history.Op) bool {
	_, clicks := op.In.(r.Click)
	return op.Outcome == history.OK || clicks && labs.Answered(op)
}

// unreported lists the experiments for which no report request succeeded in the final phase. It considers an experiment
// only if its start was acknowledged and a client requested its report in that phase.
func (f *facts) unreported() (all []string) {
	reported := map[string]bool{}
	for i := range f.h.Ops {
		if in, asks := f.h.Ops[i].In.(r.Report); asks && f.h.Ops[i].Phase == history.Final {
			reported[in.Experiment] = reported[in.Experiment] || f.h.Ops[i].Outcome == history.OK
		}
	}
	for _, name := range slices.Sorted(maps.Keys(reported)) {
		if !reported[name] && slices.ContainsFunc(f.requested[name], func(x started) bool { return x.from < f.h.End }) {
			all = append(all, "the report of experiment "+name)
		}
	}
	return all
}

// writeKinds selects the writes that must be acknowledged, and not merely answered: valid exposures and clicks.
var writeKinds = judging.Writes(func(request any) bool {
	return reports(&history.Op{In: request})
})
