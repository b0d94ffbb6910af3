package designs_test

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"testing"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/designs/multimaster"
	"faultlab/labs/designs/queue"
	"faultlab/labs/designs/settlement"
	"faultlab/labs/labstest"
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
			if j.Tier == labs.TierGuarantee && j.Verdict == history.Pass && !fitsRow(figureOf(j.Result)) {
				t.Errorf("%s %s: %q has no number, or may exceed 40 characters", c.lab.Name, j.ID, figureOf(j.Result))
			}
		}
	}
}

// figureOf returns the text that a table of results shows for a pass.
func figureOf(r history.Result) string {
	if r.Summary == "" && len(r.Samples) > 0 {
		return fmt.Sprint(r.Samples[0].Count, " ", r.Samples[0].What)
	}
	return cmp.Or(r.Summary, r.Reason)
}

// fitsRow reports whether text has a number, and fits 40 characters even if each number has six digits.
func fitsRow(text string) bool {
	number := regexp.MustCompile(`\d+`)
	return number.MatchString(text) && len(number.ReplaceAllString(text, "999999")) <= 40
}
