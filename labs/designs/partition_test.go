package designs_test

import (
	"slices"
	"testing"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/labstest"
	"faultlab/labs/multimaster"
	"faultlab/labs/queue"
	"faultlab/labs/settlement"
)

func TestPartitionJudgesGuaranteesAboutPartitions(t *testing.T) {
	for _, c := range []struct {
		lab labs.Lab
		ids []string
	}{
		{multimaster.Lab(), []string{"A1", "A2", "A3", "A4", "A5", "A6"}},
		{queue.Lab(), []string{"A1", "A2", "A3", "A4", "A5"}},
		{settlement.Lab(), []string{"A1", "A2", "A3", "A4"}},
	} {
		o := labs.Options{Seed: 2, Nemesis: []string{"partition"}}
		run := labstest.Trial{Lab: c.lab, Start: startSimulator}.Do(t, o)
		for _, j := range run.Judged {
			if slices.Contains(c.ids, j.ID) && j.Verdict != history.Pass {
				t.Errorf("%s %s: %s: %s", c.lab.Name, j.ID, j.Verdict, j.Reason)
			}
		}
	}
}
