package multimaster_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nemesis"
	"faultlab/nodes"
)

func TestSurvivorsOfAPermanentLossAreRead(t *testing.T) {
	for recovers, lost := range map[history.Verdict][]nodes.ID{history.Pass: {"a1"}, history.NotJudged: {"a1", "a2", "a3"}} {
		loss := nemesis.Fault{Kind: "kill", Nodes: lost, At: time.Second, For: time.Second, Permanent: true}
		run := trial.Do(t, labs.Options{Seed: 1, Time: 4 * time.Second, Rate: 80, Plan: nemesis.Schedule{loss}})
		durable, recovered := resultOf(t, run, "O5"), resultOf(t, run, "R1")
		if run.Verdict != history.Pass || durable.Verdict != history.Pass || recovered.Verdict != recovers {
			t.Errorf("without %v, the run is %v (%s); O5: %s; R1: %s", lost, run.Verdict, run.Reason, durable.Reason, recovered.Reason)
		}
		run.History.Ops = slices.DeleteFunc(run.History.Ops, func(op history.Op) bool { return op.Phase == history.Final })
		run.Judge(trial.Lab)
		if run.Verdict != history.Undetermined || !strings.Contains(run.Reason, "no final read") {
			t.Errorf("without %v and final reads, the run is %v: %s", lost, run.Verdict, run.Reason)
		}
	}
}
