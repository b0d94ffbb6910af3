package linear

import (
	"bytes"
	"fmt"
	"math"
	"strings"
	"testing"

	"faultlab/checker/history"
)

// checkConfirmed is Check with an unlimited budget for Porcupine, which must confirm the whole report. A pass may
// stay unconfirmed if Porcupine reaches its memory limit, as it can with eleven concurrent enqueues.
func checkConfirmed[S comparable](t *testing.T, m Model[S], ops []Op) Report {
	t.Helper()
	c := history.Confirmation{Steps: math.MaxInt}
	r := Check(m, ops, Budget{Confirm: &c})
	atLimit := (math.MaxInt - c.Steps) / maxPorcupineSteps(len(ops)) // an upper bound on the objects at the limit
	missing := c.Confirmed > c.Objects || c.Objects-c.Confirmed > atLimit
	if c.Disagreement != "" || missing || (c.ConfirmedCounterexamples == 1) != (r.Verdict == history.Fail) {
		t.Fatalf("%s (%s), %v, %q for %s", r.Verdict, r.Reason, c, c.Disagreement, inFull(&m, ops))
	}
	return r
}

// alwaysFinding returns a register model whose checker gives the same finding for every history.
func alwaysFinding(f Finding) Model[string] {
	m := Register("0")
	m.Exact = []Exact{{Name: "broken", Check: func([]Op, Budget) (Finding, bool) { return f, true }}}
	return m
}

func writeThenRead(key, read string) []Op {
	return []Op{at(0, "a"+key, 0, 1, Write{key, "1"}, nil), at(1, "b"+key, 2, 3, Read{key}, read)}
}

func TestPorcupineDisagreesWithBrokenChecker(t *testing.T) {
	tied := []Op{at(0, "a", 0, 1, Write{"x", "1"}, nil), at(1, "a", 1, 2, Read{"x"}, "0")}
	// The write's outcome is unknown, so the history is linearizable although the inference drops the write.
	misinferred := writeThenRead("x", "1")
	misinferred[0].Outcome, misinferred[0].Inferred = history.Failed, true
	for _, test := range []struct {
		name  string
		model Model[string]
		ops   []Op
		want  string
	}{
		{"wrong pass", alwaysFinding(Finding{Verdict: history.Pass}), writeThenRead("x", "0"), "is linearizable"},
		{"client order ignored", alwaysFinding(Finding{Verdict: history.Pass}), tied, "is linearizable"},
		{"wrong failure", alwaysFinding(bad([]int{1}, "no")), writeThenRead("x", "1"), "is not linearizable"},
		{"wrong counterexample", alwaysFinding(bad([]int{1}, "no")), writeThenRead("x", "0"), "as a counterexample"},
		{"wrong inference", Register("0"), misinferred, "is not linearizable"},
	} {
		c := history.Confirmation{Steps: 1000}
		Check(test.model, test.ops, Budget{Confirm: &c})
		if !strings.Contains(c.Disagreement, test.want) || c.Confirmed+c.ConfirmedCounterexamples > 0 {
			t.Errorf("%s: %v, %q", test.name, c, c.Disagreement)
		}
	}
}

func TestPorcupineConfirmsAsManyObjectsAsFitItsSteps(t *testing.T) {
	var ops []Op
	for i := range 10 {
		ops = append(ops, writeThenRead(fmt.Sprint(i), "1")...)
	}
	const perObject = 2 * (setupSteps + 1)
	for steps, want := range map[int]int{0: 0, 4 * perObject: 4, 5*perObject - 1: 4, math.MaxInt: 10} {
		c := history.Confirmation{Steps: steps}
		Check(Register("0"), ops, Budget{Confirm: &c})
		if c.Objects != 10 || c.Confirmed != want || c.Disagreement != "" {
			t.Errorf("%d steps: %v, %q; want %d confirmed", steps, c, c.Disagreement, want)
		}
		if gap := fmt.Sprintf("(%d exceeded its budget)", 10-want); strings.HasSuffix(c.String(), gap) != (want < 10) {
			t.Errorf("%d steps: %v", steps, c)
		}
	}
}

func TestPorcupineConfirmsCounterexampleWithoutStepsForPasses(t *testing.T) {
	var c history.Confirmation
	Check(Register("0"), writeThenRead("x", "0"), Budget{Confirm: &c})
	if got := c.String(); got != "Porcupine confirmed 1 of 1 counterexample" {
		t.Error(got)
	}
}

func TestPorcupineOutOfStepsIsNoDisagreement(t *testing.T) {
	ops := crowded(12)
	ops[12].Out = ops[13].Out // linearizable, in the order that Porcupine tries last
	c := history.Confirmation{Steps: 2000}
	r := Check(Cell(), ops, Budget{Confirm: &c})
	if r.Verdict != history.Pass || c != (history.Confirmation{Objects: 1}) {
		t.Errorf("%s, %#v", r.Verdict, c)
	}
}

// The page inserts the descriptions of states as HTML, and those of operations as text.
func TestPictureShowsMarkupAsText(t *testing.T) {
	const markup = "<img src=x></script>"
	ops := []Op{at(0, "a", 0, 1, Write{"x", markup}, nil), at(1, "b", 2, 3, Read{"x"}, "other")}
	var page bytes.Buffer
	if err := Check(Register("0"), ops, Budget{}).Result().Picture(&page); err != nil {
		t.Fatal(err)
	}
	_, states, _ := strings.Cut(page.String(), `"StateDescription":`)
	state, _, _ := strings.Cut(states, "}")
	if !strings.Contains(state, `\u0026lt;img src=x\u0026gt;`) || strings.Contains(page.String(), "<img") {
		t.Errorf("the state is %s", state)
	}
}

func TestPanicOfABranchingModelLeavesTheObjectUnconfirmed(t *testing.T) {
	model := func(string) Model[string] {
		return Model[string]{Branch: func(string, any, any) ([]string, error) { panic("the budget is spent") }}
	}
	c := history.Confirmation{Steps: 1000}
	Confirm(model, writeThenRead("x", "1"), Report{Verdict: history.Pass}, Budget{Confirm: &c})
	if c.Objects != 1 || c.Confirmed != 0 || c.Disagreement != "" {
		t.Errorf("got %#v, want one unconfirmed object", c)
	}
}
