package training_test

import (
	"slices"
	"testing"
	"time"

	"faultlab/labs"
	"faultlab/labs/labstest"
	"faultlab/labs/training"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

var trial = labstest.Trial{
	Lab: training.Lab(), WithoutEvents: true,
	Start: func(spec nodes.Spec) (labs.Cluster, error) { return sim.Start(spec) },
}

func TestEveryKnownBugIsCaught(t *testing.T) { trial.Bugs(t) }

func TestGuideListsEveryGuaranteeAndBug(t *testing.T) { trial.Guide(t) }

func TestGuaranteesHoldUnderFaults(t *testing.T) {
	always := []string{"G1", "G7", "R1"}
	trial.Holds(t, func(id string, c labstest.Case) bool { return c.Nemesis == "none" && slices.Contains(always, id) })
}

func TestTheSameSeedGivesTheSameBytes(t *testing.T) {
	faults := []string{"partition:region", "power-loss", "ops", "clock", "wipe"}
	trial.Repeats(t, labs.Options{Seed: 7, Time: 30 * time.Second, Nemesis: faults}, "training: a generation ended since a worker was gone")
}

func TestRunsReachEveryProbe(t *testing.T) {
	trial.Reached(t, "../../nodes/training", map[string]string{
		"replicated: a duplicate was answered from the session":   "jobs have ids, and no sessions",
		"replicated: a straggler was refused":                     "jobs have ids, and no sessions",
		"replicated: a member that is gone was left out":          "the simulator has no gossip",
		"replicated: a replica that differed was stopped":         "nothing changes a replica's memory",
		"replicated: a replica was given the state of the others": "nothing changes a replica's memory",
	})
}

func BenchmarkRun(b *testing.B) {
	seed := uint64(0)
	for b.Loop() {
		seed++
		trial.Do(b, labs.Options{Seed: seed})
	}
}
