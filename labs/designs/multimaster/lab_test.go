package multimaster_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/designs/multimaster"
	"faultlab/labs/labstest"
	"faultlab/nemesis"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

var trial = labstest.Trial{
	Lab: multimaster.Lab(), WithoutEvents: true,
	Start: func(spec nodes.Spec) (labs.Cluster, error) { return sim.Start(spec) },
}

func TestEveryKnownBugIsCaught(t *testing.T) { trial.Bugs(t) }

func TestGuideListsEveryGuaranteeAndBug(t *testing.T) { trial.Guide(t) }

func TestGuaranteesHoldUnderFaults(t *testing.T) {
	trial.Holds(t, func(id string, c labstest.Case) bool {
		switch id {
		case "O6": // needs failed or unknown transactions, which few faults reliably cause
			return c.Nemesis == "all"
		}
		return strings.HasPrefix(id, "O")
	})
}

// A range move completes even if the replicas that are contacted first cannot accept the range.
func TestRangeMoveCompletesDespiteUnavailableReplicas(t *testing.T) {
	for _, plan := range []string{"adopt-lost", "taker-dead"} {
		t.Run(plan, func(t *testing.T) {
			t.Parallel()
			run := trial.Do(t, labs.Options{Seed: 1, Plan: labstest.Plan(t, plan), Time: 15 * time.Second})
			for _, j := range run.Judged {
				if j.Verdict == history.Fail || j.Verdict != history.Pass && slices.Contains([]string{"O12", "R1"}, j.ID) {
					t.Errorf("%s %v: %s", j.ID, j.Verdict, j.Reason)
				}
			}
		})
	}
}

const moveResumed = "multi-master: an interrupted move was resumed"

func TestInterruptedMoveResumes(t *testing.T) {
	o := labs.Options{Seed: 1, Plan: labstest.Plan(t, "move-interrupted"), Time: 15 * time.Second,
		Settings: labs.NewSettings(map[string]string{"transfer-bytes": "512"})}
	run := trial.Do(t, o)
	if failed := run.Violations(); len(failed) > 0 || run.Reached[moveResumed] == 0 {
		t.Errorf("the move resumed %d times; violations: %v", run.Reached[moveResumed], failed)
	}
}

func TestTheSameSeedGivesTheSameBytes(t *testing.T) {
	// The run has network, process, disk and client faults and membership changes, in turn.
	faults := []string{"partition", "power-loss", "wipe", "disk", "clog", "membership", "ops", "duplicate-submit", "client-crash", "duplicate"}
	trial.Repeats(t, labs.Options{Seed: 8, Time: 40 * time.Second, Nemesis: faults}, "raft: rejoining without a disk")
}

func TestRunsReachEveryProbe(t *testing.T) {
	trial.Reached(t, "../../../nodes/designs/multimaster", map[string]string{
		"replicated: a duplicate was answered from the session": "ranges remember sessions themselves",
		"replicated: a straggler was refused":                   "ranges remember sessions themselves",
		"replicated: requests shared an entry":                  "each command has an entry of its own",

		moveResumed: "needs small parts and a long outage during a move; see TestInterruptedMoveResumes",
	})
}

func TestAnalyticsStayFreshWhileManyRangesSplit(t *testing.T) {
	run := trial.Do(t, labs.Options{
		Seed: 300, Knobs: labs.KnobsRandom, Nemesis: []string{"none"}, // the knobs give slow pulls and a low split threshold
		Nodes: 12, Clients: 30, Rate: 400, Time: 3 * time.Second, Calm: 9 * time.Second,
	})
	for _, j := range run.Violations() {
		t.Errorf("%s: %s", j.ID, j.Reason)
	}
}

func TestCheckersReadRequestsThatNoWorkloadSends(t *testing.T) {
	var plan nemesis.Schedule
	for i, request := range []string{
		`{"type":"scan","spans":[{"from":"z","to":"a"},{}]}`,
		`{"type":"aggregate"}`,
		`{"type":"txn","session":"a","number":1,"ops":[{"f":"w","key":"A1/u1.99"},{"f":"r","key":"A1/t1.-1"}]}`,
		`{"type":"txn","session":"b","number":1,"ops":[{"f":"find","key":"A1/u1.3","to":"A1/u1.99"}]}`,
		`{"type":"txn","session":"c","number":1,"ops":[{"f":"find","key":"A1/u1.3","to":"A1/v"}]}`,
		`{"type":"txn","session":"a","number":1,"ops":[{"f":"transfer"}]}`,
		`{"type":"txn"}`, `{"type":"flip"}`, `{"type":"members"}`, `{"type":"move_range"}`, `{"type":"fence"}`,
	} {
		plan = append(plan, nemesis.Fault{
			Kind: nemesis.Manual, Form: "request", Nodes: []nodes.ID{"a3"}, Request: request,
			At: time.Duration(i) * 100 * time.Millisecond,
		})
	}
	o := labs.Options{Seed: 1, Plan: plan, Time: 2 * time.Second, Rate: 40, Start: trial.Start}
	run, err := labs.Do(t.Context(), trial.Lab, o)
	if err != nil {
		t.Fatal(err)
	}
	if len(run.Broken)+len(run.Unfit) > 0 {
		t.Errorf("crashes of nodes: %v; of checkers: %v", run.Broken, run.Unfit)
	}
}
