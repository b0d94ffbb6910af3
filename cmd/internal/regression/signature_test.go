package regression

import (
	"testing"

	"faultlab/checker/history"
	"faultlab/labs"
)

func TestAnExpectedFailureOfAnotherGuaranteeIsNamed(t *testing.T) {
	r := &File{Guarantee: "R1 recovers", Open: "not fixed", Signature: Signatures{"R1/*", "W1/lost"}}
	run := &labs.Run{History: &history.History{}, Judged: []labs.Judged{{
		Guarantee: labs.Guarantee{ID: "W1", Name: "no-lost-writes"},
		Result:    history.Result{Verdict: history.Fail, Anomaly: "lost"},
	}}}
	if f := r.Failure(run, labs.Lab{}); f.Kind != Expected || f.Guarantee != "W1 no-lost-writes" {
		t.Errorf("the failure is %+v, want an expected violation of W1", f)
	}
}
