package regression

import (
	"strings"
	"testing"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/nodes"
)

func TestAnExpectedFailureOfAnotherGuaranteeIsNamed(t *testing.T) {
	r := &File{Guarantee: "R1 recovers", Open: "not fixed", Signature: Signatures{"R1/*", "W1/lost"}}
	run := &labs.Run{History: &history.History{}, Judged: []labs.Judged{{
		ID: "W1", Name: "no-lost-writes",
		Verdict: history.Fail, Anomaly: "lost",
	}}}
	if f := r.Failure(run, labs.Lab{}); f.Kind != Expected || f.Guarantee != "W1 no-lost-writes" {
		t.Errorf("the failure is %+v, want an expected violation of W1", f)
	}
}

func TestACertainFailureIsReportedBeforeADoubtedOne(t *testing.T) {
	doubted := labs.Judged{
		ID: "W1", Name: "own",
		Verdict: history.Undetermined, Doubt: true, Reason: "doubted",
	}
	certain := labs.Judged{ID: "W2", Name: "other", Verdict: history.Fail}
	crash := []*nodes.Broken{{Node: "n1", What: "panic"}}
	for _, c := range []struct {
		name, open string
		run        labs.Run
		kind       FailureKind
		guarantee  string
	}{
		{"alone", "", labs.Run{Verdict: history.Undetermined, Judged: []labs.Judged{doubted}}, Doubted, "W1 own"},
		{"a violation", "", labs.Run{Verdict: history.Fail, Judged: []labs.Judged{doubted, certain}}, Other, "W2 other"},
		{"a crash", "", labs.Run{Verdict: history.Fail, Judged: []labs.Judged{doubted}, Broken: crash}, Other, ""},
		{"an open file", "not fixed", labs.Run{Verdict: history.Fail, Judged: []labs.Judged{doubted}, Broken: crash}, Other, ""},
	} {
		c.run.History = &history.History{}
		r := &File{Guarantee: "W1 own", Open: c.open, Signature: Signatures{"W1/lost"}}
		f := r.Failure(&c.run, labs.Lab{})
		if f.Kind != c.kind || f.Guarantee != c.guarantee || (f.Reason == doubted.Reason) != (c.kind == Doubted) {
			t.Errorf("%s: the failure is %+v, want kind %d of %q", c.name, f, c.kind, c.guarantee)
		}
	}
}

func TestSignatureWithoutAMessageExcusesNothing(t *testing.T) {
	for _, c := range []struct {
		lab, signature string
		excuses        bool
	}{
		{"echo", "crash/other", false}, {"echo", "crash/exit", false}, {"echo", "crash/start-crash", false},
		{"echo", "crash/exit: bad checksum", true}, {"echo", "crash/*", true},
		{GoTestLab, "TestA/error", false}, {GoTestLab, "TestA/b/exit 3", false}, {GoTestLab, "TestA/limit", false},
		{GoTestLab, "TestA/error, at t.Fail()", true}, {GoTestLab, "TestA/exit 3: no disk", true},
	} {
		r := &File{Lab: c.lab, Open: "later", Signature: Signatures{c.signature}}
		explained := strings.Contains(r.NotOpenFor(r.Signature), "identifies no failure")
		if r.Known("").Covers(r.Signature) != c.excuses || explained == c.excuses {
			t.Errorf("%s: the file expects %v, and says %q", c.signature, r.Known(""), r.NotOpenFor(r.Signature))
		}
	}
}

func TestExpectedFailureDoesNotHideIncompleteRuns(t *testing.T) {
	r := &File{Open: "later", Signature: Signatures{"C1"}}
	for _, runs := range []Runs{{Interrupted: true}, {Suspect: "a run reached a limit"}} {
		var result Result
		runs.Failure = &Failure{Kind: Expected}
		if r.Judge(&result, runs); result.Verdict != history.Undetermined {
			t.Errorf("%+v gives %+v", runs, result)
		}
	}
}
