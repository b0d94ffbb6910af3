package output

import (
	"strings"
	"testing"

	"faultlab/cmd/internal/terminal"
	"faultlab/internal/excerpt"
	"faultlab/labs"
)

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
