package training

import (
	"fmt"
	"slices"
	"strings"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/labs/internal/standard"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/training"
)

func guarantees(t nodes.Topology, o *oracle) []labs.Guarantee {
	known := &labs.Facts[*facts]{Of: factsOf(t)}
	return standard.Tiered(slices.Concat(safety(t, known, o), availability(known)), checks(t, known, o))
}

// hasOneOf returns Guarantee.Exercised for a guarantee that needs one of some faults.
func hasOneOf(specs ...string) func(nemesis.Schedule) string {
	return labs.Lacks("this run has none of these faults: "+strings.Join(specs, ", "), func(f nemesis.Fault) bool {
		return slices.ContainsFunc(specs, f.Is)
	})
}

// safety returns the guarantees other than availability and recovery. Those that are Inside are about steps, samples,
// chunks and memory, which no reply shows, or about the administrator's requests, which are not in the clients' history.
func safety(t nodes.Topology, known *labs.Facts[*facts], o *oracle) []labs.Guarantee {
	failures := []string{"kill", "power-loss", "pause", "partition", "wipe", "upgrade", "restart-all"}
	restarts := hasOneOf(append(slices.Clone(failures), "ops:resize", "ops:preempt")...)
	return []labs.Guarantee{
		{
			ID: "G1", Name: "same-weights",
			Statement: "The weights that clients read are, bit for bit, those of a single process that trains the same job " +
				"for as many steps.",
			Checker: checker.Func(o.sameWeights),
		}, {
			ID: "G2", Name: "sample-once", Inside: true, Exercised: restarts,
			Statement: "Each sample is used exactly once per epoch, not counting steps that a restart discarded.",
			Checker:   known.Judge(sampleOnce),
		}, {
			ID: "G3", Name: "whole-checkpoint", Inside: true, Exercised: restarts,
			Statement: "A checkpoint that is logged as whole is durable on two stores, and loads as the weights of its step.",
			Checker:   known.Judge(o.wholeCheckpoint),
		}, {
			ID: "G4", Name: "fenced-members", Inside: true, Exercised: hasOneOf("pause", "partition", "duplicate:late"),
			Needs:     []string{"duplicate:late"},
			Statement: "No message from an older generation enters a step.",
			Checker:   known.Judge(fenced),
		}, {
			ID: "G5", Name: "little-redone", Inside: true, Timed: true, Exercised: hasOneOf(failures...),
			Statement: fmt.Sprintf("While %d workers, two stores and two coordinators stay connected, a failure costs at most "+
				"%d repeated steps and %s without progress.", training.Fewest, repeatedMost, judging.Limit(resumesWithin(t))),
			Checker: known.Judge(littleRedone),
		}, {
			ID: "G6", Name: "memory-bound", Inside: true, Exercised: hasOneOf("ops:resize"),
			Statement: "No worker holds more than half of a job's weights, gradients and optimizer state in memory.",
			Checker:   known.Judge(memoryBound),
		}, {
			ID: "G7", Name: "it-learns",
			Statement: fmt.Sprintf("After %d steps, with or without compression, the loss on unseen text is below that of "+
				"guessing by letter frequency.", learnedAfter),
			Checker: checker.Func(learns),
		}, {
			ID: "G8", Name: "in-turn", Inside: true, Timed: true, Exercised: hasOneOf("ops:preempt"),
			Statement: fmt.Sprintf("While %d workers, two stores and two coordinators stay connected, a job preempts any job "+
				"of lower priority within %s.", training.Fewest, judging.Limit(preemptsWithin(t))),
			Checker: known.Judge(inTurn),
		}, {
			ID: "G9", Name: "told-of-its-own",
			Statement: "An accepted job keeps its identity and progress: it is never unknown or confused with another job, " +
				"and its saved step never decreases.",
			Checker: checker.Func(ownJob),
		}, {
			ID: "G10", Name: "as-resized", Inside: true, Exercised: hasOneOf("ops:resize"),
			Statement: "From 1 s after an administrator limits the number of workers, no new generation exceeds the limit.",
			Checker:   known.Judge(asResized),
		}, {
			ID: "G14", Name: "refused-if-impossible",
			Statement: "A request is rejected if and only if it is invalid or impossible.",
			Checker:   checker.Func(rejections),
		}, {
			ID: "G21", Name: "best-layout",
			Statement: "A model is laid out on the fewest accelerators that have room for it.",
			Checker:   checker.Func(bestLayouts),
		},
	}
}

// checks returns the implementation checks.
func checks(t nodes.Topology, known *labs.Facts[*facts], o *oracle) []labs.Guarantee {
	raft := standard.Raft(t, training.Groups(t), standard.RaftIDs{Elections: "G17", Votes: "G18", Operations: "G19", KeepUp: "G20"})
	return slices.Concat([]labs.Guarantee{
		{
			ID: "G11", Name: "up-to-date", Inside: true, Timed: true,
			Statement: fmt.Sprintf("While coordinators and stores have no fault, every request is answered. A status is at "+
				"most %s old, and stores serve a checkpoint within %s.", judging.Limit(fresh), judging.Limit(servedWithin)),
			Checker: known.Judge(upToDate),
		}, {
			ID: "G12", Name: "saved-on-request", Inside: true, Timed: true,
			Statement: fmt.Sprintf("While no fault is active, a requested checkpoint is whole within %s and %d steps. Every "+
				"checkpoint is whole within %s of its step, even with one store down.",
				judging.Limit(savedWithin), training.SaveAhead, judging.Limit(wholeWithin)),
			Checker: known.Judge(savedOnRequest),
		}, {
			ID: "G13", Name: "ends-for-a-reason", Inside: true, Timed: true,
			Statement: fmt.Sprintf("A generation ends early only if a worker was down, slow or cut off. A planned change "+
				"of generation discards at most %d steps.", discardedMost),
			Checker: known.Judge(endsForAReason),
		},
		labs.SameStates("G15", "same-states"),
		{
			ID: "G16", Name: "light", Inside: true,
			Statement: fmt.Sprintf("A step sends at most %d kB of gradients, or 20%% of that with compression.", bytesMost/1000),
			Checker:   known.Judge(light),
		},
	}, raft, []labs.Guarantee{
		{
			ID: "G22", Name: "same-steps", Inside: true,
			Statement: "After every step, each rank's weights are bit for bit those of a single process.",
			Checker:   known.Judge(o.sameSteps),
		}, {
			ID: "G23", Name: "status-matches-log", Inside: true,
			Statement: "A job's status agrees with its generation's workers, with the steps that they did, and with the " +
				"last whole checkpoint.",
			Checker: known.Judge(statusMatchesLog),
		}, {
			ID: "G24", Name: "uses-all-workers", Inside: true,
			Statement: "Once no fault has been active for " + judging.Limit(joinsWithin) + ", a generation has as many " +
				"workers as the administrator allows.",
			Exercised: hasOneOf("ops:resize"), Checker: known.Judge(usesAllWorkers),
		}, {
			ID: "G25", Name: "halts-saving", Inside: true, Timed: true,
			Statement: "No checkpoint becomes whole while all coordinators or all stores are down, and no generation " +
				"starts without coordinators.",
			Exercised: labs.Lacks("no fault of this run kills all coordinators or all stores for long enough",
				func(f nemesis.Fault) bool {
					return killsAll(f, coordinator) || killsAll(f, store)
				}),
			Checker: known.Judge(haltsSaving),
		},
		standard.CleansUp("every coordinator has its vote, all workers do steps, and every store has the last checkpoints.",
			standard.MissingVoters(training.Groups(t)),
			func(h *history.History) []string { return known.In(h).idle() },
			func(h *history.History) []string { return known.In(h).missingChunks() }),
	})
}
