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

func TestEveryFormatCountsRegressionsAlikeAndExplainsAnOpenFile(t *testing.T) {
	open := regression.File{Open: "ticket 12", Signature: regression.Signatures{"G1"}, SeedsSuffice: "yes"}
	all := make([]regression.Result, 3)
	open.Judge(&all[0], regression.Runs{Done: 1, Failure: &regression.Failure{Kind: regression.Expected}})
	open.Judge(&all[1], regression.Runs{Done: 1, Decided: 1})
	(&regression.File{SeedsSuffice: "yes"}).Judge(&all[2], regression.Runs{Done: 1, Decided: 1})
	for _, f := range []format{textFormat, githubFormat, markdownFormat} {
		var out strings.Builder
		err := f.regress(&out, terminal.Screen{Width: 200}, regressionResults{Verdict: history.Pass, Regressions: all})
		for _, want := range []string{
			"3 regressions: 1 fail (known), 1 pass (was open), 1 pass", "open: ticket 12; --known suspends G1 for new seeds",
		} {
			if err != nil || !strings.Contains(strings.ReplaceAll(out.String(), `\`, ""), want) {
				t.Errorf("%s lacks %q, with the error %v:\n%s", f.name, want, err, &out)
			}
		}
	}
}
