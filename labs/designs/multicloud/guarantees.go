package multicloud

import (
	"fmt"
	"slices"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/standard"
	"faultlab/nodes"
	p "faultlab/nodes/designs/multicloud"
)

// timelyCalls are the faults under which a create call reaches its provider within p.GoneAfter or never, as the design
// assumes. They are all faults but duplicate:late.
var timelyCalls = append(slices.DeleteFunc(slices.Clone(labs.SafetyFaults), func(kind string) bool { return kind == "duplicate" }),
	"duplicate:one", "duplicate:region", "duplicate:all")

func guarantees(t nodes.Topology) []labs.Guarantee {
	known := &labs.Facts[*facts]{Of: factsOf}
	return standard.Tiered(slices.Concat(safety(known), availability(t, known)), checks(t, known))
}

// safety returns all guarantees except those of availability and recovery. The guarantees about instances and their
// work have Inside set: their checkers need the nodes' events, because clients never contact a provider.
func safety(known *labs.Facts[*facts]) []labs.Guarantee {
	return []labs.Guarantee{
		{
			ID: "M1", Name: "create-once", Inside: true, Under: timelyCalls,
			Statement: "No create takes effect twice. A client's request creates at most one resource, " +
				"and each generation (version) of a resource has at most one live cloud instance.",
			Checker: known.Judge(createOnce),
		}, {
			ID: "M2", Name: "no-orphans", Inside: true, Under: timelyCalls,
			Statement: fmt.Sprintf("No cloud instance is leaked or missing. After %s without faults or changes, "+
				"a resource's live instances are exactly those that the control plane records as ready.",
				judging.Limit(settled)),
			Checker: known.Judge(noOrphans),
		}, {
			ID: "M3", Name: "linearizable-api",
			Statement: "Create, get, update and delete of a resource are linearizable across all clouds, " +
				"except for reads that are marked as stale.",
			Checker: checker.Linearizable[resource]{Model: model(false), View: view(nil), AtLeast: 100},
		}, {
			ID: "M4", Name: "single", Inside: true,
			Statement: "Singleton resources are fenced: once a replacement instance has been given work, " +
				"no older instance of that resource gets work.",
			Checker: known.Judge(single),
		}, {
			ID: "M5", Name: "deletes-with-cause", Inside: true, Under: timelyCalls,
			Statement: "A healthy instance is replaced only for an update, or when its cloud is evacuated or fails. " +
				"The instance survives until its replacement is ready or its resource is deleted.",
			Checker: known.Judge(deletesWithCause),
		}, {
			ID: "M6", Name: "silence-is-not-death", Inside: true, Exercised: hasOutage,
			Statement: fmt.Sprintf("An outage of a provider's API alone causes no failover: "+
				"machines stay in their cloud if any machine there fetched work in the preceding %s.",
				judging.Limit(working)),
			Checker: known.Judge(silenceIsNotDeath),
		}, {
			ID: "M7", Name: "within-limit", Inside: true, Under: timelyCalls,
			Statement: "The total price of all live instances never exceeds the spending limit, " +
				"even during a failover.",
			Checker: known.Judge(withinLimit),
		}, {
			ID: "M13", Name: "rejects-invalid",
			Statement: "Every invalid request is rejected. A valid request is rejected only because of the spending " +
				"limit, a provider's quota, or a resource that has changed or was deleted.",
			Checker: checker.Func(rejectsInvalid),
		}, {
			ID: "M14", Name: "bill-is-complete", Inside: true, Under: timelyCalls,
			Statement: "A bill includes the cost of every live cloud instance. After recovery from faults, " +
				"it includes no other cost.",
			Checker: known.Judge(billIsComplete),
		}, {
			ID: "M15", Name: "stale-reads-show-age", Exercised: losesMajority,
			Statement: "While two of the three control nodes are down, every read is marked as stale, " +
				"and its reported age covers the time since the Raft majority was lost.",
			Checker: checker.Func(staleReadsShowAge),
		},
	}
}

// checks returns the implementation checks.
func checks(t nodes.Topology, known *labs.Facts[*facts]) []labs.Guarantee {
	all := []labs.Guarantee{labs.SameStates("M8", "same-states")}
	all = append(all, standard.Raft(t, p.Groups(t), standard.RaftIDs{Elections: "M9", Votes: "M10", Operations: "M11", KeepUp: "M12"})...)
	cleansUp := standard.CleansUp("every control node is a Raft voter, and every resource is ready and gets work.",
		standard.MissingVoters(p.Groups(t)), func(h *history.History) []string { return known.In(h).halfMade() })
	cleansUp.Under = timelyCalls
	return append(all, labs.Guarantee{
		ID: "M16", Name: "replies-match-log", Inside: true,
		Statement: "Replies agree with the control plane's Raft log. This covers a resource's generation, " +
			"state and cloud, bills, and rejections for a quota or the spending limit. A stale read is no older than " +
			"the age that it reports.",
		Checker: known.Judge(repliesMatchLog),
	}, labs.Guarantee{
		ID: "M17", Name: "log-is-sound", Inside: true, Under: timelyCalls,
		Statement: "An instance is placed in the cloud that the client chose, or else in a cloud that is not being " +
			"evacuated. Each instance is recorded as ready at most once. An instance's price counts against the spending " +
			"limit while the instance is alive, and also while a delayed create call could still reach the provider.",
		Checker: known.Judge(logIsSound),
	}, labs.Guarantee{
		ID: "M18", Name: "avoids-silent-api", Inside: true, Timed: true, Exercised: hasOutage,
		Statement: fmt.Sprintf("Once a provider's API has been down for %s under one leader, new resources that may run "+
			"in any cloud are placed in other clouds. Machines that already run at that provider still get work.",
			judging.Limit(noticed)),
		Checker: known.Judge(avoidsSilentAPI),
	}, labs.Guarantee{
		ID: "M19", Name: "halts-without-majority", Inside: true, Timed: true, Exercised: losesMajority,
		Statement: "While two of the three control nodes are down, no singleton resource is given work, " +
			"and stale reads do not overstate the age of their data.",
		Checker: known.Judge(haltsWithoutMajority),
	}, labs.Guarantee{
		ID: "A5", Name: "prompt", Inside: true, Timed: true, Under: timelyCalls,
		Statement: fmt.Sprintf("While no fault is active, creating or deleting a cloud instance takes at most %s, "+
			"and the median is at most %s. Create calls are retried only as often as lost replies explain.",
			judging.Limit(allWithin), judging.Limit(medianWithin)),
		Checker: known.Judge(prompt),
	}, cleansUp, standard.GroupsCommit(p.Groups(t)))
}
