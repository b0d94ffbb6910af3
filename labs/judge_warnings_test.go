package labs

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"faultlab/checker/history"
	"faultlab/internal/errorcount"
	"faultlab/labs/internal/judging"
)

func TestRunCollectsTheWarningsOfCheckersAndOfTheLab(t *testing.T) {
	evidence := judging.WithWarning(map[string]any{"reads": 1}, "a write was late")
	evidence = judging.WithDetailedWarning(evidence, "drops were\nexcused", "3 during a pause")
	evidence = judging.WithWarning(evidence, "a write was late")
	run := &Run{History: &history.History{}, Judged: []Judged{{Evidence: evidence}}}
	run.collectWarnings(Lab{Warnings: []func(*Run) []Warning{func(*Run) []Warning {
		return []Warning{{Clause: "no fault hit db", Detail: strings.Repeat("é", 1000), IfAllRuns: true}}
	}}})
	want := "[a write was late drops were excused: 3 during a pause no fault hit db: " + strings.Repeat("é", 400) + "...]"
	if got := fmt.Sprint(run.Warnings); got != want {
		t.Errorf("the warnings are %s", got)
	}
	if got := run.countedWarnings(); !maps.Equal(got, map[string]int{"a write was late": 1, "drops were excused": 1}) {
		t.Errorf("the counted warnings are %v", got)
	}
	if got := run.commonWarnings(); !slices.Equal(got, []string{"no fault hit db"}) {
		t.Errorf("the common warnings are %q", got)
	}
}

func TestSetQuotesTheCommonestErrorOfAWarningOverAllRuns(t *testing.T) {
	var total Sum
	for _, errors := range []ErrorCounts{
		{{Node: "a", Text: "refused", Times: 3}, {Node: "a", Text: "stock is -1", Times: 2}},
		{{Node: "a", Text: "timeout", Times: 3}, {Node: "b", Text: "stock is -2", Times: 2}},
	} {
		run := &Run{History: &history.History{}, Warnings: []Warning{{Clause: "errors", Cases: 5, Errors: &errors}}}
		set := &Set{Runs: []Line{run.line(Lab{}, Options{}, false)}}
		if err := total.Add(set.sum(nil, nil)); err != nil {
			t.Fatal(err)
		}
	}
	if got := errorcount.MostOften(total.WarningErrors["errors"]); got != `, most often "stock is -1"` {
		t.Errorf("the set says %q", got)
	}
}

func TestSumOfWarningsIsBoundedAndDoesNotDependOnTheOrder(t *testing.T) {
	parts := []*Sum{
		{Runs: 1, CommonWarnings: []string{"a", "b", "c"}, Warnings: map[string]int{"000": 1}},
		{},
		{Runs: 2, CommonWarnings: []string{"b", "c"}, Warnings: map[string]int{}},
		{Runs: 1, CommonWarnings: []string{"a", "b"}},
	}
	parts[0].WarningCases, parts[2].WarningCases = map[string]int{"000": 4}, map[string]int{"000": 5, "399": 2}
	for i := range 2 * warningsKept {
		parts[2].Warnings[fmt.Sprintf("%03d", i)] = 2
	}
	for range 2 {
		var sum Sum
		for _, part := range parts {
			if err := sum.Add(part); err != nil {
				t.Fatal(err)
			}
		}
		if !slices.Equal(sum.CommonWarnings, []string{"b"}) || len(sum.Warnings) != warningsKept || sum.Warnings["000"] != 3 {
			t.Errorf("the sum has %q and %v", sum.CommonWarnings, sum.Warnings)
		}
		if !maps.Equal(sum.WarningCases, map[string]int{"000": 9}) {
			t.Errorf("the sum has the cases %v", sum.WarningCases)
		}
		slices.Reverse(parts)
	}
}
