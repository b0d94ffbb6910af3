package output

import (
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/cmd/internal/terminal"
	"faultlab/internal/excerpt"
	"faultlab/internal/soften"
	"faultlab/labs"
	"faultlab/nodes"
)

func TestViolationNamesTheActiveFaultAndNoManualAction(t *testing.T) {
	idle := history.Window{Kind: "manual", Form: "idle", End: time.Minute, Took: true}
	partition := history.Window{Kind: "partition", Form: "halves", End: time.Minute, Took: true}
	for want, windows := range map[string][]history.Window{"": {idle}, " during partition:halves": {idle, partition}} {
		run := &labs.Run{History: &history.History{Ops: []history.Op{{Return: time.Second}}, Windows: windows}}
		violation := labs.Judged{ID: "Q1", Ops: []int{0}}
		if got := duringFault(run, violation); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
		violation.Background = violation.Ops
		if got := duringFault(run, violation); got != "" {
			t.Errorf("the background of a violation gave %q", got)
		}
	}
}

func TestViolationOfAvailabilityIsPrintedWithTheFirstOfSafety(t *testing.T) {
	failed := func(id string, tier labs.Tier) labs.Judged {
		g := labs.Guarantee{ID: id, Tier: tier, Liveness: id == "A1"}
		return labs.Judged{Guarantee: g, Result: history.Refuted(nil, "evidence of %s", id)}
	}
	for main, want := range map[string]int{"A1": 2, "L1": 1} {
		run := &labs.Run{History: &history.History{}, Judged: []labs.Judged{
			failed(main, labs.TierGuarantee), failed("R1", labs.TierGuarantee), failed("L18", labs.TierImplementation),
		}}
		var out strings.Builder
		newPrinter(&out, terminal.Screen{Width: 80}).failure(failureOf(run), false)
		got := out.String()
		if strings.Count(got, seenLabel) != want || strings.Contains(got, "of L18") != (want == 2) || !strings.Contains(got, "R1") {
			t.Errorf("with %s first:\n%s", main, got)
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

func TestFailureQuotesATracebackOnlyIfTheDiagnosticsLackIt(t *testing.T) {
	reason := "node n1 broke; " + excerpt.Stderr([]string{`File "node.py", line 5`, "KeyError: 'echo'"})
	raised := func(line string) *labs.Diagnostics {
		return &labs.Diagnostics{Exceptions: []labs.Exception{{Lines: []string{line}}}}
	}
	for d, quotes := range map[*labs.Diagnostics]bool{nil: true, raised("ValueError"): true, raised("KeyError: 'echo'"): false} {
		var out strings.Builder
		newPrinter(&out, terminal.Screen{Width: 200}).failure(failure{subject: "The run", whole: reason, diagnostics: d}, false)
		if got := out.String(); !strings.Contains(got, "node n1 broke") || strings.Contains(got, "KeyError") != quotes {
			t.Errorf("with the diagnostics %v:\n%s", d, got)
		}
	}
}

func TestOmittingATracebackKeepsTheRestOfTheReason(t *testing.T) {
	const broke, early, doubt = "node n1 broke", ", so the run ended early", "; this failure is doubted, because n1 called mlock"
	traceback := "; " + excerpt.Stderr([]string{`File "node.py", line 5`, "KeyError: 1"})
	d := &labs.Diagnostics{Exceptions: []labs.Exception{{Lines: []string{"KeyError: 1"}}}}
	for reason, want := range map[string]string{
		broke + traceback + early:        broke + early,
		broke + traceback + doubt:        broke + doubt,
		broke + traceback + "2":          broke + traceback + "2",
		broke + traceback + " | aborted": broke + traceback + " | aborted",
	} {
		if got := withoutTraceback(reason, d); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestBusyMachineLeadsOnlyIfItMadeTheVerdictUnknown(t *testing.T) {
	h := &history.History{End: time.Minute, Stalls: []history.Stall{{Start: time.Second, End: 9 * time.Second}}}
	judged := func(id string, r history.Result) labs.Judged {
		return labs.Judged{ID: id, Result: soften.Check(h, func(*history.History) history.Result { return r })}
	}
	late := judged("A7", history.Refuted(nil, "no progress").Late(0, 10*time.Second, time.Second))
	lost := judged("Q1", history.Refuted(nil, "a record was lost"))
	doubted := judged("Q2", history.Result{Verdict: history.Undetermined, Doubt: true, Reason: "a call is unsupported"})
	for _, c := range []struct {
		run         labs.Run
		first, next string
	}{
		{labs.Run{Verdict: history.Undetermined, Judged: []labs.Judged{late}}, busyLead + "A7", busyRemedy},
		{labs.Run{Verdict: history.Undetermined, Broken: []*nodes.Broken{{Starved: true}}}, busyLead + "the run", busyRemedy},
		{labs.Run{Verdict: history.Fail, Judged: []labs.Judged{late, lost}}, "Q1", "lab shrink"},
		{labs.Run{Verdict: history.Undetermined, Judged: []labs.Judged{doubted}}, "Q2", "lab shrink"},
	} {
		var out strings.Builder
		c.run.History = h
		r := Run{Run: &c.run, Next: FollowUp{Next: "lab shrink"}}
		p := newPrinter(&out, terminal.Screen{Width: 80})
		p.cause(r)
		p.ending(r)
		if got := out.String(); !strings.HasPrefix(got, c.first) || !strings.HasSuffix(got, c.next+"\n") {
			t.Errorf("want %q first and %q last:\n%s", c.first, c.next, got)
		}
	}
}

func TestPanicOfACheckerIsNoViolationByTheLabsOwnNodes(t *testing.T) {
	for image, want := range map[string]string{"": "a checker has a bug", "theirs": "N5 bounded-store violated"} {
		run := &labs.Run{History: &history.History{}, Verdict: history.Fail, Whole: history.Fail, Unfit: []string{"N5"}}
		run.Options.Image = image
		run.Judged = []labs.Judged{{ID: "N5", Name: "bounded-store", Result: history.Refuted(nil, "")}}
		if got := verdictReason(run, false); got != want {
			t.Errorf("with the image %q: got %q, want %q", image, got, want)
		}
	}
}
