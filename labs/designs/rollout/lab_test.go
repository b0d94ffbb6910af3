package rollout_test

import (
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/designs/rollout"
	"faultlab/labs/labstest"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

var trial = labstest.Trial{
	Lab: rollout.Lab(), WithoutEvents: true,
	Start: func(spec nodes.Spec) (labs.Cluster, error) { return sim.Start(spec) },
}

func TestEveryKnownBugIsCaught(t *testing.T) { trial.Bugs(t) }

func TestGuideListsEveryGuaranteeAndBug(t *testing.T) { trial.Guide(t) }

func TestGuaranteesHoldUnderFaults(t *testing.T) {
	always := []string{"V1", "V2", "V3", "V4", "V7", "V8", "R1"}
	trial.Holds(t, func(id string, c labstest.Case) bool { return c.Nemesis == "none" && slices.Contains(always, id) })
}

func TestTheSameSeedGivesTheSameBytes(t *testing.T) {
	faults := []string{"partition", "power-loss", "ops", "ops:bad-release", "wipe"}
	trial.Repeats(t, labs.Options{Seed: 7, Time: 40 * time.Second, Nemesis: faults}, "rollout: a request waited for the log")
}

// While all controllers are down, users are still served, and no version can be released.
func TestUsersAreServedWithoutControllers(t *testing.T) {
	for seed := uint64(1); seed <= 2; seed++ {
		run := trial.Do(t, labs.Options{Seed: seed, Plan: labstest.Plan(t, "no-controllers"), Time: 35 * time.Second})
		for _, j := range run.Judged {
			if j.Verdict == history.Fail || j.ID == "A3" && j.Verdict != history.Pass {
				t.Errorf("seed %d: %s got verdict %v, want no failure and a pass for A3; reason: %s", seed, j.ID, j.Verdict, j.Reason)
			}
		}
	}
}

func TestRunsReachEveryProbe(t *testing.T) {
	trial.Reached(t, "../../../nodes/designs/rollout", map[string]string{
		"replicated: a replica that differed was stopped":         "nothing changes a replica's memory",
		"replicated: a replica was given the state of the others": "nothing changes a replica's memory",
		"replicated: a straggler was refused":                     "each change has a name of its own",
	})
}
