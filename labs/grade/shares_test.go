package grade

import (
	"strings"
	"testing"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
)

func TestAShareIsTestedOnThePooledRuns(t *testing.T) {
	for name, c := range map[string]struct {
		served      [2]int // of 200 requests, in each run of the two tasks
		runs        int
		task, clean float64
	}{
		"one run at 87%":           {[2]int{174, 174}, 1, 10, 5},
		"many runs at 87%":         {[2]int{174, 174}, 10, 0, 0},
		"many runs at 90%":         {[2]int{180, 180}, 10, 10, 5},
		"87% in the other task":    {[2]int{200, 174}, 10, 10, 0},
		"enough only in all tasks": {[2]int{174, 174}, 4, 10, 0},
	} {
		lab := labs.Lab{
			Topology:   func(int) (nodes.Topology, error) { return nodes.Topology{}, nil },
			Guarantees: func(nodes.Topology) []labs.Guarantee { return []labs.Guarantee{{ID: "S1"}} },
		}
		g := &Grader{Lab: lab, Assignment: &Assignment{
			Tasks: []Task{{Name: "first", Points: Points{{"S1", 10}}, Seeds: new(Seeds)}, {Name: "other", Seeds: new(Seeds)}},
			Clean: &Clean{Points: 5, Guarantees: List{"S1"}},
		}}
		grade, all := g.Blank(), &overall{held: map[string]bool{}}
		grade.Tasks[0].Earned[0].Points, grade.Tasks[2].Earned[0].Points = 10, 5
		for i, served := range c.served {
			r := history.Passed("held")
			r.Shares = []history.Share{{What: "requests were served", Good: served, Total: 200, PerMille: 900}}
			for range c.runs {
				g.observe(all, &g.Tasks[i], seed{}, judgedRun(r, history.Passed("held")))
			}
		}
		failed := history.Refuted(nil, "nothing was served") // it does not count for the sum
		failed.Shares = []history.Share{{What: "requests were served", Total: 200, PerMille: 900}}
		g.observe(all, &g.Tasks[0], seed{}, judgedRun(failed, history.Passed("held")))
		got := g.withholding(grade, all).Tasks
		if got[0].Points != c.task || got[2].Points != c.clean {
			t.Errorf("%s: the task earns %v and clean %v, want %v and %v", name, got[0].Points, got[2].Points, c.task, c.clean)
		}
		if why := got[2].Earned[0].Why; c.clean == 0 && !strings.Contains(why, "only 87% of the requests were served; 90% are") {
			t.Errorf("%s: the reason is %q", name, why)
		}
	}
}
