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
