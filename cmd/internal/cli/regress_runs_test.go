package cli

import (
	"testing"

	"faultlab/checker/history"
	"faultlab/cmd/internal/regression"
	"faultlab/labs"
)

func TestExcusedRunIsDecidedOnlyIfItsFaultsTookEffect(t *testing.T) {
	for whole, want := range map[history.Verdict]bool{history.NotJudged: true, history.Undetermined: false} {
		line := labs.Line{Verdict: history.Undetermined, Whole: whole, Excused: true}
		if got := isDecided(&regression.File{}, labs.Lab{}, &labs.Set{}, line); got != want {
			t.Errorf("with the verdict %s for the run as a whole, decided is %t", whole, got)
		}
	}
}

func TestRegressionNotesItsMostFrequentWarnings(t *testing.T) {
	result := regression.Result{Reason: "power 99%"}
	noteWarnings(&result, &labs.Sum{Warnings: map[string]int{"a exited": 1, "b exited": 3, "c exited": 2, "d exited": 1}})
	const want = "power 99%; warning: in 3 runs, b exited; warning: in 2 runs, c exited; warning: in 1 run, a exited; " +
		"1 further warning"
	if result.Reason != want {
		t.Errorf("the reason is %q", result.Reason)
	}
}
