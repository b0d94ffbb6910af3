package rollout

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
	r "faultlab/nodes/rollout"
)

func guarantees(t nodes.Topology) []labs.Guarantee {
	known := &labs.Facts[*facts]{Of: factsOf(t)}
	return standard.Tiered(slices.Concat(safety(known), availability(t)), checks(t, known))
}

// safety returns the guarantees other than availability and recovery. Those that are Inside need the controllers' log: no
// reply says which version was at which step at an entry, or whose change an entry is.
func safety(known *labs.Facts[*facts]) []labs.Guarantee {
	return []labs.Guarantee{
		{
			ID: "V1", Name: "one-version",
			Statement: "Each answer is the output of the version and variant that it names, run with that version's own flags.",
			Checker:   known.Judge(oneVersion),
		}, {
			ID: "V2", Name: "never-back",
			Statement: "A user is never answered at an earlier log entry than before, on any server.",
			Checker:   checker.Func(neverBack),
		}, {
			ID: "V3", Name: "ring-bound", Inside: true,
			Statement: "A new version and its flags reach only the users of its current step, each in the variant that the " +
				"user's hash selects.",
			Checker: known.Judge(ringBound),
		}, {
			ID: "V4", Name: "evidence-first", Inside: true,
			Statement: fmt.Sprintf("A version passes a step only on %d real answers, with at most %d percentage points more "+
				"errors and %d%% more time than the proven version.", r.Enough, r.ErrorsWithin, r.TimeWithin),
			Checker: known.Judge(evidenceFirst),
		}, {
			ID: "V5", Name: "bad-stays-small", Inside: true, Needs: []string{"ops:bad-release"},
			Statement: "A version that fails 25% of its inputs is tried on at most 1% of the run's requests.",
			Checker:   known.Judge(badStaysSmall),
		}, {
			ID: "V6", Name: "rollback-bound", Inside: true,
			Statement: "From " + judging.Limit(forgotten) + " after its rollback, an unproven version answers no request, " +
				"even on servers that are cut off.",
			Under:     slices.DeleteFunc(slices.Clone(labs.SafetyFaults), judging.SkewsClocks.Has),
			Exercised: labs.Lacks("this run has no partition", func(f nemesis.Fault) bool { return judging.Cuts.Has(f.Kind) }),
			Checker:   known.Judge(rollbackBound),
		}, {
			ID: "V7", Name: "config-linearizable",
			Statement: "Operators' changes and reads are linearizable.",
			Checker:   known.Judge(configLinearizable),
		}, {
			ID: "V8", Name: "shadow-unseen", Inside: true,
			Statement: "A version in the shadow step never answers a user.",
			Checker:   known.Judge(shadowUnseen),
		}, {
			ID: "V12", Name: "freeze-holds", Inside: true,
			Statement: "While the service is frozen, only rollbacks and the end of the freeze take effect.",
			Checker:   known.Judge(freezeHolds),
		}, {
			ID: "V13", Name: "differences-are-real", Inside: true,
			Statement: "A comparison lists only real differences between a shadow version and the proven version, and all " +
				"of them if no fault was active.",
			Checker: known.Judge(differencesAreReal),
		}, {
			ID: "V17", Name: "changes-once", Inside: true,
			Statement: "An operator's change takes effect at most once, however often it is retried.",
			Checker:   known.Judge(changedOnce),
		},
	}
}

// checks returns the implementation checks.
func checks(t nodes.Topology, known *labs.Facts[*facts]) []labs.Guarantee {
	// Admin operations have no deadline, because a rollback or a release is rightly rejected at times.
	return append(standard.Raft(t, r.Groups(t), standard.RaftIDs{Elections: "V9", Votes: "V10", KeepUp: "V11"}),
		labs.Guarantee{
			ID: "V14", Name: "sticky-version", Inside: true,
			Statement: "While no fault is active, a user gets the same version for all requests at one log entry, unless " +
				"that version fails.",
			Checker: known.Judge(stickyVersion),
		}, labs.Guarantee{
			ID: "V15", Name: "stops-bad-soon", Inside: true, Needs: []string{"ops:bad-release"},
			Statement: fmt.Sprintf("While no fault is active, a version that fails 25%% of its inputs is rolled back within "+
				"%s of its first %d requests.", judging.Limit(stoppedWithin), r.Enough),
			Checker: known.Judge(stopsBadSoon),
		}, labs.Guarantee{
			ID: "V16", Name: "waits-for-regions", Inside: true,
			Statement: "No version advances into or past a region that is cut off, and nothing is logged while all " +
				"controllers are down.",
			Exercised: labs.Lacks("no fault of this run cuts off a region or stops all controllers", func(f nemesis.Fault) bool {
				return f.Is("partition:region") || stopsControllers(f)
			}),
			Checker: known.Judge(waitsForRegions),
		},
		standard.CleansUp("every controller has its vote, and all servers follow the log.",
			standard.MissingVoters(r.Groups(t)), func(h *history.History) []string { return known.In(h).behind() }),
	)
}
