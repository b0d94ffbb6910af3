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
	"faultlab/nodes/designs/training"
)

func guarantees(t nodes.Topology, o *oracle) []labs.Guarantee {
	known := &labs.Facts[*facts]{Of: factsOf(t)}
	return standard.Tiered(slices.Concat(safety(t, known, o), availability(known)), checks(t, known, o))
}

// hasOneOf returns a Guarantee.Exercised function that requires at least one of the given faults in the run.
func hasOneOf(specs ...string) func(nemesis.Schedule) string {
	return labs.Lacks("this run has none of these faults: "+strings.Join(specs, ", "), func(f nemesis.Fault) bool {
		return slices.ContainsFunc(specs, f.Is)
	})
}

// safety returns the guarantees other than availability and recovery. A guarantee is marked Inside if it is about steps,
// samples, chunks or memory, which no reply shows, or about admin requests, which are not in the clients' history.
func safety(t nodes.Topology, known *labs.Facts[*facts], o *oracle) []labs.Guarantee {
	failures := []string{"kill", "power-loss", "pause", "partition", "wipe", "upgrade", "restart-all"}
	restarts := hasOneOf(append(slices.Clone(failures), "ops:resize", "ops:preempt")...)
	return []labs.Guarantee{
		{
			ID: "G1", Name: "same-weights",
			Statement: "The model weights that clients read are bit-identical to those of a single process that " +
				"trains the same job for the same number of steps.",
			Checker: checker.Func(o.sameWeights),
		}, {
			ID: "G2", Name: "sample-once", Inside: true, Exercised: restarts,
			Statement: "Each training sample is used exactly once per epoch, " +
				"not counting steps that a restart discarded.",
			Checker: known.Judge(sampleOnce),
		}, {
			ID: "G3", Name: "whole-checkpoint", Inside: true, Exercised: restarts,
			Statement: "A checkpoint that is recorded as complete is durable on two storage nodes. " +
				"Loading it restores exactly the weights of the step at which it was taken.",
			Checker: known.Judge(o.wholeCheckpoint),
		}, {
			ID: "G4", Name: "fenced-members", Inside: true, Exercised: hasOneOf("pause", "partition", "duplicate:late"),
			Needs: []string{"duplicate:late"},
			Statement: "After a job's workers are reassigned, no training step uses a message that was sent under an " +
				"earlier assignment.",
			Checker: known.Judge(fenced),
		}, {
			ID: "G5", Name: "little-redone", Inside: true, Timed: true, Exercised: hasOneOf(failures...),
			Statement: fmt.Sprintf("While %d workers, 2 storage nodes and 2 coordinators stay connected, "+
				"a failure makes a job repeat at most %d training steps. Training resumes within %s.",
				training.Fewest, repeatedMost, judging.Limit(resumesWithin(t))),
			Checker: known.Judge(littleRedone),
		}, {
			ID: "G6", Name: "memory-bound", Inside: true, Exercised: hasOneOf("ops:resize"),
			Statement: "No worker holds more than half of a job's weights, gradients and optimizer state in memory.",
			Checker:   known.Judge(memoryBound),
		}, {
			ID: "G7", Name: "it-learns",
			Statement: fmt.Sprintf("After %d training steps, the model's loss on unseen text is lower than that of a "+
				"baseline that predicts letters by their frequency. This holds with and without gradient compression.",
				learnedAfter),
			Checker: checker.Func(learns),
		}, {
			ID: "G8", Name: "in-turn", Inside: true, Timed: true, Exercised: hasOneOf("ops:preempt"),
			Statement: fmt.Sprintf("While %d workers, 2 storage nodes and 2 coordinators stay connected, "+
				"a job preempts any job "+
				"of lower priority within %s.", training.Fewest, judging.Limit(preemptsWithin(t))),
			Checker: known.Judge(inTurn),
		}, {
			ID: "G9", Name: "told-of-its-own",
			Statement: "An accepted job is never reported as unknown or confused with another job. " +
				"The step number of its latest checkpoint never decreases.",
			Checker: checker.Func(ownJob),
		}, {
			ID: "G10", Name: "as-resized", Inside: true, Exercised: hasOneOf("ops:resize"),
			Statement: "Starting 1 s after an administrator limits the number of workers, " +
				"no new assignment of workers to a job exceeds the limit.",
			Checker: known.Judge(asResized),
		}, {
			ID: "G14", Name: "refused-if-impossible",
			Statement: "A request is rejected if and only if it is invalid or cannot be fulfilled, " +
				"such as a request to lay out a model that is too large.",
			Checker: checker.Func(rejections),
		}, {
			ID: "G21", Name: "best-layout",
			Statement: "The layout that is returned for a model uses the fewest accelerators (GPUs) that have enough " +
				"memory for the model.",
			Checker: checker.Func(bestLayouts),
		},
	}
}

// checks returns the implementation checks.
func checks(t nodes.Topology, known *labs.Facts[*facts], o *oracle) []labs.Guarantee {
	raft := standard.Raft(t, training.Groups(t), standard.RaftIDs{Elections: "G17", Votes: "G18", Operations: "G19", KeepUp: "G20"})
	return slices.Concat([]labs.Guarantee{
		{
			ID: "G11", Name: "up-to-date", Inside: true, Timed: true,
			Statement: fmt.Sprintf("While no fault affects coordinators or storage nodes, every request is answered. "+
				"A job's reported status is at most %s old. Storage nodes serve a new checkpoint within %s.",
				judging.Limit(fresh), judging.Limit(servedWithin)),
			Checker: known.Judge(upToDate),
		}, {
			ID: "G12", Name: "saved-on-request", Inside: true, Timed: true,
			Statement: fmt.Sprintf("While no fault is active, a requested checkpoint completes within %s and %d "+
				"training steps. Every checkpoint completes within %s of the step that it saves, "+
				"even with one storage node down.",
				judging.Limit(savedWithin), training.SaveAhead, judging.Limit(wholeWithin)),
			Checker: known.Judge(savedOnRequest),
		}, {
			ID: "G13", Name: "ends-for-a-reason", Inside: true, Timed: true,
			Statement: fmt.Sprintf("An unplanned reassignment of a job's workers happens only if a worker was down, "+
				"slow or cut off. A planned reassignment discards at most %d training steps.", discardedMost),
			Checker: known.Judge(endsForAReason),
		},
		labs.SameStates("G15", "same-states"),
		{
			ID: "G16", Name: "light", Inside: true,
			Statement: fmt.Sprintf("Workers send at most %d kB of gradients per training step, "+
				"or 20%% of that amount with compression. A compressed ring exchange meets the 20%% as a mean over "+
				"%d or more steps.", bytesMost/1000, meanOver),
			Checker: known.Judge(light),
		},
	}, raft, []labs.Guarantee{
		{
			ID: "G22", Name: "same-steps", Inside: true,
			Statement: "After every training step, the weights in each shard of the model are bit-identical to those " +
				"of a single process that trains the same job.",
			Checker: known.Judge(o.sameSteps),
		}, {
			ID: "G23", Name: "status-matches-log", Inside: true,
			Statement: "The status that is reported for a job matches its assigned workers, " +
				"the steps that they completed, and its last complete checkpoint.",
			Checker: known.Judge(statusMatchesLog),
		}, {
			ID: "G24", Name: "uses-all-workers", Inside: true,
			Statement: "Once no fault has been " +
				"active for " + judging.Limit(joinsWithin) + ", the running job has as many " +
				"workers as the administrator allows.",
			Exercised: hasOneOf("ops:resize"), Checker: known.Judge(usesAllWorkers),
		}, {
			ID: "G25", Name: "halts-saving", Inside: true, Timed: true,
			Statement: "No checkpoint completes while all coordinators or all storage nodes are down. " +
				"Workers are not reassigned while all coordinators are down.",
			Exercised: labs.Lacks("no fault of this run kills all coordinators or all storage nodes for long enough",
				func(f nemesis.Fault) bool {
					return killsAll(f, coordinator) || killsAll(f, store)
				}),
			Checker: known.Judge(haltsSaving),
		},
		standard.CleansUp("every coordinator is a Raft voter, all workers take part in training, "+
			"and every storage node has the latest checkpoints.",
			standard.MissingVoters(training.Groups(t)),
			func(h *history.History) []string { return known.In(h).idle() },
			func(h *history.History) []string { return known.In(h).missingChunks() }),
		standard.GroupsCommit(training.Groups(t)),
	})
}
