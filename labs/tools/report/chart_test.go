package report

import (
	"strings"
	"testing"
)

func TestChartNamesTheFaultPhaseAndTheViolation(t *testing.T) {
	page := write(t, fake(20), given)
	for _, want := range []string{`title="faults">faults</span>`, `href="#g-O5"`, "✗ O5 durable-ack</a>"} {
		if !strings.Contains(page, want) {
			t.Errorf("the page lacks %q", want)
		}
	}
	if strings.Contains(page, "safety") {
		t.Error("the page shows the stored name of the fault phase")
	}
}
