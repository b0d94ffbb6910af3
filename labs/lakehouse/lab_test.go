package lakehouse_test

import (
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/labstest"
	"faultlab/labs/lakehouse"
	"faultlab/nodes"
	"faultlab/nodes/cluster/sim"
)

var trial = labstest.Trial{Lab: lakehouse.Lab(), Start: func(spec nodes.Spec) (labs.Cluster, error) { return sim.Start(spec) }}

func TestEveryKnownBugIsCaught(t *testing.T) { trial.Bugs(t) }

func TestTheGuideIsTrue(t *testing.T) { trial.Guide(t) }

func TestTheLakehouseHolds(t *testing.T) {
	trial.Holds(t, func(string, labstest.Case) bool { return false })
}

func TestGuaranteesAreJudgedWithoutEvents(t *testing.T) {
	run := trial.Do(t, labs.Options{Seed: 2, Nemesis: []string{"partition:region", "lost-reply"}})
	h := *run.History
	h.Events = nil
	for _, g := range trial.Lab.Guarantees(run.Topology) {
		if g.Tier != labs.TierGuarantee {
			continue
		}
		if r := g.Checker.Check(&h); g.Inside || r.Verdict == history.Fail || g.ID[0] == 'T' && r.Verdict != history.Pass {
			t.Errorf("%s %v: %s", g.ID, r.Verdict, r.Reason)
		}
	}
}

func TestTheSameSeedGivesTheSameBytes(t *testing.T) {
	trial.Repeats(t, labs.Options{Seed: 7, Time: 30 * time.Second, Nemesis: []string{"partition:region", "power-loss", "ops", "wipe"}}, "lakehouse: a table had moved on")
}
