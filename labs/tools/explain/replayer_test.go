package explain

import (
	"testing"

	"faultlab/checker/history"
	"faultlab/labs"
)

func TestAReplayCountsOnlyWithTheExplainedAnomaly(t *testing.T) {
	violation := func(anomaly string) labs.Judged {
		return labs.Judged{ID: "C1", Result: history.Refuted(nil, "planted").As(anomaly)}
	}
	x := &Explanation{Violation: violation("lost,stale")}
	for anomaly, want := range map[string]bool{"lost": true, "phantom,lost": true, "stale": false, "": false} {
		if got := x.recursIn(&labs.Run{Judged: []labs.Judged{violation(anomaly)}}); got != want {
			t.Errorf("a replay with %q counts: %t", anomaly, got)
		}
	}
}

func TestAnyViolationOfTheGuaranteeCountsIfTheExplainedOneHasNoSignature(t *testing.T) {
	id := labs.Guarantee{ID: "C1"}
	x := &Explanation{Violation: labs.Judged{Guarantee: id}}
	if !x.recursIn(&labs.Run{Judged: []labs.Judged{{Guarantee: id, Result: history.Refuted(nil, "planted")}}}) {
		t.Error("the replay does not count")
	}
}
