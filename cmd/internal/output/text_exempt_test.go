package output

import (
	"strings"
	"testing"

	"faultlab/cmd/internal/terminal"
	"faultlab/labs"
)

func TestSetPrintsTheSumOfItsExemptions(t *testing.T) {
	set := &labs.Set{Guarantees: []labs.Count{{ID: "A1"}, {ID: "A7"}}, Sum: &labs.Sum{}}
	for range 2 {
		set.Sum.Add(&labs.Sum{Exempt: map[string]map[string]int{"A7": {"quorum": 3, "low-loss": 1}}})
	}
	var out strings.Builder
	newPrinter(&out, terminal.Screen{Width: 80}).setExemptions(set)
	if text := out.String(); !strings.Contains(text, "low-loss=2, quorum=6") || strings.Contains(text, "A1") {
		t.Error(text)
	}
}
