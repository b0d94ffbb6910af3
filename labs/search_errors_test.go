package labs

import (
	"encoding/json"
	"slices"
	"testing"

	"faultlab/checker/history"
	"faultlab/internal/errorcount"
	"faultlab/nodes/wire"
)

// runWithReply returns a run in which n1 gave the reply twice, and a guarantee got the verdict.
func runWithReply(g Guarantee, v history.Verdict, reply any) *Run {
	op := history.Op{Node: "n1", Out: reply, Outcome: history.Failed}
	return &Run{
		Verdict: v, Judged: []Judged{{g, history.Result{Verdict: v}}},
		History: &history.History{Ops: []history.Op{op, op, {Node: "n2", Outcome: history.OK}}},
	}
}

func TestSetKeepsErrorsOnlyIfTheyMayExplainVerdict(t *testing.T) {
	busy, live := wire.Error{Text: "busy"}, Guarantee{ID: "R1", Liveness: true}
	for name, test := range map[string]struct {
		run  *Run
		kept bool
	}{
		"a violation of liveness": {runWithReply(live, history.Fail, busy), true},
		"an unknown run":          {runWithReply(Guarantee{ID: "C1"}, history.Undetermined, busy), true},
		"a violation of safety":   {runWithReply(Guarantee{ID: "C1"}, history.Fail, busy), false},
		"a pass":                  {runWithReply(live, history.Pass, busy), false},
		"only timeouts":           {runWithReply(live, history.Fail, nil), false},
		"only missing keys":       {runWithReply(live, history.Fail, wire.Error{Code: wire.KeyNotFound}), false},
	} {
		var want []string
		if test.kept {
			want = []string{`n1: "busy" (2 times)`}
		}
		if got := test.run.errorCounts().Lines(); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}

func TestRunsWithDifferentErrorsShareGroupThatSumsThem(t *testing.T) {
	var set Set
	for seed, text := range []string{"busy", "full", "busy"} {
		run := runWithReply(Guarantee{}, history.Undetermined, wire.Error{Text: text})
		set.Runs = append(set.Runs, Line{
			Seed: uint64(seed), Verdict: run.Verdict, Errors: run.errorCounts(),
			Reason: "no operation succeeded" + errorcount.Clause(run.unsuccessful()).Text,
		})
	}
	text, err := JSON(set)
	var saved Set
	if err != nil || json.Unmarshal(text, &saved) != nil {
		t.Fatalf("%v: %s", err, text)
	}
	groups, _ := saved.Groups()
	want := []string{`n1: "busy" (4 times), "full" (2 times)`}
	if len(groups) != 1 || !slices.Equal(groups[0].Errors.Lines(), want) {
		t.Errorf("got %+v, want one group with %q", groups, want)
	}
}

func TestSetDoesNotCountRefusedConditionsAsErrors(t *testing.T) {
	run := runWithReply(Guarantee{ID: "R1", Liveness: true}, history.Fail, wire.Error{Text: "busy"})
	refused := history.Op{Node: "n1", Out: struct{ OK bool }{}, Outcome: history.Failed}
	run.History.Ops = append(run.History.Ops, slices.Repeat([]history.Op{refused}, 100)...)
	if got, want := run.errorCounts().Lines(), []string{`n1: "busy" (2 times)`}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
