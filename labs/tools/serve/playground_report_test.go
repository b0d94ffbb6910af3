package serve

import (
	"strings"
	"testing"

	"faultlab/labs"
	"faultlab/labs/designs/multimaster"
	"faultlab/labs/tools/report"
)

func TestReportOfFirstExerciseCountsFaultsAndRequestsApart(t *testing.T) {
	s := startPlayground(t, multimaster.Lab(), labs.Options{Seed: 1}, Start{Idle: true})
	s.press("isolate a3", "request a1: append A1/l0", "step", "request a3: read A1/l0", "step", "end")
	var page strings.Builder
	if err := report.Write(&page, <-s.runs, report.Options{}); err != nil {
		t.Fatal(err)
	}
	has(t, "the report", page.String(), "held through 1 fault, 2 requests by hand, and 60 s of load that lab added.")
	lacks(t, "the report", page.String(), "4 faults")
}
