package output

import (
	"fmt"
	"strings"
	"testing"

	"faultlab/checker/history"
	"faultlab/cmd/internal/phrase"
	"faultlab/cmd/internal/terminal"
	"faultlab/labs"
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
	for _, reason := range []string{"no fault", strings.Repeat("no fault ", 10) + "at all"} {
		var out strings.Builder
		rows := []row{{id: "A1", name: "up", reason: reason}, {id: "A2", name: "fast", reason: reason}}
		newPrinter(&out, terminal.Screen{Width: 80}).gaps(gaps{unjudged: rows})
		if got, want := phrase.OneLine(out.String()), "A1 up, A2 fast not judged: "+reason; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestBriefReasonHasTheMainFigureAndTheExemptRequests(t *testing.T) {
	pass := history.Passed("all 9 reads were current; no write was lost")
	sampled := pass.Sampled(history.Samples{What: "reads returned", Count: 9})
	served := pass.Summarized("9 of 9 served")
	served.Exempt = map[string]int{"quorum": 2, "settled": 3, "unlocked": 100}
	assumptions := []history.Assumption{{Name: "quorum"}, {Name: "settled"}, {Name: "unlocked", Unit: "lock"}}
	for _, test := range []struct {
		id     string
		result history.Result
		want   string
	}{
		{"S1", pass, "all 9 reads were current"},
		{"S1", sampled, "9 reads returned"},
		{"S1", served, "9 of 9 served"},
		{"A1", served, "9 of 9 served; 5 exempt"},
		{"S1", history.Doubted("no budget; try again").Summarized("9 reads"), "no budget; try again"},
	} {
		j := labs.Judged{ID: test.id, Assumptions: assumptions, Result: test.result}
		if got := briefReason(j); got != test.want {
			t.Errorf("%s: got %q, want %q", test.id, got, test.want)
		}
	}
}
