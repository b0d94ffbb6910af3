package checker_test

import (
	"testing"

	"faultlab/checker"
	"faultlab/checker/history"
)

func TestAllKeepsTheAnomalyOfEachFailedChecker(t *testing.T) {
	var all checker.All
	for _, anomaly := range []string{"stale", "", "lost"} {
		all = append(all, checker.Func(func(*history.History) history.Result { return history.Refuted(nil, "no").As(anomaly) }))
	}
	if got := all.Check(&history.History{}).Anomaly; got != "stale,,lost" {
		t.Errorf("the anomalies are %q", got)
	}
}

func TestAllGivesEqualReasonsOnce(t *testing.T) {
	var all checker.All
	for _, reason := range []string{"no split", "no merge", "no split"} {
		all = append(all, checker.Func(func(*history.History) history.Result { return history.Skipped("%s", reason) }))
	}
	if got, want := all.Check(&history.History{}).Reason, "no split; no merge"; got != want {
		t.Errorf("the reason is %q, want %q", got, want)
	}
}

func TestAllKeepsTheFirstFigureOfAPass(t *testing.T) {
	pass := history.Passed("fine")
	for want, parts := range map[string][]history.Result{
		"1 read":  {pass.Summarized("1 read"), pass.Summarized("2 reads")},
		"2 reads": {history.Skipped("no reads").Summarized("0 reads"), pass, pass.Summarized("2 reads")},
		"":        {pass.Sampled(history.Samples{What: "reads", Count: 1}), pass.Summarized("2 reads")},
	} {
		var all checker.All
		for _, part := range parts {
			all = append(all, checker.Func(func(*history.History) history.Result { return part }))
		}
		if got := all.Check(&history.History{}).Summary; got != want {
			t.Errorf("the summary is %q, want %q", got, want)
		}
	}
}
