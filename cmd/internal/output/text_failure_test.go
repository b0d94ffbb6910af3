package output

import (
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/cmd/internal/terminal"
	"faultlab/labs"
)

func TestViolationNamesTheActiveFaultAndNoManualAction(t *testing.T) {
	idle := history.Window{Kind: "manual", Form: "idle", End: time.Minute, Took: true}
	partition := history.Window{Kind: "partition", Form: "halves", End: time.Minute, Took: true}
	for want, windows := range map[string][]history.Window{"": {idle}, " during partition:halves": {idle, partition}} {
		run := &labs.Run{History: &history.History{Ops: []history.Op{{Return: time.Second}}, Windows: windows}}
		violation := labs.Judged{Guarantee: labs.Guarantee{ID: "Q1"}, Result: history.Result{Ops: []int{0}}}
		if got := duringFault(run, violation); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestCommandsOfASetSelectTheNewViolationBesideAKnownOne(t *testing.T) {
	line := labs.Line{Verdict: history.Fail, First: "Q2", Signatures: []string{"Q1", "Q2"}, Folder: "run"}
	for want, known := range map[string]labs.Known{"run\n": nil, "run --check Q2\n": {{Signature: "Q1"}}} {
		var out strings.Builder
		newPrinter(&out, terminal.Screen{Width: 80}).failedRun(Set{
			Set: &labs.Set{Runs: []labs.Line{line}}, Options: labs.Options{Known: known}, Details: &SetDetails{},
			Command: func(uint64) string { return "" },
			Next:    func(folder string) FollowUp { return FollowUp{Explain: "explain " + folder, Next: "shrink " + folder} },
		}, 0, labs.Group{})
		if text := out.String(); !strings.Contains(text, "explain "+want) || !strings.Contains(text, "shrink "+want) {
			t.Errorf("the commands do not end with %q:\n%s", want, text)
		}
	}
}
