package queue_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/designs/queue"
	"faultlab/labs/labstest"
	"faultlab/nemesis"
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
	trial.Reached(t, "../../../nodes/designs/queue", map[string]string{
		"replicated: a duplicate was answered from the session":   "requests have ids, and no sessions of package replicated",
		"replicated: a straggler was refused":                     "requests have ids, and no sessions of package replicated",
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
					t.Error("Q13 found no acknowledged record in the unmirrored tail")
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
			t.Errorf("seed %d: the verdict is %v and the final phase took %v, want a pass within 2.5 s", seed, run.Verdict, took)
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
	o := labs.Options{Seed: 1, Time: 30 * time.Second, Nemesis: []string{"none"},
		Settings: labs.NewSettings(map[string]string{"producer-expiry": "40s"})}
	run := hasty.Do(t, o)
	q5 := run.Judged[slices.IndexFunc(run.Judged, func(j labs.Judged) bool { return j.ID == "Q5" })]
	if q5.Verdict != history.Fail {
		t.Errorf("%v: %s", q5.Verdict, q5.Reason)
	}
}

func TestCorrectNodesDoNotFailWithUnusualOptions(t *testing.T) {
	const s = time.Second
	none, partition := []string{"none"}, []string{"partition"}
	for name, c := range map[string]struct {
		labs.Options
		passes []string
	}{
		"a failover outlasts the calm": {labs.Options{Seed: 355, Time: 20 * s, Calm: 5 * s, Nemesis: partition}, []string{"Q14"}},
		"one client":                   {labs.Options{Seed: 350, Time: 20 * s, Clients: 1, Nemesis: partition}, []string{"Q1", "Q7", "Q14", "Q15", "Q20", "R1"}},
		"fast operators":               {labs.Options{Seed: 1, Time: s, Calm: 8 * s, Clients: 9, Rate: 800, Nemesis: none}, []string{"Q26"}},
	} {
		t.Run(name, func(t *testing.T) { assertPasses(t, trial.Do(t, c.Options), c.passes...) })
	}
}

func TestClockJumpsChangeNoExpiry(t *testing.T) {
	const s, day = time.Second, 24 * time.Hour
	top, _ := trial.Lab.Topology(0)
	jump := func(at, offset time.Duration, ids ...nodes.ID) nemesis.Fault {
		return nemesis.Fault{Kind: "clock", Form: "jump", At: at, For: 6 * s, Offset: offset, Nodes: ids}
	}
	plan := nemesis.Schedule{
		jump(s, 10*time.Minute, "a1"), jump(8*s, -10*time.Minute, "b2"), jump(15*s, -day, top.IDs()...), jump(22*s, day, top.IDs()...),
	}
	assertPasses(t, trial.Do(t, labs.Options{Seed: 1, Time: 30 * s, Plan: plan}), "Q5", "Q12", "Q19", "Q34", "Q37", "A7", "R1")
}

// assertPasses asserts that a run has no failure, and that the given guarantees passed.
func assertPasses(t *testing.T, run *labs.Run, ids ...string) {
	t.Helper()
	for _, j := range run.Judged {
		if j.Verdict == history.Fail || j.Verdict != history.Pass && slices.Contains(ids, j.ID) {
			t.Errorf("%s %v: %s", j.ID, j.Verdict, j.Reason)
		}
	}
}

// The sink group of region B polls other shards, but none of its coordinators gets two joins within the retention.
func TestRetentionWaitsForASlowConsumerGroup(t *testing.T) {
	o := labs.Options{Seed: 80, Time: 30 * time.Second, Clients: 9, Rate: 5, Nodes: 15, Nemesis: []string{"pause"}}
	assertPasses(t, trial.Do(t, o))
}
