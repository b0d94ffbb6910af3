package output

import (
	"bytes"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"faultlab/checker/history"
	"faultlab/cmd/internal/terminal"
	"faultlab/labs"
	"faultlab/labs/explain"
)

func TestExplanationFitsTheScreen(t *testing.T) {
	long := strings.Repeat("a node says \x1b[2J and\nmore ", 6)
	run := &labs.Run{Verdict: history.Fail, Reason: "a node broke"}
	x := &explain.Explanation{Original: run, Run: run, Certainty: &explain.Certainty{
		Points: []explain.Point{
			{Planned: explain.Share{Failed: 1, Runs: 2}, Calm: explain.Share{Runs: 2}},
			{At: time.Second, Planned: explain.Share{Failed: 2, Runs: 2}, Calm: explain.Share{Failed: 2, Runs: 2}},
		},
	}}
	for i := range 40 {
		x.Story.Steps = append(x.Story.Steps, explain.Step{At: time.Duration(i) * time.Second, Text: long, Key: i%3 == 0})
		x.Story.Steps[i].Label = long[:20]
		x.Story.Findings = append(x.Story.Findings, explain.Finding{Text: long, Steps: []int{i}})
		x.Faults = append(x.Faults, explain.Fault{Need: explain.Unnecessary})
	}
	for _, verbose := range []bool{false, true} {
		var text bytes.Buffer
		o := &Writer{stdout: &text, screen: terminal.Screen{Width: 80}, human: true, Verbose: verbose}
		if err := o.PrintExplanation(x, "run"); err != nil {
			t.Fatal(err)
		}
		lines := strings.Split(text.String(), "\n")
		if !verbose && len(lines) > explanationLines || verbose && len(lines) < 3*len(x.Faults) {
			t.Errorf("verbose %t: %d lines\n%s", verbose, len(lines), &text)
		}
		for _, line := range lines {
			if utf8.RuneCountInString(line) > 80 || strings.Contains(line, "\x1b") {
				t.Errorf("verbose %t: %q", verbose, line)
			}
		}
		for _, plot := range []string{"▅█ 1.0000 s", "_█ 1.0000 s"} {
			if !strings.Contains(text.String(), plot) {
				t.Errorf("%q is missing in:\n%s", plot, &text)
			}
		}
	}
}
