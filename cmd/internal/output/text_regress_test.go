package output

import (
	"strings"
	"testing"

	"faultlab/checker/history"
	"faultlab/cmd/internal/regression"
	"faultlab/cmd/internal/terminal"
)

func TestRegressPrintsACertainFailureBeforeADoubtedOne(t *testing.T) {
	var text strings.Builder
	err := textRegress(&text, terminal.Screen{Width: 80}, regressionResults{Verdict: history.Fail, Regressions: []regression.Result{
		{File: "a.yaml", Verdict: history.Undetermined, Outcome: regression.Breaks, Doubted: true},
		{File: "b.yaml", Verdict: history.Fail, Outcome: regression.Breaks},
	}})
	_, rest, _ := strings.Cut(text.String(), "b.yaml failed")
	if err != nil || !strings.Contains(rest, "a.yaml failed") {
		t.Errorf("the output is %q, with the error %v", text.String(), err)
	}
}
