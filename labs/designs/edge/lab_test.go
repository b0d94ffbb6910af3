package edge_test

import (
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/designs/edge"
	"faultlab/labs/labstest"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

var trial = labstest.Trial{
	Lab: edge.Lab(), WithoutEvents: true,
	Start: func(spec nodes.Spec) (labs.Cluster, error) { return sim.Start(spec) },
}

func TestEveryKnownBugIsCaught(t *testing.T) { trial.Bugs(t) }

func TestBusyMachineDoesNotExcuseABrokenRelease(t *testing.T) {
	run := trial.Do(t, labs.Options{Seed: 1, Time: 20 * time.Second, Nemesis: []string{"none"}, Bug: "deploy-untested"})
	h := *run.History
	h.Stalls = []history.Stall{{End: h.End}}
	for _, g := range trial.Lab.Guarantees(run.Topology) {
		if g.ID != "E7" {
			continue
		}
		if r := g.Checker.Check(&h); r.Verdict != history.Fail {
			t.Errorf("E7 is %s, want fail: %s", r.Verdict, r.Reason)
		}
	}
}

func TestShortRecoveryIsNoViolation(t *testing.T) {
	for seed := range uint64(4) {
		run := trial.Do(t, labs.Options{Seed: seed, Time: 2 * time.Second, Calm: time.Second, Nemesis: []string{"none"}})
		if run.Verdict == history.Fail {
			t.Errorf("seed %d: the run failed: %s", seed, run.Reason)
		}
	}
}

func TestGuideListsEveryGuaranteeAndBug(t *testing.T) { trial.Guide(t) }

func TestGuaranteesHoldUnderFaults(t *testing.T) {
	trial.Holds(t, func(id string, c labstest.Case) bool {
		return c.Nemesis == "none" && !slices.Contains([]string{"A2", "A3", "E12", "E16", "E18", "E19"}, id)
	})
}

func TestTheSameSeedGivesTheSameBytes(t *testing.T) {
	faults := []string{"partition:region", "lost-reply", "ops:move", "wipe", "kill:role"}
	trial.Repeats(t, labs.Options{Seed: 4, Time: 40 * time.Second, Nemesis: faults}, "edge: an object came from another region")
}

const stragglerRefused = "replicated: a straggler was refused"

// A write is a straggler only if an edge server holds it until its client has retried elsewhere and has written again.
func TestWriteFromPausedEdgeServerIsRefusedAsStraggler(t *testing.T) {
	var plan nemesis.Schedule
	for i, ids := range slices.Repeat([][]nodes.ID{{"a1", "b1", "c1"}, {"a2", "b2", "c2"}, {"a3", "b3", "c3"}}, 2) {
		at := time.Duration(1+10*i) * time.Second
		plan = append(plan, nemesis.Fault{Kind: "pause", Nodes: ids, At: at, For: 9 * time.Second})
	}
	run := trial.Do(t, labs.Options{Seed: 1, Time: 62 * time.Second, Plan: plan})
	if failed := run.Violations(); len(failed) > 0 || run.Reached[stragglerRefused] == 0 {
		t.Errorf("got %d refused stragglers and the violations %v, want at least 1 and no violations",
			run.Reached[stragglerRefused], failed)
	}
}

func TestRunsReachEveryProbe(t *testing.T) {
	trial.Reached(t, "../../../nodes/designs/edge", map[string]string{
		stragglerRefused: "TestWriteFromPausedEdgeServerIsRefusedAsStraggler reaches it",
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
