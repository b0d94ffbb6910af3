package labs

import (
	"strings"
	"testing"
	"time"

	"faultlab/checker/history"
)

func TestAFailedUndoPointsToAStuckSystemOnlyIfNothingSucceedsAfterTheFaults(t *testing.T) {
	before := history.Op{Call: time.Second, Outcome: history.OK}
	for outcome, want := range map[history.Outcome]bool{history.OK: false, history.Unknown: true} {
		run := &Run{History: &history.History{
			Healed: time.Minute, Windows: []history.Window{{Form: "remove", Failed: true}},
			Ops: []history.Op{before, {Call: 2 * time.Minute, Outcome: outcome}},
		}}
		if why := run.failedFault(); strings.Contains(why, "may be stuck") != want {
			t.Errorf("after the outcome %v: %s", outcome, why)
		}
	}
}
