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
	p "faultlab/nodes/multicloud"
)

// timelyCalls are the faults under which a create call reaches its provider within p.GoneAfter or never, as the design
// assumes. They are all faults but duplicate:late.
var timelyCalls = append(slices.DeleteFunc(slices.Clone(labs.SafetyFaults), func(kind string) bool { return kind == "duplicate" }),
	"duplicate:one", "duplicate:region", "duplicate:all")

func guarantees(t nodes.Topology) []labs.Guarantee {
	known := &labs.Facts[*facts]{Of: factsOf}
	return standard.Tiered(slices.Concat(safety(known), availability(t, known)), checks(t, known))
}

// safety returns the guarantees other than availability and recovery. Those that are Inside are about the instances at
// the providers and the work that they get. Clients never contact a provider.
func safety(known *labs.Facts[*facts]) []labs.Guarantee {
	return []labs.Guarantee{
		{
			ID: "M1", Name: "create-once", Inside: true, Under: timelyCalls,
			Statement: "No create takes effect twice: a request makes one resource, and a generation has at most one live instance.",
			Checker:   known.Judge(createOnce),
		}, {
			ID: "M2", Name: "no-orphans", Inside: true, Under: timelyCalls,
			Statement: "From " + judging.Limit(settled) + " after the last fault and its last change, a resource's live " +
				"instances are exactly those that the control plane records as ready.",
			Checker: known.InTime(noOrphans),
		}, {
			ID: "M3", Name: "linearizable-api",
			Statement: "Create, get, update and delete of a resource are linearizable across all clouds, except for a get " +
				"that reports an age.",
			Checker: checker.Linearizable[resource]{Model: model(false), View: view(nil), AtLeast: 100},
		}, {
			ID: "M4", Name: "single", Inside: true,
			Statement: "Once a generation of a single resource has been given work, no older generation gets any.",
			Checker:   known.Judge(single),
		}, {
			ID: "M5", Name: "deletes-with-cause", Inside: true, Under: timelyCalls,
			Statement: "A healthy instance is replaced only for an update, an evacuation or a lost cloud, and is " +
				"deleted only after its replacement is ready or its resource is deleted.",
			Checker: known.InTime(deletesWithCause),
		}, {
			ID: "M6", Name: "silence-is-not-death", Inside: true, Exercised: hasOutage,
			Statement: "A cloud does not fail over if its machines were given work in the preceding " + judging.Limit(working) +
				", even if its API is down.",
			Checker: known.InTime(silenceIsNotDeath),
		}, {
			ID: "M7", Name: "within-limit", Inside: true, Under: timelyCalls,
			Statement: "The total price of all live instances never exceeds the limit, even during a failover.",
			Checker:   known.Judge(withinLimit),
		}, {
			ID: "M13", Name: "rejects-invalid",
			Statement: "Every invalid request is rejected. A valid one is rejected only for the limit, a quota, or a " +
				"resource that has changed or was deleted.",
			Checker: checker.Func(rejectsInvalid),
		}, {
			ID: "M14", Name: "bill-is-complete", Inside: true, Under: timelyCalls,
			Statement: "A bill includes every live instance, and after recovery nothing else.",
			Checker:   known.Judge(billIsComplete),
		}, {
			ID: "M15", Name: "stale-reads-show-age", Exercised: losesMajority,
			Statement: "While two of the three control nodes are down, no get claims to be newer than the loss of the majority.",
			Checker:   checker.Func(staleReadsShowAge),
		},
	}
}

// checks returns the implementation checks.
func checks(t nodes.Topology, known *labs.Facts[*facts]) []labs.Guarantee {
	all := []labs.Guarantee{labs.SameStates("M8", "same-states")}
	all = append(all, standard.Raft(t, p.Groups(t), standard.RaftIDs{Elections: "M9", Votes: "M10", Operations: "M11", KeepUp: "M12"})...)
	cleansUp := standard.CleansUp("every control node has its vote, and every resource is ready and gets work.",
		standard.MissingVoters(p.Groups(t)), func(h *history.History) []string { return known.In(h).halfMade() })
	cleansUp.Under = timelyCalls
	return append(all, labs.Guarantee{
		ID: "M16", Name: "replies-match-log", Inside: true,
		Statement: "Generations, states, clouds, bills and rejections for lack of room agree with the log. A get that " +
			"reports an age was true that long ago.",
		Checker: known.Judge(repliesMatchLog),
	}, labs.Guarantee{
		ID: "M17", Name: "log-is-sound", Inside: true, Under: timelyCalls,
		Statement: "A generation is placed only in a cloud that is open to it, becomes ready once, and is paid for until " +
			"no create call can arrive any more.",
		Checker: known.Judge(logIsSound),
	}, labs.Guarantee{
		ID: "M18", Name: "avoids-silent-api", Inside: true, Timed: true, Exercised: hasOutage,
		Statement: "From " + judging.Limit(noticed) + " after a provider's API goes down, resources that may run anywhere " +
			"are placed elsewhere. Its machines still get work.",
		Checker: known.Judge(avoidsSilentAPI),
	}, labs.Guarantee{
		ID: "M19", Name: "halts-without-majority", Inside: true, Timed: true, Exercised: losesMajority,
		Statement: "While two of the three control nodes are down, no single resource gets work, and a get does not " +
			"overstate its age.",
		Checker: known.Judge(haltsWithoutMajority),
	}, labs.Guarantee{
		ID: "A5", Name: "prompt", Inside: true, Timed: true, Under: timelyCalls,
		Statement: fmt.Sprintf("While no fault is active, an instance is ready, or is deleted, within %s in the median and "+
			"%s at most. Only lost replies cause repeated create calls.", judging.Limit(medianWithin), judging.Limit(allWithin)),
		Checker: known.Judge(prompt),
	}, cleansUp)
}
