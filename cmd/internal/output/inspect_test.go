package output

import (
	"strings"
	"testing"

	"faultlab/cmd/internal/terminal"
	"faultlab/labs/inspect"
)

func TestNoteAfterACommandStartsOnItsOwnLine(t *testing.T) {
	for _, output := range []string{"up", "up\n"} {
		var both strings.Builder
		NewInspection(&both, &both, terminal.Screen{Width: 80}, nil, false).Command(0, "db", inspect.CommandResult{Output: output})
		if !strings.HasPrefix(both.String(), "up\nnote: ") {
			t.Errorf("after %q:\n%s", output, &both)
		}
	}
}
