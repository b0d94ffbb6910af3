package output

import (
	"fmt"
	"strings"
	"testing"

	"faultlab/checker/history"
	"faultlab/cmd/internal/terminal"
)

func TestARowWithAnIDOfAnyLengthHasAReadableReason(t *testing.T) {
	for length := 70; length < 90; length++ {
		var out strings.Builder
		p := newPrinter(&out, terminal.Screen{Width: 80})
		p.rows([]row{{id: strings.Repeat("x", length), name: "lab", word: "breaks", reason: "C2 no-gaps"}}, false)
		if !strings.Contains(out.String(), "C2 no-gaps\n") {
			t.Errorf("with an id of %d characters:\n%s", length, &out)
		}
	}
}

func TestLongAssertionListShowsOnlyThoseThatDidNotPass(t *testing.T) {
	rows := []row{{id: "H1", verdict: history.Pass}}
	for i := range 30 {
		rows = append(rows, row{id: fmt.Sprint("I-", i), verdict: history.Pass, asserted: true})
	}
	rows[20].verdict, rows[25].verdict = history.Undetermined, history.Fail
	var out strings.Builder
	newPrinter(&out, terminal.Screen{Width: 80}).results(rows, false, false)
	if got, want := strings.Join(strings.Fields(out.String()), " "), "H1 I-24 I-19 28 more assertions: 28 pass (--verbose lists them)"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestGuaranteesThatWereNotJudgedShareOneLineWithoutACutReason(t *testing.T) {
	for reason, want := range map[string]string{
		"no fault":                      "2 guarantees not judged: A1, A2 (no fault)\n",
		strings.Repeat("no fault ", 10): "2 guarantees not judged: A1, A2 (--verbose says why)\n",
	} {
		var out strings.Builder
		rows := []row{{id: "A1", reason: reason}, {id: "O1", verdict: history.Pass}, {id: "A2", reason: reason}}
		newPrinter(&out, terminal.Screen{Width: 80}).results(rows, false, true)
		if !strings.HasPrefix(out.String(), "O1\n"+want) {
			t.Errorf("no %q in:\n%s", want, &out)
		}
	}
}
