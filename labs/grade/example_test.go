package grade

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
)

func TestFeedbackFaultTimesIncludeWarmUp(t *testing.T) {
	g := grader(t, "unique-ids", "kill", "{U1: 1}")
	g.Tasks, g.Key = g.Tasks[1:], nil
	grade := graded(t, g, program("solutions", "unique-ids", "forgets-starts"))
	text := told(t, grade)
	fault := regexp.MustCompile(`fault from ([\d.]+) s to [\d.]+ s: kill`).FindStringSubmatch(text)
	if fault == nil {
		t.Fatalf("no fault is listed:\n%s", text)
	}
	run, err := g.run(t.Context(), program("solutions", "unique-ids", "forgets-starts"), &g.Tasks[0], seed{number: 1})
	if err != nil {
		t.Fatal(err)
	}
	start, _ := strconv.ParseFloat(fault[1], 64)
	if want := run.Schedule[0].At + g.Lab.Defaults.WarmUp; (time.Duration(start*1e9) - want).Abs() > time.Millisecond {
		t.Errorf("the fault starts at %s, but the feedback says %s s", want, fault[1])
	}
	run.Options.Plan = run.Schedule
	g.show(loss{entry: &grade.Tasks[0].Earned[0], task: &g.Tasks[0], finding: g.findInRun(run, "U1"), run: run})
	if text := told(t, grade); !strings.Contains(text, fmt.Sprintf("is %s s in the run", fault[1])) {
		t.Errorf("the plan's clock is not explained:\n%s", text)
	}
}

func TestFeedbackShowsDiagnosticsOnlyWhereShowAllows(t *testing.T) {
	for _, tc := range []struct {
		program, show string
		secret, shown bool
		want          string
	}{
		{"misspells", ShowAll, false, true, `does not handle messages of type \"gosip\"`},
		{"misspells", ShowPoints, false, false, "gosip"},
		{"raises", ShowAll, false, true, "KeyError: 'x'"},
		{"raises", ShowPoints, false, false, "KeyError"},
		{"raises", ShowPoints, true, false, "KeyError"},
	} {
		g := grader(t, "broadcast", "partition:halves", "{B2: 1}")
		g.Tasks, g.Show.Public = g.Tasks[:1], tc.show
		g.Tasks[0].Time = 2 * time.Second
		if tc.secret {
			g.Assignment.Seeds.Public, g.Show.Secret = nil, tc.show
		} else {
			g.Key = nil
		}
		text := told(t, graded(t, g, program("wrong", tc.program)))
		if strings.Contains(text, tc.want) != tc.shown || strings.Contains(text, "messages sent by the nodes") != tc.shown {
			t.Errorf("%+v:\n%s", tc, text)
		}
	}
}

func TestFeedbackListsOnlyFaultsBeforeAViolationThatCitesNoOperation(t *testing.T) {
	run := judgedRun(history.Refuted(nil, "at %s, the vote changed", history.Seconds(3*time.Second)), history.Passed("held"))
	run.History.Healed = 9 * time.Second
	run.History.Windows = []history.Window{
		{Kind: "kill", Start: time.Second, Took: true}, {Kind: "pause", Start: 5 * time.Second, Took: true},
	}
	_, evident := evidence(loss{id: "S1", run: run})
	if faults := faultsBefore(run, evident); len(faults) != 1 || !strings.Contains(faults[0], "kill") {
		t.Errorf("the faults are %q", faults)
	}
}
