package sdk

import (
	"slices"
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/errorcount"
	"faultlab/labs"
	"faultlab/nodes"
)

func TestCheckWithErrorsPassesOnlyIfTheyAreExplained(t *testing.T) {
	// Each character is one second: + is an answer, e is an error, h is an answer during a half-open fault, and a space
	// is no call. The system recovers at 4 s.
	for _, c := range []struct {
		calls string
		nodes int
		want  history.Verdict

		explained   int
		unexplained bool
	}{
		{"++++++", 1, history.Pass, 0, false},
		{"+ee+++", 1, history.Pass, 2, false},
		{"+++++e+", 1, history.Undetermined, 0, true},
		{"+++++e+", 2, history.Undetermined, 0, true},
		{"+++++ee+", 2, history.Undetermined, 0, true},
		{"+h+++e+", 1, history.Pass, 1, false},
		{"+h+++ee+", 1, history.Undetermined, 1, true},
		{"+++++   e+", 1, history.Pass, 1, false},
		{"+++++   ee+", 1, history.Undetermined, 1, true},
		{"+++++   e   e+", 1, history.Undetermined, 1, true},
	} {
		h := &history.History{}
		for i, call := range c.calls {
			e := Evaluation{Kind: Always, Message: "stock", Hit: true, Condition: true, Last: true}
			if call == 'e' {
				e.Assertion = Assertion{Kind: Always, Message: "stock", Details: "GET 10.0.0.7:80/items/17: status 503"}
			}
			if call == 'h' {
				h.Windows = []history.Window{{Kind: "half-open", Start: time.Duration(i) * time.Second, Took: true}}
			}
			if call != ' ' {
				h.Events = append(h.Events, history.Event{At: time.Duration(i) * time.Second, Node: "a", Event: e})
			}
		}
		recovered := func(_ *history.History, start, _, _ time.Duration) bool { return start >= 4*time.Second }
		check := Check{Name: "stock", Kind: Always, Nodes: slices.Repeat([]nodes.ID{"a"}, c.nodes), Recovered: recovered}
		r := check.Guarantee().Checker.Check(h)
		quoted := strings.Contains(r.Reason, `"GET 10.0.0.7:80/items/17: status 503"`)
		if r.Verdict != c.want || r.Chance || quoted != c.unexplained {
			t.Errorf("%q on %d nodes: %s: %s", c.calls, c.nodes, r.Verdict, r.Reason)
		}
		shared := Checks{All: []Check{check, check, check}}.ExplainedErrors(&labs.Run{History: h})
		if len(shared) != min(c.explained, 1) || len(shared) == 1 && shared[0].Cases != 3*c.explained {
			t.Errorf("%q on %d nodes: three such checks have the warnings %+v", c.calls, c.nodes, shared)
		}
		if len(shared) == 1 && !strings.HasSuffix(shared[0].Detail, errorcount.MostOften(*shared[0].Errors)) {
			t.Errorf("%q: a run says %s, but a set quotes %v", c.calls, shared[0], *shared[0].Errors)
		}
	}
}

func TestRepeatedErrorsOnOneNodeAreExplainedOnlyIfThatNodeIsExempt(t *testing.T) {
	h := &history.History{Windows: []history.Window{{Kind: "half-open", Took: true}}}
	for i := range 6 {
		at := time.Duration(i+1) * 3 * time.Second
		failed := Evaluation{Kind: Always, Message: "stock", Details: "too few"}
		answered := Evaluation{Kind: Always, Message: "stock", Hit: true, Condition: true, Last: true}
		h.Events = append(h.Events, history.Event{At: at, Node: "a", Event: failed}, history.Event{At: at, Node: "b", Event: answered})
	}
	for exempt, want := range map[bool]history.Verdict{false: history.Undetermined, true: history.Pass} {
		check := Check{
			Name: "stock", Kind: Always, Nodes: []nodes.ID{"a", "b"},
			Exempt:    func(_ *history.History, node string) bool { return exempt && node == "a" },
			Recovered: func(_ *history.History, _, _, _ time.Duration) bool { return true },
		}
		if r := check.Guarantee().Checker.Check(h); r.Verdict != want {
			t.Errorf("exempt is %t: %s: %s", exempt, r.Verdict, r.Reason)
		}
	}
}

func TestOneErrorOnANodeThatWasIdleIsExplained(t *testing.T) {
	h := &history.History{}
	for i, node := range strings.Fields("a b c a b c a b c") {
		e := Evaluation{Kind: Always, Message: "stock", Hit: true, Condition: true, Last: true}
		if i == 5 {
			e = Evaluation{Kind: Always, Message: "stock", Details: "connection reset"}
		}
		h.Events = append(h.Events, history.Event{At: time.Duration(i) * time.Second, Node: node, Event: e})
	}
	check := Check{Name: "stock", Kind: Always, Nodes: []nodes.ID{"a", "b", "c"},
		Recovered: func(_ *history.History, _, _, _ time.Duration) bool { return true }}
	if r := check.Guarantee().Checker.Check(h); r.Verdict != history.Pass {
		t.Errorf("%s: %s", r.Verdict, r.Reason)
	}
}
