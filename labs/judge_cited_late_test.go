package labs_test

import (
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/testdata/register"
)

func TestCitedOperationShowsItsLateReply(t *testing.T) {
	late := &history.LateReply{Node: "n2", At: 3 * time.Second, Out: register.Number{}}
	run := &labs.Run{History: &history.History{Ops: []history.Op{{In: register.Get{}, Outcome: history.Unknown, Late: late}}}}
	lines := run.Cited(register.Lab().System, history.Refuted([]int{0}, "stale"), 1)
	if len(lines) != 1 || !strings.Contains(lines[0], "unknown; late reply from node n2 at 3.000 s: ") {
		t.Errorf("got %q", lines)
	}
}
