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
	p "faultlab/nodes/designs/controlplane"
)

func guarantees(t nodes.Topology) []labs.Guarantee {
	known := &labs.Facts[*facts]{Of: factsOf(t)}
	return standard.Tiered(slices.Concat(safety(t, known), availability(t)), checks(t, known))
}

// safety returns all guarantees except those for availability and recovery. A guarantee whose Inside field is true is
// checked against the events that nodes emit. Replies to clients are not enough, because they do not show incidents,
// repairs or the set of ready replicas.
func safety(t nodes.Topology, known *labs.Facts[*facts]) []labs.Guarantee {
	return []labs.Guarantee{
		{
			ID: "H1", Name: "no-stale-plan",
			Statement: "A machine never replaces a service's placement plan with an older plan. " +
				"Controllers never delete a plan that a machine still uses.",
			Checker: known.Judge(noStalePlan),
		}, {
			ID: "H2", Name: "never-below-min", Inside: true,
			Statement: fmt.Sprintf("The control plane stops a ready replica only if enough other replicas to meet "+
				"the service's minimum were ready within the preceding %s.", judging.Limit(readyWithin)),
			Checker: known.Judge(neverBelowMin),
		}, {
			ID: "H3", Name: "guardrails", Inside: true, Exercised: hasFault,
			Statement: "No machine repair starts while the machine's circuit breaker is open, " +
				"or while its region has another repair running, automation frozen, or at least half its machines " +
				"unresponsive.",
			Checker: known.Judge(func(f *facts) history.Result { return oneRepairAtATime(f).Or(guardrails(f)) }),
		}, {
			ID: "H4", Name: "converges-no-leak", Inside: true,
			Statement: "After recovery, each machine has exactly the replicas and volumes that the newest placement " +
				"plans assign to it.",
			Checker: known.Judge(converges),
		}, {
			ID: "H5", Name: "volumes-durable",
			Statement: "Every acknowledged write to a storage volume appears exactly once in all later reads of that " +
				"volume. Built-in nodes keep it at the acknowledged position. A volume's epoch never decreases.",
			Checker: durable(t),
		}, {
			ID: "H6", Name: "shadow-is-silent", Inside: true, Exercised: has("ops:shadow"),
			Statement: "An autoscaling policy in shadow (dry-run) mode has no effect: replica counts follow only the " +
				"live policy.",
			Checker: known.Judge(shadowIsSilent),
		}, {
			ID: "H7", Name: "foresees", Inside: true, Timed: true, Exercised: has("ops:wear"), Needs: []string{"ops:wear"},
			Statement: "A machine with failing memory is drained before it dies, unless its region has another " +
				"fault. No healthy machine is drained because of a wrong failure prediction.",
			Checker: known.Judge(foresees),
		}, {
			ID: "H8", Name: "one-cause", Inside: true, Timed: true, Exercised: downsMachine(outageLeast),
			Statement: fmt.Sprintf("If one machine is down for %s and its region has no other fault, "+
				"the controllers open exactly one incident, which opens within %s and names that machine.",
				judging.Limit(outageLeast), judging.Limit(p.IncidentOpensWithin)),
			Checker: known.Judge(oneCause),
		}, {
			ID: "H11", Name: "refuses", Since: 1,
			Statement: "A request is rejected if and only if it is invalid, or is a conditional update of a service " +
				"that has changed in the meantime.",
			Checker: known.Judge(refuses),
		}, {
			ID: "H17", Name: "summaries-show-age", Exercised: labs.CutsRegion,
			Statement: "While a region is cut off, other regions report its status with an age that shows that the " +
				"data predates the partition.",
			Checker: checker.Func(summariesShowAge),
		}, {
			ID: "H18", Name: "no-blind-scale-in", Inside: true, Exercised: has("ops:mute"),
			Statement: "While a region's telemetry is lost, the autoscaler does not reduce the replica count of any " +
				"service there.",
			Checker: known.Judge(noBlindScaleIn),
		},
	}
}

// checks returns the implementation checks.
func checks(t nodes.Topology, known *labs.Facts[*facts]) []labs.Guarantee {
	all := []labs.Guarantee{
		{
			ID: "H9", Name: "truthful", Inside: true,
			Statement: "The machine that answers a service call had a ready replica of that service during the call. " +
				"The reply to why has the cause and the remedy of the current plan. " +
				"While no fault is active, a region's status summary matches its actual machine count, " +
				"free capacity and load.",
			Checker: known.Judge(truthful),
		}, {
			ID: "H10", Name: "by-policy", Inside: true,
			Statement: "Replica counts follow the decisions of the live autoscaling policy. " +
				"While no fault is active, the policy's load measurements match the load that clients sent.",
			Checker: known.Judge(byPolicy),
		}, {
			ID: "H12", Name: "helps-out", Inside: true, Timed: true,
			Statement: fmt.Sprintf("While no fault is active, a service whose region is full gets replicas in a "+
				"region with free capacity within %s. Those replicas stop within %s once they are no longer needed.",
				judging.Limit(helped), judging.Limit(ended)),
			Checker: known.Judge(helpsOut),
		}, {
			ID: "H19", Name: "learns-from-wear", Inside: true, Timed: true, Exercised: has("ops:wear"),
			Statement: fmt.Sprintf("When a machine dies of failing memory, the failure prediction model is updated "+
				"within %s, unless the region has another fault.", judging.Limit(learnsWithin)),
			Checker: known.Judge(learnsFromWear),
		}, {
			ID: "H20", Name: "stops-are-granted", Inside: true,
			Statement: fmt.Sprintf("A machine stops a ready replica only with the controllers' permission, "+
				"requested at most %s earlier. For each service, only one such permission is valid at a time.",
				judging.Limit(grantLongest)),
			Checker: known.Judge(func(f *facts) history.Result { return stopsHavePermission(f).Or(stopsAreGranted(f)) }),
		}, {
			ID: "H21", Name: "repairs-are-real", Inside: true, Exercised: hasFault,
			Statement: "A machine repair is reported as successful only if it succeeded. " +
				"A repair fails only if another fault interferes. A drained machine gets no replica until its " +
				"drain ends.",
			Checker: known.Judge(repairsAreReal),
		}, {
			ID: "H22", Name: "volumes-move-whole", Inside: true,
			Statement: "When a storage volume moves to a new pair of machines, the pair serves it only after both " +
				"machines have a full copy. No old copy is deleted before then.",
			Checker: known.Judge(volumesMoveWhole),
		}, {
			ID: "H23", Name: "no-false-incidents", Inside: true, Timed: true,
			Statement: "The controllers open no incident without a fault. They do not blame a network link when a " +
				"node is down. They do not drain a healthy machine because of a wrong failure prediction.",
			Checker: known.Judge(noFalseIncidents),
		},
	}
	raft := standard.Raft(t, p.Groups(t), standard.RaftIDs{Elections: "H13", Votes: "H14", Operations: "H15", KeepUp: "H16"})
	raft[2] = unlessHeldBack(raft[2], known)
	raft[2].Inside = true // only the events show which drains were held back
	cleansUp := standard.CleansUp("every controller is a Raft voter, and superseded placement plans are deleted.",
		standard.MissingVoters(p.Groups(t)), func(h *history.History) []string { return known.In(h).keptPlans() })
	return slices.Concat(all[:3], raft, all[3:], latency(t, known),
		[]labs.Guarantee{cleansUp, standard.GroupsCommit(p.Groups(t))})
}

// hasFault serves as Guarantee.Exercised for a guarantee about the response to any fault.
var hasFault = labs.Lacks("this run has no fault", func(nemesis.Fault) bool { return true })

// has returns a Guarantee.Exercised function that requires the fault schedule to contain the given fault, such as
// "ops:wear".
func has(spec string) func(nemesis.Schedule) string {
	return labs.Lacks("this run has no "+spec, func(f nemesis.Fault) bool { return f.Is(spec) })
}
