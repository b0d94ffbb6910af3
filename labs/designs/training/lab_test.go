package training_test

import (
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/designs/training"
	"faultlab/labs/labstest"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
	design "faultlab/nodes/designs/training"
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

// Generated faults seldom damage the checkpoints of a store, or leave a store without checkpoints while clients use it.
func TestStoresRecoverFromDamagedAndLostDisks(t *testing.T) {
	top, err := trial.Lab.Topology(0)
	if err != nil {
		t.Fatal(err)
	}
	store := design.PerRack(top, 1)[:1]
	leader := design.Groups(top)[0].Voters[:1] // the first voter leads a new group
	const at = 15 * time.Second
	for probe, plan := range map[string]nemesis.Schedule{
		lostChunks: {
			{Kind: "disk", Form: "bit-flip", Nodes: store, At: at, For: time.Second, Damage: &nodes.Damage{Form: nodes.BitFlip}},
		},
		leftClient: { // the empty store starts during an election, so no leader tells it which jobs exist
			{Kind: "wipe", Form: "one", Nodes: store, At: at, For: time.Second},
			{Kind: "kill", Form: "one", Nodes: leader, At: at + 900*time.Millisecond, For: time.Second},
		},
	} {
		run := trial.Do(t, labs.Options{Seed: 1, Plan: plan, Time: 40 * time.Second})
		if run.Verdict != history.Pass {
			t.Errorf("run for probe %q: got verdict %v, want pass: %s %v", probe, run.Verdict, run.Reason, run.Violations())
		}
		if run.Reached[probe] == 0 {
			t.Errorf("the run did not reach probe %q", probe)
		}
	}
}

const (
	lostChunks = "training: a store lost chunks, and has them copied again"
	leftClient = "training: a store left a client to the others"
)

const halfSnapshot = "raft: half of a snapshot received"

// This design logs few entries, so random runs seldom make a follower need a snapshot.
func TestFollowerReceivesSnapshotInParts(t *testing.T) {
	o := labs.Options{Nemesis: []string{"wipe:one"},
		Settings: labs.NewSettings(map[string]string{"transfer-bytes": "512", "raft-snapshot-entries": "20"})}
	for o.Seed = 1; o.Seed <= 10; o.Seed++ {
		run := trial.Do(t, o)
		if run.Verdict == history.Fail {
			t.Fatalf("the run with seed %d failed: %s", o.Seed, run.Reason)
		}
		if run.Reached[halfSnapshot] > 0 {
			return
		}
	}
	t.Error("no run transferred a snapshot in parts")
}

func TestRunsReachEveryProbe(t *testing.T) {
	trial.Reached(t, "../../../nodes/designs/training", map[string]string{
		halfSnapshot: "TestFollowerReceivesSnapshotInParts reaches it",
		lostChunks:   "TestStoresRecoverFromDamagedAndLostDisks reaches it",
		leftClient:   "TestStoresRecoverFromDamagedAndLostDisks reaches it",
		"replicated: a duplicate was answered from the session":   "jobs have ids, and no sessions",
		"replicated: a straggler was refused":                     "jobs have ids, and no sessions",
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
