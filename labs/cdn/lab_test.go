package cdn_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/cdn"
	"faultlab/labs/labstest"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

var trial = labstest.Trial{Lab: cdn.Lab(), Start: func(spec nodes.Spec) (labs.Cluster, error) { return sim.Start(spec) }}

func TestEveryKnownBugIsCaught(t *testing.T) { trial.Bugs(t) }

func TestTheGuideIsTrue(t *testing.T) { trial.Guide(t) }

func TestTheNetworkHolds(t *testing.T) {
	always := []string{"N1", "N2", "N3", "N4", "N5", "N14", "R1"}
	trial.Holds(t, func(id string, c labstest.Case) bool { return c.Nemesis == "none" && slices.Contains(always, id) })
}

// withoutEvents judges a run again as if third-party nodes had made it, and returns the verdicts of its guarantees by id.
func withoutEvents(t *testing.T, run *labs.Run) map[string]history.Verdict {
	t.Helper()
	before := run.Judged
	h := *run.History
	h.Events = nil
	run.History, run.Options.Program = &h, []string{"third-party"}
	run.Judge(trial.Lab)
	verdicts := map[string]history.Verdict{}
	for i, j := range run.Judged {
		if j.Tier != labs.TierGuarantee {
			continue
		}
		if verdicts[j.ID] = j.Verdict; j.Verdict != before[i].Verdict {
			t.Errorf("%s is %v with events and %v without: %s", j.ID, before[i].Verdict, j.Verdict, j.Reason)
		}
	}
	return verdicts
}

func TestACorrectRunPassesWithoutEvents(t *testing.T) {
	verdicts := withoutEvents(t, trial.Do(t, labs.Options{Seed: 1, Nemesis: []string{"partition:region"}}))
	for _, id := range []string{"N1", "N2", "N3", "N6", "N9", "A2", "R1"} {
		if verdicts[id] != history.Pass {
			t.Errorf("%s is %v", id, verdicts[id])
		}
	}
}

func TestEveryObservableBugFailsWithoutEvents(t *testing.T) {
	for _, bug := range trial.Lab.System.Bugs {
		if bug.Unobservable != "" {
			continue
		}
		t.Run(bug.Name, func(t *testing.T) {
			t.Parallel()
			for seed := range uint64(bug.Seeds) {
				run := trial.Do(t, labs.Options{Seed: seed + 1, Bug: bug.Name, Nemesis: strings.Split(bug.Nemesis, ",")})
				verdicts := withoutEvents(t, run)
				if slices.ContainsFunc(bug.Refutes, func(id string) bool { return verdicts[id] == history.Fail }) {
					return
				}
			}
			t.Errorf("not caught in %d seeds", bug.Seeds)
		})
	}
}

// A purge has 12 s to expose a forgotten lease, but a publish has only 2 s. The workload must hit that window too.
func TestAForgottenLeaseViolatesLinearizability(t *testing.T) {
	for seed := range uint64(3) {
		run := trial.Do(t, labs.Options{Seed: seed + 1, Bug: "forgets-leases", Nemesis: []string{"partition"}})
		if withoutEvents(t, run)["N1"] == history.Fail {
			return
		}
	}
	t.Error("N1 failed in none of 3 seeds")
}

func TestTheSameSeedGivesTheSameBytes(t *testing.T) {
	faults := []string{"partition:region", "power-loss", "ops", "clock", "wipe"}
	trial.Repeats(t, labs.Options{Seed: 7, Time: 30 * time.Second, Nemesis: faults}, "cdn: a stale copy was served")
}

// All core nodes are gone: users get what edges hold.
func TestEdgesServeWithoutTheCore(t *testing.T) {
	run := trial.Do(t, labs.Options{Seed: 1, Plan: labstest.Plan(t, "no-core"), Time: 25 * time.Second})
	for _, j := range run.Judged {
		if j.Verdict == history.Fail || slices.Contains([]string{"A3", "N6"}, j.ID) && j.Verdict != history.Pass {
			t.Errorf("%s %v: %s", j.ID, j.Verdict, j.Reason)
		}
	}
}

func TestRunsComeToAllThereIs(t *testing.T) {
	trial.Reached(t, "../../nodes/cdn", map[string]string{
		"replicated: a duplicate was answered from the session":   "publishes and purges have ids, and no sessions",
		"replicated: a straggler was refused":                     "publishes and purges have ids, and no sessions",
		"replicated: a member that is gone was left out":          "the simulator has no gossip",
		"replicated: a replica that differed was stopped":         "nothing changes a replica's memory",
		"replicated: a replica was given the state of the others": "nothing changes a replica's memory",
	})
}
