package multicloud_test

import (
	"slices"
	"testing"
	"time"

	"faultlab/labs"
	"faultlab/labs/designs/multicloud"
	"faultlab/labs/labstest"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

var trial = labstest.Trial{
	Lab: multicloud.Lab(), WithoutEvents: true,
	Start: func(spec nodes.Spec) (labs.Cluster, error) { return sim.Start(spec) },
}

func TestEveryKnownBugIsCaught(t *testing.T) { trial.Bugs(t) }

func TestGuideListsEveryGuaranteeAndBug(t *testing.T) { trial.Guide(t) }

func TestGuaranteesHoldUnderFaults(t *testing.T) {
	always := []string{"M2", "M3", "M5", "M7", "R1"}
	trial.Holds(t, func(id string, c labstest.Case) bool {
		if id == "M1" { // needs five repeated calls to providers, which only this fault reliably causes
			return c.Nemesis == "duplicate"
		}
		return c.Nemesis == "none" && slices.Contains(always, id)
	})
}

func TestTheSameSeedGivesTheSameBytes(t *testing.T) {
	faults := []string{"partition:region", "lost-reply", "ops:evacuate", "ops:quota", "wipe", "kill"}
	trial.Repeats(t, labs.Options{Seed: 7, Time: 40 * time.Second, Nemesis: faults}, "multicloud: an old instance of a single resource was refused work")
}

func TestRunsReachEveryProbe(t *testing.T) {
	trial.Reached(t, "../../../nodes/designs/multicloud", map[string]string{
		"replicated: a replica that differed was stopped":         "nothing changes a replica's memory",
		"replicated: a replica was given the state of the others": "nothing changes a replica's memory",
		"multicloud: an instance was deleted that nobody wanted":  "no call comes 15 s late, and none makes a second instance",
		"replicated: a straggler was refused":                     "each create and update has a name of its own",
	})
}
