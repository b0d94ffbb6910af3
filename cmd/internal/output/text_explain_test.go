package output

import (
	"bytes"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"faultlab/checker/history"
	"faultlab/cmd/internal/terminal"
	"faultlab/labs"
	"faultlab/labs/tools/explain"
	"faultlab/labs/tools/trace"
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
		x.Faults = append(x.Faults, explain.Fault{Need: explain.Unnecessary, Kept: true})
		x.Notes = append(x.Notes, long)
	}
	for _, verbose := range []bool{false, true} {
		var text bytes.Buffer
		o := &Writer{stdout: &text, screen: terminal.Screen{Width: 80}, human: true, Verbose: verbose}
		if err := o.PrintExplanation(x, "run", []string{"lab inspect a", "lab inspect b", "lab inspect c"}); err != nil {
			t.Fatal(err)
		}
		lines := strings.Split(text.String(), "\n")
		if !verbose && len(lines) > explanationLines || verbose && len(lines) < 3*len(x.Faults) {
			t.Errorf("verbose %t: %d lines\n%s", verbose, len(lines), &text)
		}
		if !strings.HasSuffix(text.String(), "\n      lab inspect c\n") {
			t.Errorf("verbose %t: the text does not end with the next commands:\n%s", verbose, &text)
		}
		for _, line := range lines {
			if utf8.RuneCountInString(line) > 80 || strings.Contains(line, "\x1b") {
				t.Errorf("verbose %t: %q", verbose, line)
			}
		}
		for _, plot := range []string{"▅█ 1.0000 s", "_█ 1.0000 s"} {
			if !strings.Contains(text.String(), plot) {
				t.Errorf("verbose %t: the plot %q in:\n%s", verbose, plot, &text)
			}
		}
	}
}

func TestTerminalGetsAFirstStoryAndThenOnlyADifferentOne(t *testing.T) {
	run := &labs.Run{Verdict: history.Fail, Reason: "a node broke"}
	withStep := func(text string) *explain.Explanation {
		return &explain.Explanation{Original: run, Run: run, Story: explain.Story{Steps: []explain.Step{{Text: text}}}}
	}
	for _, c := range []struct {
		piped bool
		last  string
		want  []string
	}{
		{false, "long way", []string{"long way", "PAGE"}},
		{false, "short way", []string{"long way", "PAGE", "short way"}},
		{true, "long way", []string{"PAGE", "long way"}},
		{true, "short way", []string{"PAGE", "short way"}},
	} {
		var text bytes.Buffer
		o := &Writer{stdout: &text, screen: terminal.Screen{Width: 80, Piped: c.piped}, human: true}
		o.PrintFirstStory(withStep("long way"), func() string { text.WriteString("PAGE\n"); return "" })
		if err := o.PrintExplanation(withStep(c.last), "", nil); err != nil {
			t.Fatal(err)
		}
		if got := regexp.MustCompile(`\w+ way|PAGE`).FindAllString(text.String(), -1); !slices.Equal(got, c.want) {
			t.Errorf("piped %t: got %q, want %q", c.piped, got, c.want)
		}
	}
}

func TestFewStepsAreThoseWithTheBestRanks(t *testing.T) {
	steps := []explain.Step{{Text: "second", Rank: 2}, {Text: "third", Rank: 3}, {Text: "first", Rank: 1}}
	var text bytes.Buffer
	newPrinter(&text, terminal.Screen{Width: 80}).steps(steps, detail{steps: 2})
	if !strings.HasSuffix(text.String(), ":\n0.0000 second\n0.0000 first\n") {
		t.Errorf("got:\n%s", &text)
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

func TestACircumstanceNeedsVerbose(t *testing.T) {
	run := &labs.Run{Verdict: history.Fail, Reason: "a node broke"}
	x := &explain.Explanation{Original: run, Run: run}
	x.Story.Findings = []explain.Finding{{Text: "a torn tail", Circumstance: true}}
	for _, verbose := range []bool{false, true} {
		var text bytes.Buffer
		o := &Writer{stdout: &text, screen: terminal.Screen{Width: 80}, human: true, Verbose: verbose}
		if err := o.PrintExplanation(x, "run", nil); err != nil {
			t.Fatal(err)
		}
		if strings.Contains(text.String(), "a torn tail") != verbose {
			t.Errorf("verbose %t:\n%s", verbose, &text)
		}
	}
}

func TestExplanationDropsStepsAndNeverCutsTheViolation(t *testing.T) {
	run := &labs.Run{Verdict: history.Fail}
	x := &explain.Explanation{Original: run, Run: run}
	x.Violation.ID = "O14"
	x.Violation.Reason = strings.Repeat("select values from rows 1 to 5 = [2=2 3=2], ", 20) + "but expected [1=3]"
	for range 40 {
		x.Story.Steps = append(x.Story.Steps, explain.Step{Text: "a step"})
	}
	var text bytes.Buffer
	o := &Writer{stdout: &text, screen: terminal.Screen{Width: 80}, human: true}
	if err := o.PrintExplanation(x, "run", nil); err != nil {
		t.Fatal(err)
	}
	whole := strings.Contains(strings.Join(strings.Fields(text.String()), " "), x.Violation.Reason)
	if !whole || strings.Count(text.String(), "\n") > explanationLines {
		t.Errorf("got:\n%s", &text)
	}
}

func TestTheNoteOnOtherFaultsNeedsVerbose(t *testing.T) {
	run := &labs.Run{Verdict: history.Fail, Reason: "a node broke"}
	x := &explain.Explanation{Original: run, Run: run, Notes: []string{explain.OtherFaultsSuffice}}
	for _, verbose := range []bool{false, true} {
		var text bytes.Buffer
		o := &Writer{stdout: &text, screen: terminal.Screen{Width: 80}, human: true, Verbose: verbose}
		if err := o.PrintExplanation(x, "run", nil); err != nil {
			t.Fatal(err)
		}
		if strings.Contains(text.String(), "note: ") != verbose {
			t.Errorf("verbose %t:\n%s", verbose, &text)
		}
	}
}

func TestSummaryNamesNoUnnecessaryAdminAction(t *testing.T) {
	action := func(kind string, need explain.Need) explain.Fault {
		return explain.Fault{Window: history.Window{Kind: trace.AdminAction, Form: kind}, Kept: true, Need: need}
	}
	got := needsSummary([]explain.Fault{action("plant", explain.Unnecessary), action("compact", explain.Necessary)})
	if got != "The failure needs the admin action compact." {
		t.Errorf("got %q", got)
	}
}

func TestSummaryListsNeededAdminActionsTogether(t *testing.T) {
	var faults []explain.Fault
	for _, kind := range []string{"split", "move"} {
		w := history.Window{Kind: trace.AdminAction, Form: kind}
		faults = append(faults, explain.Fault{Window: w, Kept: true, Need: explain.Necessary})
	}
	if got := needsSummary(faults); got != "The failure needs the admin actions split, move." {
		t.Errorf("got %q", got)
	}
}

func TestLongLineIsCutBetweenWords(t *testing.T) {
	got := wrapIndented("the tree has the root #c7828a55 and more", 24, 1)
	if len(got) != 1 || got[0] != "the tree has the ..." {
		t.Errorf("got %q", got)
	}
}

func TestSummarySaysThatNoSingleFaultIsNeeded(t *testing.T) {
	spare := explain.Fault{Window: history.Window{Kind: "kill"}, Kept: true, Need: explain.Unnecessary}
	needed := explain.Fault{Window: history.Window{Kind: "wipe"}, Kept: true, Need: explain.Necessary}
	if got := needsSummary([]explain.Fault{spare, spare}); !strings.HasPrefix(got, "No single fault is needed") {
		t.Errorf("got %q", got)
	}
	if got := needsSummary([]explain.Fault{spare, spare, needed}); !strings.Contains(got, "2 other faults") {
		t.Errorf("got %q", got)
	}
}
