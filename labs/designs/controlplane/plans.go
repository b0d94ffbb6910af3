package controlplane

import (
	"fmt"
	"slices"
	"strings"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/internal/soften"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	p "faultlab/nodes/designs/controlplane"
)

const plansLeast = 20 // new plans that a pass needs

// servedUnder returns the generation of the plan under which a machine served a call.
func servedUnder(op *history.Op) (checker.Epoch, bool) {
	out, ok := op.Out.(p.Served)
	if !ok {
		return checker.Epoch{}, false
	}
	of := "the placement plan of service " + op.In.(p.Call).Service + " on machine " + string(out.By)
	return checker.Epoch{Of: of, Number: int64(out.Plan)}, true
}

// noStalePlan checks H1: the plan generations in a machine's replies for a service never decrease. A machine may follow
// a stale plan too briefly to serve a call, so the nodes' events are checked too, if there are any.
func noStalePlan(f *facts) history.Result {
	served := checker.Epochs{View: servedUnder, AtLeast: plansLeast}.Check(f.h)
	if len(f.h.Events) == 0 {
		return served
	}
	if reported := plansInForce(f); reported.Verdict > served.Verdict || served.Verdict == history.Pass {
		return reported
	}
	return served
}

func plansInForce(f *facts) history.Result {
	type where struct{ machine, service string }
	force, overtaken := map[where]uint64{}, 0
	for i := range f.h.Events {
		e := &f.h.Events[i]
		switch b := e.Event.(type) {
		case p.Enacted:
			at := where{e.Node, b.Service}
			if b.Generation < force[at] {
				return history.Refuted(nil,
					"machine %s applied placement plan %d of service %s at %s, after it had already applied plan %d",
					e.Node, b.Generation, b.Service, seconds(e.At), force[at])
			}
			force[at] = b.Generation
		case p.Overtaken:
			overtaken++
		case p.Deleted:
			for _, id := range f.layout.Machines[labs.RegionOf(e.Node)] {
				if force[where{string(id), b.Service}] == b.Generation {
					return history.Refuted(nil,
						"placement plan %d of service %s was deleted at %s, while machine %s still used that plan",
						b.Generation, b.Service, seconds(e.At), id)
				}
			}
		}
	}
	r := history.Passed("the controllers issued %s, and machines correctly ignored %s",
		plural.Count(f.changes(), "placement plan"),
		plural.Count(overtaken, "stale plan"))
	r = judging.Enough(r, overtaken, 1, "placement plans reached a machine out of order")
	return judging.Enough(r, f.changes(), plansLeast, "placement plans were made")
}

// settledPlans returns all plans of each service that has had time to converge. A service qualifies if its newest plan
// was made at least doneWithin before the run ended. No service qualifies if the run ended before the recovery time had
// elapsed.
func (f *facts) settledPlans() (services [][]planned) {
	for _, name := range sorted(f.plans) {
		all := f.plans[name]
		if f.h.End >= max(soften.Deadline(f.h, all[len(all)-1].at, doneWithin), soften.Deadline(f.h, f.h.Healed, judging.Recovery)) {
			services = append(services, all)
		}
	}
	return services
}

func converges(f *facts) history.Result {
	services := f.settledPlans()
	for _, all := range services {
		last := all[len(all)-1]
		for _, id := range f.layout.Machines[last.region] {
			if len(f.runs[string(id)]) == 0 {
				return history.Refuted(nil, "machine %s never reported its replicas", id)
			}
			has := f.hasAt(string(id), f.h.End)
			if what := deviation(last.Plan, id, has); what != "" {
				return history.Refuted(nil,
					"at the end of the run (%s), machine %s %s, contrary to placement plan %d of service %s",
					seconds(f.h.End), id, what, last.Generation, last.Service)
			}
		}
	}
	if len(services) == 0 {
		return history.Scarce("the run ended before the newest placement plan of any service had time to take effect")
	}
	r := history.Passed("after %s, every machine had exactly its assigned replicas and volumes",
		plural.Count(f.changes(), "placement change"))
	return judging.Enough(r, f.changes(), plansLeast, "placement plans were made")
}

// deviation compares a machine's replicas and volume copies with a plan. It returns a verb phrase that describes the
// first difference, such as "has no ready replica". It returns "" if they match.
func deviation(plan p.Plan, id nodes.ID, has p.Runs) string {
	switch planned, ready := slices.Contains(plan.Replicas, id), slices.Contains(has.Ready, plan.Service); {
	case planned && !ready:
		return "has no ready replica"
	case ready && !planned:
		return "still runs a replica"
	}
	for _, v := range plan.Volumes {
		switch planned := slices.Contains(v.Pair, id); {
		case v.From != "":
			return "still waits for the move of volume " + v.Name
		case planned && !slices.Contains(has.Copies, fmt.Sprint(v.Name, "@", v.Epoch)):
			return fmt.Sprintf("lacks epoch %d of volume %s", v.Epoch, v.Name)
		case !planned && holds(has, v.Name):
			return "still holds volume " + v.Name
		}
	}
	return ""
}

// holds reports whether a machine has a copy of a volume, of any epoch.
func holds(has p.Runs, volume string) bool {
	return slices.ContainsFunc(has.Copies, func(c string) bool { return strings.HasPrefix(c, volume+"@") })
}

// keptPlans returns a message for each superseded plan that was never deleted.
func (f *facts) keptPlans() (left []string) {
	for _, all := range f.settledPlans() {
		for _, x := range all[:len(all)-1] {
			if !f.deleted[plan{x.region + " " + x.Service, x.Generation}] {
				left = append(left, fmt.Sprintf("placement plan %d of service %s was never deleted",
					x.Generation, x.Service))
			}
		}
	}
	return left
}
