package lakehouse_test

import (
	"testing"
	"time"

	"faultlab/labs"
	"faultlab/labs/designs/lakehouse"
	"faultlab/labs/labstest"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

var trial = labstest.Trial{
	Lab: lakehouse.Lab(), WithoutEvents: true,
	Start: func(spec nodes.Spec) (labs.Cluster, error) { return sim.Start(spec) },
}

func TestEveryKnownBugIsCaught(t *testing.T) { trial.Bugs(t) }

func TestGuideListsEveryGuaranteeAndBug(t *testing.T) { trial.Guide(t) }

func TestGuaranteesHoldUnderFaults(t *testing.T) {
	trial.Holds(t, func(string, labstest.Case) bool { return false })
}

func TestTheSameSeedGivesTheSameBytes(t *testing.T) {
	trial.Repeats(t, labs.Options{Seed: 7, Time: 30 * time.Second, Nemesis: []string{"partition:region", "power-loss", "ops", "wipe"}}, "lakehouse: a table had moved on")
}

func FuzzRequests(f *testing.F) { trial.Requests(f) }
