package controlplane

import (
	"fmt"
	"slices"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/standard"
	"faultlab/nemesis"
	"faultlab/nodes"
	p "faultlab/nodes/controlplane"
)

func guarantees(t nodes.Topology) []labs.Guarantee {
	known := &labs.Facts[*facts]{Of: factsOf(t)}
	return standard.Tiered(slices.Concat(safety(t, known), availability(t)), checks(t, known))
}

// safety returns the guarantees other than availability and recovery. Those that are Inside are about the automation's own
// decisions: no reply shows an incident, a repair or the set of ready replicas.
func safety(t nodes.Topology, known *labs.Facts[*facts]) []labs.Guarantee {
	return []labs.Guarantee{
		{
			ID: "H1", Name: "no-stale-plan",
			Statement: "A machine's plan for a service never goes back: no older plan replaces it, and it is not deleted while in force.",
			Checker:   known.Judge(noStalePlan),
		}, {
			ID: "H2", Name: "never-below-min", Inside: true,
			Statement: "No plan, repair, drain or drill stops a ready replica unless the service's minimum number of " +
				"other replicas was ready within the preceding " + judging.Limit(readyWithin) + ".",
			Checker: known.InTime(neverBelowMin),
		}, {
			ID: "H3", Name: "guardrails", Inside: true, Exercised: hasFault,
			Statement: "No repair starts while its region repairs another machine, is frozen or has half of its machines " +
				"silent, or while the machine's circuit breaker is open.",
			Checker: known.InTime(guardrails),
		}, {
			ID: "H4", Name: "converges-no-leak", Inside: true,
			Statement: "After recovery, each machine has exactly the replicas and volumes that the newest plans assign to it.",
			Checker:   known.InTime(converges),
		}, {
			ID: "H5", Name: "volumes-durable",
			Statement: "Every acknowledged value appears exactly once in all later reads of its volume, and a volume's " +
				"epoch never decreases.",
			Checker: durable(t),
		}, {
			ID: "H6", Name: "shadow-is-silent", Inside: true, Exercised: has("ops:shadow"),
			Statement: "A scaling policy in shadow mode has no effect: plans follow the decisions of the live policy.",
			Checker:   known.Judge(shadowIsSilent),
		}, {
			ID: "H7", Name: "foresees", Inside: true, Timed: true, Exercised: has("ops:wear"), Needs: []string{"ops:wear"},
			Statement: "Wear is predicted correctly: no healthy machine is drained as worn, and a worn machine is empty " +
				"when it dies, unless its region has another fault.",
			Checker: known.Judge(foresees),
		}, {
			ID: "H8", Name: "one-cause", Inside: true, Timed: true, Exercised: downsMachine(outageLeast),
			Statement: fmt.Sprintf("If a region's only fault keeps one machine down for %s, exactly one incident opens, "+
				"within %s, and it names that machine.", judging.Limit(outageLeast), judging.Limit(p.IncidentOpensWithin)),
			Checker: known.Judge(oneCause),
		}, {
			ID: "H11", Name: "refuses", Since: 1,
			Statement: "A request is rejected if and only if it is invalid, or is a conditional want whose service has " +
				"changed in the meantime.",
			Checker: known.Judge(refuses),
		}, {
			ID: "H17", Name: "summaries-show-age", Exercised: labs.CutsRegion,
			Statement: "While a region is cut off, other regions never report its summary as newer than the cut.",
			Checker:   checker.Func(summariesShowAge),
		}, {
			ID: "H18", Name: "no-blind-scale-in", Inside: true, Exercised: has("ops:mute"),
			Statement: "While a region's telemetry is lost, none of its services is scaled in for lack of load.",
			Checker:   known.Judge(noBlindScaleIn),
		},
	}
}

// checks returns the implementation checks.
func checks(t nodes.Topology, known *labs.Facts[*facts]) []labs.Guarantee {
	all := []labs.Guarantee{
		{
			ID: "H9", Name: "truthful", Inside: true,
			Statement: "The machine that is named in a reply had a ready replica during the call. While no fault is " +
				"active, a region's summary matches its machines, room and load.",
			Checker: known.InTime(truthful),
		}, {
			ID: "H10", Name: "by-policy", Inside: true,
			Statement: "Plans follow the decisions of the live scaling policy. While no fault is active, the policy's " +
				"readings match the load that clients sent.",
			Checker: known.InTime(byPolicy),
		}, {
			ID: "H12", Name: "helps-out", Inside: true, Timed: true,
			Statement: fmt.Sprintf("While no fault is active, a service that lacks room gets replicas in a region with "+
				"room within %s. They stop within %s once they are not needed.", judging.Limit(helped), judging.Limit(ended)),
			Checker: known.Judge(helpsOut),
		}, {
			ID: "H19", Name: "learns-from-wear", Inside: true, Timed: true, Exercised: has("ops:wear"),
			Statement: "The wear model learns from a machine's death within " + judging.Limit(learnsWithin) +
				", unless the region has another fault.",
			Checker: known.Judge(learnsFromWear),
		}, {
			ID: "H20", Name: "stops-are-granted", Inside: true,
			Statement: "A machine stops a ready replica only under a grant that it requested at most " +
				judging.Limit(grantLongest) + " earlier. A service has one valid grant at a time.",
			Checker: known.InTime(stopsAreGranted),
		}, {
			ID: "H21", Name: "repairs-are-real", Inside: true, Exercised: hasFault,
			Statement: "A repair is reported as successful only if it was, and fails only under another fault. A drained " +
				"machine gets no replica until its drain ends.",
			Checker: known.InTime(repairsAreReal),
		}, {
			ID: "H22", Name: "volumes-move-whole", Inside: true,
			Statement: "A pair of machines serves a volume only after both have all of it, and no copy is deleted " +
				"before another pair has the volume.",
			Checker: known.InTime(volumesMoveWhole),
		}, {
			ID: "H23", Name: "no-false-incidents", Inside: true, Timed: true,
			Statement: "No incident opens without a fault, no link is blamed for a node that is down, and no healthy " +
				"machine is drained as worn.",
			Checker: known.Judge(noFalseIncidents),
		},
	}
	raft := standard.Raft(t, p.Groups(t), standard.RaftIDs{Elections: "H13", Votes: "H14", Operations: "H15", KeepUp: "H16"})
	raft[2] = unlessHeldBack(raft[2], known)
	raft[2].Tier = labs.TierAdvisory
	cleansUp := standard.CleansUp("every controller has its vote, and superseded plans are deleted.",
		standard.MissingVoters(p.Groups(t)), func(h *history.History) []string { return known.In(h).keptPlans() })
	return slices.Concat(all[:3], raft, all[3:], latency(t, known), []labs.Guarantee{cleansUp})
}

// hasFault serves as Guarantee.Exercised for a guarantee about the response to any fault.
var hasFault = labs.Lacks("this run has no fault", func(nemesis.Fault) bool { return true })

// has returns Guarantee.Exercised for a guarantee that needs one kind and form of fault.
func has(spec string) func(nemesis.Schedule) string {
	return labs.Lacks("this run has no "+spec, func(f nemesis.Fault) bool { return f.Is(spec) })
}
