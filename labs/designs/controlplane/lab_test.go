package controlplane_test

import (
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/designs/controlplane"
	"faultlab/labs/labstest"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

var trial = labstest.Trial{
	Lab: controlplane.Lab(), WithoutEvents: true,
	Start: func(spec nodes.Spec) (labs.Cluster, error) { return sim.Start(spec) },
}

func TestEveryKnownBugIsCaught(t *testing.T) { trial.Bugs(t) }

func TestGuideListsEveryGuaranteeAndBug(t *testing.T) { trial.Guide(t) }

func TestGuaranteesHoldUnderFaults(t *testing.T) {
	always := []string{"H1", "H2", "H4", "H5", "A1", "A5", "R1"}
	trial.Holds(t, func(id string, c labstest.Case) bool { return c.Nemesis == "none" && slices.Contains(always, id) })
}

func TestTheSameSeedGivesTheSameBytes(t *testing.T) {
	faults := []string{"partition", "power-loss", "ops", "ops:drain", "ops:wear", "wipe"}
	trial.Repeats(t, labs.Options{Seed: 7, Time: 40 * time.Second, Nemesis: faults}, "controlplane: a copy that was moved was deleted")
}

const breakerOpens = "controlplane: a circuit breaker kept a machine from being repaired"

// Three repairs fail only if one machine stays down while the rest of its region works.
func TestGuaranteesHoldWhileACircuitBreakerIsOpen(t *testing.T) {
	plan := nemesis.Schedule{{Kind: "kill", Nodes: []nodes.ID{"am1"}, At: 2 * time.Second, For: 25 * time.Second}}
	run := trial.Do(t, labs.Options{Seed: 1, Time: 28 * time.Second, Plan: plan})
	if run.Verdict != history.Pass {
		t.Errorf("verdict of the run: got %v, want pass: %s %v", run.Verdict, run.Reason, run.Violations())
	}
	if run.Reached[breakerOpens] == 0 {
		t.Errorf("the run did not reach %q", breakerOpens)
	}
}

func TestRunsReachEveryProbe(t *testing.T) {
	trial.Reached(t, "../../../nodes/designs/controlplane", map[string]string{
		breakerOpens: "TestGuaranteesHoldWhileACircuitBreakerIsOpen reaches it",
		"replicated: a replica that differed was stopped":         "nothing changes a replica's memory",
		"replicated: a replica was given the state of the others": "nothing changes a replica's memory",
		"replicated: a straggler was refused":                     "each want has a name of its own",
		"controlplane: leave to stop a replica came too late":     "it takes a pause between two messages",
	})
}
