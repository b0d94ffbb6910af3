package identity_test

import (
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/designs/identity"
	"faultlab/labs/labstest"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

var trial = labstest.Trial{
	Lab: identity.Lab(), WithoutEvents: true,
	Start: func(spec nodes.Spec) (labs.Cluster, error) { return sim.Start(spec) },
}

func TestEveryKnownBugIsCaught(t *testing.T) { trial.Bugs(t) }

func TestGuideListsEveryGuaranteeAndBug(t *testing.T) { trial.Guide(t) }

func TestGuaranteesHoldUnderFaults(t *testing.T) {
	never := []string{"A2", "A3"}
	trial.Holds(t, func(id string, c labstest.Case) bool { return c.Nemesis == "none" && !slices.Contains(never, id) })
}

func TestTheSameSeedGivesTheSameBytes(t *testing.T) {
	faults := []string{"partition:region", "power-loss", "ops", "clock", "wipe"}
	trial.Repeats(t, labs.Options{Seed: 7, Time: 30 * time.Second, Nemesis: faults}, "identity: a request was asked again")
}

// A server numbers the accesses that it forwards. A reply that arrives after a restart must not match a new access.
func TestALateReplyGrantsNoOtherAccess(t *testing.T) {
	run := trial.Do(t, labs.Options{Seed: 1, Nemesis: []string{"duplicate:late", "kill:leader", "restart-all", "partition"}})
	if run.Verdict == history.Fail {
		t.Error(run.Reason, slices.DeleteFunc(run.Judged, func(j labs.Judged) bool { return j.Verdict != history.Fail }))
	}
}

func TestRunsReachEveryProbe(t *testing.T) {
	trial.Reached(t, "../../../nodes/designs/identity", map[string]string{
		"replicated: a duplicate was answered from the session":   "requests have names of their own, and no sessions of package replicated",
		"replicated: a straggler was refused":                     "requests have names of their own, and no sessions of package replicated",
		"replicated: a replica that differed was stopped":         "nothing changes a replica's memory",
		"replicated: a replica was given the state of the others": "nothing changes a replica's memory",
	})
}

func FuzzRequests(f *testing.F) { trial.Requests(f) }
