package checker_test

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"faultlab/checker"
	"faultlab/checker/history"
)

func TestFailureNamesTheInitialValueThatPasses(t *testing.T) {
	runWhole(t, []wholeCase{
		{models: "register cas-register", lines: []string{"0 read nil -> 0", "0 write 0"}, want: history.Fail,
			assumes: "passes with --initial 0"},
		{models: "register linearizable-counter", lines: []string{"0 read nil -> 7"}, want: history.Fail,
			assumes: "passes with --initial 7"},
		{models: "counter", lines: []string{"0 add 2", "0 read nil -> 9"}, want: history.Fail,
			assumes: "passes with --initial 7"},
		{models: "mutex", lines: []string{"0 release nil", "0 acquire nil"}, want: history.Fail,
			assumes: "passes with --initial locked"},
	})
	j, err := judge(t, "register", script("0 write 1", "0 read nil -> 7"), checker.Question{})
	if all := strings.Join(j.Assumptions, "\n"); err != nil || strings.Contains(all, "passes with") {
		t.Errorf("no initial value explains the read, but got %q, %v", all, err)
	}
}

func TestHistoryWithoutSuccessNeverPasses(t *testing.T) {
	for _, m := range checker.Models {
		text, err := os.ReadFile(filepath.Join("testdata", "models", m.Name+"-pass.jsonl"))
		if err != nil {
			t.Fatal(err)
		}
		for _, outcome := range []history.Outcome{history.Failed, history.Unknown} {
			j, err := m.Judge(func(yield func(history.Op, error) bool) {
				for op, err := range history.ReadAny(bytes.NewReader(text)) {
					op.Outcome, op.Out = outcome, nil
					if !yield(op, err) {
						return
					}
				}
			}, checker.Question{})
			if err != nil || j.Verdict != history.Undetermined {
				t.Errorf("%s, all %s: %s %s, %v", m.Name, outcome, j.Verdict, j.Reason, err)
			}
		}
	}
}
