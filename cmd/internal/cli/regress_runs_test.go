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
