package analytics_test

import (
	"testing"
	"time"

	"faultlab/labs"
	"faultlab/labs/designs/analytics"
	"faultlab/labs/labstest"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

var trial = labstest.Trial{
	Lab: analytics.Lab(), WithoutEvents: true,
	Start: func(spec nodes.Spec) (labs.Cluster, error) { return sim.Start(spec) },
}

func TestEveryKnownBugIsCaught(t *testing.T) { trial.Bugs(t) }

func TestGuideListsEveryGuaranteeAndBug(t *testing.T) { trial.Guide(t) }

func TestGuaranteesHoldUnderFaults(t *testing.T) {
	trial.Holds(t, func(id string, c labstest.Case) bool { return c.Nemesis == "none" && id[0] == 'P' && id != "P13" })
}

func TestTheSameSeedGivesTheSameBytes(t *testing.T) {
	faults := []string{"partition:region", "lost-reply", "ops:rekey", "wipe", "kill"}
	trial.Repeats(t, labs.Options{Seed: 7, Time: 30 * time.Second, Nemesis: faults}, "analytics: a pair of nodes added up what neither can read")
}

func TestRunsReachEveryProbe(t *testing.T) {
	trial.Reached(t, "../../../nodes/designs/analytics", map[string]string{
		"replicated: a replica that differed was stopped":         "nothing changes a replica's memory",
		"replicated: a replica was given the state of the others": "nothing changes a replica's memory",
		"replicated: a straggler was refused":                     "no request has a session",
		"replicated: a duplicate was answered from the session":   "no request has a session",
		"analytics: the keys to a window were lost":               "two nodes of a region seldom lose their disks in one run",
	})
}
