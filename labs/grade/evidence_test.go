package grade

import (
	"slices"
	"strings"
	"testing"

	"faultlab/checker/history"
	"faultlab/labs"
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

func TestUnreproducedFailureGetsTheCommandOfItsVariant(t *testing.T) {
	g, err := searchGrader(t, "kill, pause, starve", "kill, pause")
	if err != nil {
		t.Fatal(err)
	}
	var suggested labs.Options
	g.Typed = func(o labs.Options, _ int) string {
		suggested = o
		return "the command"
	}
	p, task := program("solutions", "unique-ids", "forgets-starts"), &g.Search.Tasks()[0]
	planned := *task
	planned.Faults, err = nemesis.ReadPlan(strings.NewReader("format: 1\nfaults: [{kind: kill, at: 1s, for: 1s, nodes: [n1]}, " +
		"{kind: pause, at: 3s, for: 1s, nodes: [n0]}]"))
	if err != nil {
		t.Fatal(err)
	}
	run, err := g.run(t.Context(), p, &planned, seed{number: 7})
	if err != nil {
		t.Fatal(err)
	}
	var e Earned
	fb := &feedback{Grader: g, program: p} // it has no runs left for other seeds
	fb.findExample(t.Context(), loss{entry: &e, task: task, finding: g.find(task, run, "U1"), seed: seed{7, true}, run: run})
	if !strings.HasSuffix(e.Seen, "the faults were kill") {
		t.Errorf("the description does not follow the shrunk run: %q", e.Seen)
	}
	if e.Example.Plan != "" || e.Repeat != "" || e.Try == "" {
		t.Errorf("want only a command to try: %+v\n%s", e, e.Example.Plan)
	}
	if suggested.Plan != nil || !slices.Equal(suggested.Nemesis, task.Nemesis) || suggested.Seed != 1001 {
		t.Errorf("the command has the faults %v, the plan %v and seed %d", suggested.Nemesis, suggested.Plan, suggested.Seed)
	}
}
