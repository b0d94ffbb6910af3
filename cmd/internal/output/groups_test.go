package output

import (
	"strings"
	"testing"

	"faultlab/checker/history"
	"faultlab/cmd/internal/terminal"
	"faultlab/labs"
)

func TestGroupShowsCommonestErrorsOfItsRuns(t *testing.T) {
	errors := labs.ErrorCounts{{Node: "n1", Text: "stuck", Times: 2200}, {Node: "n2", Text: "not the leader", Times: 9}}
	for _, g := range []labs.Group{{Verdict: history.Fail, Errors: errors}, {Verdict: history.Fail}} {
		var text, markdown strings.Builder
		newPrinter(&text, terminal.Screen{Width: 80}).group(g, 1, false)
		(&markdownPage{newPrinter(&markdown, terminal.Screen{})}).group(g, nil, 1)
		for _, got := range []string{text.String(), markdown.String()} {
			for _, part := range []string{"errors", "stuck", "2200 times", "not the leader"} {
				if strings.Contains(got, part) != (g.Errors != nil) {
					t.Errorf("%q is wrong for %d errors:\n%s", part, len(g.Errors), got)
				}
			}
		}
	}
}

func TestVerdictOfASetNamesItsMainViolation(t *testing.T) {
	const many = "Q1 a, Q2 b, Q3 c violated in seeds 1, 2; stopped"
	for _, test := range []struct{ reason, main, want string }{
		{many, "Q2 b", "Q2 b and 2 more violated in seeds 1, 2; stopped"},
		{many, "", "Q1 a and 2 more violated in seeds 1, 2; stopped"},
		{"Q1 a, Q2 b violated in seed 1", "Q2 b", "Q1 a, Q2 b violated in seed 1"},
		{"in seeds 1, 2, 3, a node broke", "", "in seeds 1, 2, 3, a node broke"},
	} {
		if got := shortSetReason(test.reason, test.main); got != test.want {
			t.Errorf("got %q, want %q", got, test.want)
		}
	}
}
