package queue_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/labstest"
	"faultlab/labs/queue"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

var trial = labstest.Trial{
	Lab: queue.Lab(), WithoutEvents: true,
	Start: func(spec nodes.Spec) (labs.Cluster, error) { return sim.Start(spec) },
}

func TestEveryKnownBugIsCaught(t *testing.T) { trial.Bugs(t) }

func TestGuideListsEveryGuaranteeAndBug(t *testing.T) { trial.Guide(t) }

func TestGuaranteesHoldUnderFaults(t *testing.T) {
	always := []string{"Q1", "Q2", "Q3", "Q4", "Q5", "Q6", "Q7", "Q8", "Q11", "Q12", "Q14", "Q15", "Q16", "Q17", "Q18", "Q20", "Q22", "Q23", "Q25", "R1"}
	trial.Holds(t, func(id string, _ labstest.Case) bool { return slices.Contains(always, id) })
}

func TestRunsReachEveryProbe(t *testing.T) {
	trial.Reached(t, "../../nodes/queue", map[string]string{
		"replicated: a duplicate was answered from the session":   "requests have ids, and no sessions of package replicated",
		"replicated: a straggler was refused":                     "requests have ids, and no sessions of package replicated",
		"replicated: a member that is gone was left out":          "the simulator has no gossip",
		"replicated: a replica that differed was stopped":         "nothing changes a replica's memory",
		"replicated: a replica was given the state of the others": "nothing changes a replica's memory",
		"replicated: members were changed by an administrator":    "the lab has no membership fault",
	})
}

func TestTheSameSeedGivesTheSameBytes(t *testing.T) {
	// The run has network, process, disk and client faults and membership changes, in turn.
	faults := []string{"partition", "power-loss", "wipe", "disk", "clog", "ops", "duplicate-submit", "client-crash", "duplicate"}
	trial.Repeats(t, labs.Options{Seed: 7, Time: 40 * time.Second, Nemesis: faults}, "raft: rejoining without a disk")
}

// A region that is cut off keeps serving its own clients. Another region takes over the mirrored records, and the
// report lists the rest.
func TestTakeoverReportsUnmirroredTail(t *testing.T) {
	for seed := uint64(1); seed <= 3; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			run := trial.Do(t, labs.Options{Seed: seed, Plan: labstest.Plan(t, "takeover"), Time: 40 * time.Second})
			for _, j := range run.Judged {
				if j.Verdict > history.Pass || j.Verdict == history.NotJudged && slices.Contains([]string{"Q13", "Q14", "A2", "A3", "A4", "A5", "R2"}, j.ID) {
					t.Errorf("%s %v: %s", j.ID, j.Verdict, j.Reason)
				}
				if tail, _ := j.Evidence["tail"].(int); j.ID == "Q13" && tail == 0 {
					t.Error("nothing was acknowledged beyond what was declared")
				}
			}
		})
	}
}

// A second of the final phase costs nearly as much as a second under load.
func TestConsumersDrainQuicklyInFinalPhase(t *testing.T) {
	for seed := uint64(1); seed <= 3; seed++ {
		run := trial.Do(t, labs.Options{Seed: seed, Time: 10 * time.Second, Nemesis: []string{"none"}})
		ops := run.History.Ops
		final := ops[slices.IndexFunc(ops, func(op history.Op) bool { return op.Phase == history.Final }):]
		if took := run.History.End - final[0].Call; run.Verdict != history.Pass || took > 2500*time.Millisecond {
			t.Errorf("seed %d: %v, and the end took %v", seed, run.Verdict, took)
		}
	}
}

// The nodes get a shorter expiry than the one that the clients rely on.
func TestNodesThatForgetSilentProducersEarlyViolateQ5(t *testing.T) {
	hasty := trial
	hasty.Start = func(spec nodes.Spec) (labs.Cluster, error) {
		spec.Topology.Knobs = map[string]int64{"producer-expiry": int64(20 * time.Second)}
		return sim.Start(spec)
	}
	o := labs.Options{Seed: 1, Time: 30 * time.Second, Nemesis: []string{"none"}}
	o.Settings = labs.NewSettings(map[string]string{"producer-expiry": "40s"})
	run := hasty.Do(t, o)
	q5 := run.Judged[slices.IndexFunc(run.Judged, func(j labs.Judged) bool { return j.ID == "Q5" })]
	if q5.Verdict != history.Fail {
		t.Errorf("%v: %s", q5.Verdict, q5.Reason)
	}
}
