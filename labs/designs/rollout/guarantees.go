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
	r "faultlab/nodes/designs/rollout"
)

func guarantees(t nodes.Topology) []labs.Guarantee {
	known := &labs.Facts[*facts]{Of: factsOf(t)}
	return standard.Tiered(slices.Concat(safety(known), availability(t)), checks(t, known))
}

// safety returns all guarantees except those for availability and recovery. A guarantee whose Inside field is true
// needs the controllers' log. Replies to clients are not enough, because they do not show the rollout step at each log
// entry, or the request that caused the entry.
func safety(known *labs.Facts[*facts]) []labs.Guarantee {
	return []labs.Guarantee{
		{
			ID: "V1", Name: "one-version",
			Statement: "Each answer equals the output of the program version and A/B variant that the answer names, " +
				"run with that version's own feature flags.",
			Checker: known.Judge(oneVersion),
		}, {
			ID: "V2", Name: "never-back",
			Statement: "A user never sees the rollout state go backwards: each answer reflects at least the log " +
				"entry of that user's previous answer, on any server.",
			Checker: checker.Func(neverBack),
		}, {
			ID: "V3", Name: "ring-bound", Inside: true,
			Statement: "A new version and its feature flags reach only the users included in the current rollout " +
				"step. A hash of the user's id selects the A/B variant.",
			Checker: known.Judge(ringBound),
		}, {
			ID: "V4", Name: "evidence-first", Inside: true,
			Statement: fmt.Sprintf("A rollout advances only after the new version answers %d requests. "+
				"Against the stable version, it shows at most %d percentage points more errors and %d%% higher "+
				"median running time.", r.Enough, r.ErrorsWithin, r.TimeWithin),
			Checker: known.Judge(evidenceFirst),
		}, {
			ID: "V5", Name: "bad-stays-small", Inside: true, Needs: []string{"ops:bad-release"},
			Statement: "A bad version, which fails on at least 25% of inputs, receives at most 1% of the run's " +
				"user requests.",
			Checker: known.Judge(badStaysSmall),
		}, {
			ID: "V6", Name: "rollback-bound", Inside: true,
			Statement: fmt.Sprintf("If an unfinished rollout is rolled back, its version stops answering requests "+
				"within %s, even on servers that are cut off.", judging.Limit(forgotten)),
			Under:     slices.DeleteFunc(slices.Clone(labs.SafetyFaults), judging.SkewsClocks.Has),
			Exercised: labs.Lacks("this run has no partition", func(f nemesis.Fault) bool { return judging.Cuts.Has(f.Kind) }),
			Checker:   known.Judge(rollbackBound),
		}, {
			ID: "V7", Name: "config-linearizable",
			Statement: "Operators' changes to the rollout state, and their reads of that state, are linearizable.",
			Checker:   known.Judge(configLinearizable),
		}, {
			ID: "V8", Name: "shadow-unseen", Inside: true,
			Statement: "While a new version is being tested on shadow traffic, its output is never returned to a user.",
			Checker:   known.Judge(shadowUnseen),
		}, {
			ID: "V12", Name: "freeze-holds", Inside: true,
			Statement: "During a deployment freeze, the only changes that take effect are rollbacks and the end of " +
				"the freeze.",
			Checker: known.Judge(freezeHolds),
		}, {
			ID: "V13", Name: "differences-are-real", Inside: true,
			Statement: "The report on a shadow test lists only real differences between the outputs of the new and " +
				"the stable version. Without faults, it lists every difference that occurred, and counts the answers.",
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
	// Admin operations have no deadline, because the controllers may correctly reject a rollback or a release.
	return append(standard.Raft(t, r.Groups(t), standard.RaftIDs{Elections: "V9", Votes: "V10", KeepUp: "V11"}),
		labs.Guarantee{
			ID: "V14", Name: "sticky-version", Inside: true,
			Statement: "While no fault is active and the rollout state does not change, " +
				"all requests of a user are answered by the same version. Requests on which the new version fails " +
				"are exempt.",
			Checker: known.Judge(stickyVersion),
		}, labs.Guarantee{
			ID: "V15", Name: "stops-bad-soon", Inside: true, Needs: []string{"ops:bad-release"},
			Statement: fmt.Sprintf("While no fault is active, a version that fails on at least 25%% of inputs is "+
				"rolled back within %s after its first %d user requests.", judging.Limit(stoppedWithin), r.Enough),
			Checker: known.Judge(stopsBadSoon),
		}, labs.Guarantee{
			ID: "V16", Name: "waits-for-regions", Inside: true,
			Statement: "A rollout never advances into or past a region that is cut off. " +
				"The rollout state does not change while all controllers are down.",
			Exercised: labs.Lacks("no fault of this run cuts off a region or stops all controllers", func(f nemesis.Fault) bool {
				return f.Is("partition:region") || stopsControllers(f)
			}),
			Checker: known.Judge(waitsForRegions),
		},
		standard.CleansUp("every controller is a Raft voter, and every server has caught up with the controllers' log.",
			standard.MissingVoters(r.Groups(t)), func(h *history.History) []string { return known.In(h).behind() }),
		standard.GroupsCommit(r.Groups(t)),
	)
}
