package grade

import (
	"strings"
	"testing"

	"faultlab/checker/history"
	"faultlab/nemesis"
)

func TestSecretDeductionNamesRequestsExpectationAndFaults(t *testing.T) {
	for show, described := range map[string]bool{ShowExample: true, ShowPoints: false} {
		g := grader(t, "unique-ids", "kill", "{U1: 1}")
		g.Tasks, g.Seeds.Public, g.Show.Secret = g.Tasks[1:], nil, show
		e := graded(t, g, program("solutions", "unique-ids", "forgets-starts")).Tasks[0].Earned[0]
		seen := strings.HasPrefix(e.Seen, "in generate requests to n") && strings.HasSuffix(e.Seen, "the faults were kill")
		if e.Verdict != history.Fail || seen != described || strings.HasSuffix(e.Expected, e.About) != described {
			t.Errorf("show %s: got %+v", show, e)
		}
	}
}

func TestUnreproducedFailureGetsTheUnshrunkPlanAndNoReproduction(t *testing.T) {
	g, err := searchGrader(t, "kill, pause", "kill")
	if err != nil {
		t.Fatal(err)
	}
	p, task := program("solutions", "unique-ids", "forgets-starts"), &g.Search.Tasks()[0]
	task.Faults, err = nemesis.ReadPlan(strings.NewReader("format: 1\nfaults: [{kind: kill, at: 1s, for: 1s, nodes: [n1]}, " +
		"{kind: pause, at: 3s, for: 1s, nodes: [n0]}]"))
	if err != nil {
		t.Fatal(err)
	}
	run, err := g.run(t.Context(), p, task, seed{number: 7})
	if err != nil {
		t.Fatal(err)
	}
	var e Earned
	fb := &feedback{Grader: g, program: p} // it has no runs left for other seeds
	fb.findExample(t.Context(), loss{entry: &e, task: task, finding: g.find(task, run, "U1"), seed: seed{7, true}, run: run})
	plan, err := nemesis.ReadPlan(strings.NewReader(e.Example.Plan))
	if !strings.HasSuffix(e.Seen, "the faults were kill") {
		t.Errorf("the description does not follow the shrunk run: %q", e.Seen)
	}
	if err != nil || len(plan) != len(run.Schedule) || e.Repeat != "" || e.Try == "" {
		t.Errorf("want all %d faults, and only a command to try: %v\n%+v\n%s", len(run.Schedule), err, e, e.Example.Plan)
	}
}
