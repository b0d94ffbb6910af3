package graph_test

import (
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/designs/graph"
	"faultlab/labs/labstest"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

var trial = labstest.Trial{
	Lab: graph.Lab(), WithoutEvents: true,
	Start: func(spec nodes.Spec) (labs.Cluster, error) { return sim.Start(spec) },
}

func TestEveryKnownBugIsCaught(t *testing.T) { trial.Bugs(t) }

func TestGuideListsEveryGuaranteeAndBug(t *testing.T) { trial.Guide(t) }

func TestGuaranteesHoldUnderFaults(t *testing.T) {
	always := []string{"B1", "B2", "B3", "B4", "B6", "R1"}
	trial.Holds(t, func(id string, c labstest.Case) bool { return c.Nemesis == "none" && slices.Contains(always, id) })
}

func TestTheSameSeedGivesTheSameBytes(t *testing.T) {
	faults := []string{"partition:region", "power-loss", "ops:move", "kill:leader", "wipe"}
	trial.Repeats(t, labs.Options{Seed: 9, Time: 30 * time.Second, Nemesis: faults}, "graph: a new leader did not know what its shard had computed")
}

// A job whose checkpoint is lost on all nodes of a region restarts from step 0, and its result is still correct.
func TestAJobOutlivesItsCheckpoints(t *testing.T) {
	run := trial.Do(t, labs.Options{Seed: 2, Plan: labstest.Plan(t, "nowhere"), Time: 60 * time.Second, Beyond: true})
	if run.Reached["graph: what was saved is nowhere"] == 0 {
		t.Error("no shard reported a lost checkpoint, want the plan to destroy all copies of one")
	}
	// The run itself judges no guarantee, because its faults exceed what the Raft groups tolerate.
	for _, g := range trial.Lab.Guarantees(run.Topology) {
		if r := g.Checker.Check(run.History); r.Verdict == history.Fail || slices.Contains([]string{"B2", "B3", "B4"}, g.ID) && r.Verdict != history.Pass {
			t.Errorf("guarantee %s: got the wrong verdict %v: %s", g.ID, r.Verdict, r.Reason)
		}
	}
}

func TestRunsReachEveryProbe(t *testing.T) {
	trial.Reached(t, "../../../nodes/designs/graph", map[string]string{
		"graph: a copy came after a later one":                    "it takes a move between two writes to an edge; TestAJobOutlivesItsCheckpoints comes to it",
		"graph: a leader asked for what others had saved":         "TestAJobOutlivesItsCheckpoints comes to it",
		"graph: what was saved is nowhere":                        "TestAJobOutlivesItsCheckpoints comes to it",
		"replicated: a duplicate was answered from the session":   "writes have ids of their own, which move with their community",
		"replicated: a straggler was refused":                     "writes have ids of their own, which move with their community",
		"replicated: a replica that differed was stopped":         "nothing changes a replica's memory",
		"replicated: a replica was given the state of the others": "nothing changes a replica's memory",
	})
}

func BenchmarkRun(b *testing.B) {
	for seed := uint64(1); b.Loop(); seed++ {
		trial.Do(b, labs.Options{Seed: seed})
	}
}
