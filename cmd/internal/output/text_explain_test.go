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
	"faultlab/nemesis"
)

func TestExplanationFitsTheScreen(t *testing.T) {
	long := strings.Repeat("a node says \x1b[2J and\rmore ", 6)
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

func TestLastExplanationPrintsOnlyNewParts(t *testing.T) {
	run := &labs.Run{Verdict: history.Fail, Reason: "a node broke", Schedule: nemesis.Schedule{{}}}
	explanation := func(findings, steps string) *explain.Explanation {
		x := &explain.Explanation{Original: run, Run: run, Notes: []string{"a note"}}
		for text := range strings.FieldsSeq(findings) {
			x.Story.Findings = append(x.Story.Findings, explain.Finding{Text: "finding-" + text})
		}
		for text := range strings.FieldsSeq(steps) {
			x.Story.Steps = append(x.Story.Steps, explain.Step{Text: "step-" + text})
		}
		return x
	}
	const whole = "The steps have changed. The step numbers below replace those above. Findings: - finding-a Steps: "
	for _, c := range []struct{ findings, steps, want string }{
		{"a", "a b c", ""},
		{"b a", "a b c d", "New findings: - finding-b Further steps: 4 0.0000 s step-d "},
		{"a", "a d b c", whole + "1 0.0000 s step-a 2 0.0000 s step-d 3 0.0000 s step-b 4 0.0000 s step-c "},
		{"a", "b c", whole + "1 0.0000 s step-b 2 0.0000 s step-c "},
		{"a", "a b", whole + "1 0.0000 s step-a 2 0.0000 s step-b "},
	} {
		var text bytes.Buffer
		o := &Writer{stdout: &text, screen: terminal.Screen{Width: 80}, human: true}
		o.PrintFirstExplanation(explanation("a", "a b c"))
		text.Reset()
		if err := o.PrintExplanation(explanation(c.findings, c.steps), "run"); err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(strings.Fields(text.String()), " "); got != c.want+"page: run/explain.html" {
			t.Errorf("findings %s and steps %s: %s", c.findings, c.steps, got)
		}
	}
}

func TestCitedStepThatWasNotPrintedCountsAsRenumbered(t *testing.T) {
	first := explain.Story{Steps: []explain.Step{{Text: "a"}, {Text: "b"}}}
	last := explain.Story{Steps: []explain.Step{{Text: "a"}, {Text: "c"}}}
	for cited, want := range []bool{false, true} {
		first.Findings = []explain.Finding{{Steps: []int{cited}}}
		if got := renumbered(first, last, []int{0}); got != want {
			t.Errorf("a finding cites step %d: renumbered is %t", cited+1, got)
		}
	}
}

func TestTracebackKeepsItsLinesAndIndentation(t *testing.T) {
	const traceback = "n1 logs:\nTraceback\n  File a\n\tf()\n  File b\nKeyError: \x1b\n"
	for limit, want := range map[int]string{
		0: "> n1 logs:\n  Traceback\n    File a\n    f()\n    File b\n  KeyError: \\x1b\n",
		1: "> n1 logs:\n  Traceback\n  ... 2 more lines\n    File b\n  KeyError: \\x1b\n",
	} {
		var text bytes.Buffer
		newPrinter(&text, terminal.Screen{Width: 80}).hanging("> ", traceback, limit)
		if text.String() != want {
			t.Errorf("limit %d:\n%s", limit, &text)
		}
	}
}

func TestQuotedLogLinesArePrintedOnce(t *testing.T) {
	run := &labs.Run{Verdict: history.Fail, Reason: "a node broke"}
	x := &explain.Explanation{Original: run, Run: run}
	var text bytes.Buffer
	o := &Writer{stdout: &text, screen: terminal.Screen{Width: 80}, human: true}
	o.PrintFirstExplanation(x)
	x.Story = explain.Story{
		Steps:    []explain.Step{{Kind: explain.NodeStep, Text: "n1 logs: disk full"}},
		Findings: append(make([]explain.Finding, 4), explain.Finding{Text: "Lines:\n  n1: disk full", Steps: []int{0}}),
	}
	if err := o.PrintExplanation(x, "run"); err != nil {
		t.Fatal(err)
	}
	got := text.String()
	if strings.Count(got, "disk full") != 1 || !strings.Contains(got, "(4 of 5)") || !strings.Contains(got, "Lines (step 1):\n") {
		t.Errorf("the text is:\n%s", got)
	}
}
