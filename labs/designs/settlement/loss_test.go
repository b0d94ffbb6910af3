package settlement_test

import (
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
)

func TestSurvivorsOfAPermanentLossAreRead(t *testing.T) {
	for _, c := range []struct {
		lost   []nodes.ID
		judged []string
	}{
		{[]nodes.ID{"l1", "l2"}, []string{"L7", "L13", "R1"}},
		{[]nodes.ID{"l1", "l6", "router-eu", "compliance-eu", "fx"}, []string{"L7"}},
	} {
		loss := nemesis.Fault{Kind: "kill", Nodes: c.lost, At: time.Second, For: time.Second, Permanent: true}
		run := trial.Do(t, labs.Options{Seed: 1, Time: 4 * time.Second, Rate: 50, Plan: nemesis.Schedule{loss}})
		verdicts := map[string]history.Verdict{}
		for _, j := range run.Judged {
			verdicts[j.ID] = j.Verdict
		}
		for _, id := range c.judged {
			if run.Verdict != history.Pass || verdicts[id] != history.Pass {
				t.Errorf("without %v, the run is %v (%s), and %s is %v", c.lost, run.Verdict, run.Reason, id, verdicts[id])
			}
		}
	}
}
