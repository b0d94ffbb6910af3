package cdn_test

import (
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/designs/cdn"
	"faultlab/labs/labstest"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
	design "faultlab/nodes/designs/cdn"
)

var trial = labstest.Trial{
	Lab: cdn.Lab(), WithoutEvents: true,
	Start: func(spec nodes.Spec) (labs.Cluster, error) { return sim.Start(spec) },
}

func TestEveryKnownBugIsCaught(t *testing.T) { trial.Bugs(t) }

func TestGuideListsEveryGuaranteeAndBug(t *testing.T) { trial.Guide(t) }

func TestGuaranteesHoldUnderFaults(t *testing.T) {
	always := []string{"N1", "N2", "N3", "N4", "N5", "N14", "R1"}
	trial.Holds(t, func(id string, c labstest.Case) bool { return c.Nemesis == "none" && slices.Contains(always, id) })
}

// A purge has 12 s to expose a forgotten lease, but a publish has only 2 s. The workload must hit that window too.
func TestAForgottenLeaseViolatesLinearizability(t *testing.T) {
	for seed := range uint64(3) {
		run := trial.Do(t, labs.Options{Seed: seed + 1, Bug: "forgets-leases", Nemesis: []string{"partition"}})
		if slices.ContainsFunc(run.Judged, func(j labs.Judged) bool { return j.ID == "N1" && j.Verdict == history.Fail }) {
			return
		}
	}
	t.Error("N1 failed in none of 3 seeds, want at least one failure")
}

func TestTheSameSeedGivesTheSameBytes(t *testing.T) {
	faults := []string{"partition:region", "power-loss", "ops", "clock", "wipe"}
	trial.Repeats(t, labs.Options{Seed: 7, Time: 30 * time.Second, Nemesis: faults}, "cdn: a stale copy was served")
}

// While all core nodes are down, edges must serve their cached copies.
func TestEdgesServeWithoutTheCore(t *testing.T) {
	run := trial.Do(t, labs.Options{Seed: 1, Plan: labstest.Plan(t, "no-core"), Time: 25 * time.Second})
	for _, j := range run.Judged {
		if j.Verdict == history.Fail || slices.Contains([]string{"A3", "N6"}, j.ID) && j.Verdict != history.Pass {
			t.Errorf("%s got the unexpected verdict %v: %s", j.ID, j.Verdict, j.Reason)
		}
	}
}

// Caches retry while the origin is paused or has no quorum. The origin then finds each fetch queued with its retries.
func TestOriginServesQueuedDuplicateFetchesOnce(t *testing.T) {
	for _, paused := range [][]nodes.ID{{"a4", "b4", "c4"}, {"b4", "c4"}} {
		for seed := range uint64(4) {
			o := labs.Options{Seed: seed + 1, Time: 3 * time.Second, Calm: 2 * time.Second}
			o.Plan = nemesis.Schedule{{Kind: "pause", Nodes: paused, At: 2 * time.Second, For: 900 * time.Millisecond}}
			run := trial.Do(t, o)
			j := run.Judged[slices.IndexFunc(run.Judged, func(j labs.Judged) bool { return j.ID == "N16" })]
			if dropped := run.Reached["cdn: the core dropped a duplicate fetch"]; j.Verdict != history.Pass || dropped == 0 {
				t.Errorf("pause of %v, seed %d: got %d dropped duplicates and N16 %v, want at least 1 and pass: %s",
					paused, o.Seed, dropped, j.Verdict, j.Reason)
			}
		}
	}
}

// Few clients write, so their requests share a log entry only if the log is slow and allows few entries in flight.
func TestGuaranteesHoldWhenWritesShareAnEntry(t *testing.T) {
	top, err := trial.Lab.Topology(0)
	if err != nil {
		t.Fatal(err)
	}
	o := labs.Options{Seed: 1, Time: 15 * time.Second, Rate: 1500,
		Settings: labs.NewSettings(map[string]string{"raft-entries-in-flight": "4"}),
		Plan: nemesis.Schedule{{
			Kind: "disk", Form: "slow", Nodes: design.Groups(top)[0].Voters, At: 2 * time.Second, For: 12 * time.Second,
			Damage: &nodes.Damage{Form: nodes.SlowFsync, Delay: 600 * time.Millisecond},
		}}}
	run := trial.Do(t, o)
	if run.Verdict != history.Pass {
		t.Errorf("the run's verdict is %v, want pass: %s %v", run.Verdict, run.Reason, run.Violations())
	}
	if run.Reached[sharedEntry] == 0 {
		t.Errorf("the run did not reach %q", sharedEntry)
	}
}

const sharedEntry = "replicated: requests shared an entry"

func TestRunsReachEveryProbe(t *testing.T) {
	trial.Reached(t, "../../../nodes/designs/cdn", map[string]string{
		sharedEntry: "TestGuaranteesHoldWhenWritesShareAnEntry reaches it",
		"replicated: a duplicate was answered from the session":   "publishes and purges have ids, and no sessions",
		"replicated: a straggler was refused":                     "publishes and purges have ids, and no sessions",
		"replicated: a replica that differed was stopped":         "nothing changes a replica's memory",
		"replicated: a replica was given the state of the others": "nothing changes a replica's memory",
	})
}
