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
