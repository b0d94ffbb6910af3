package labs

import (
	"testing"

	"faultlab/checker/history"
)

func TestSignatureWithoutAnomalyCoversOnlyItself(t *testing.T) {
	for signature, want := range map[string]bool{"L3": true, "L3/double-charge": false, "R1/unavailable": false} {
		if known := (Known{{Signature: signatureID(signature)}}); known.Covers([]string{signature}) != want {
			t.Errorf("%v covers %s: %t", known, signature, !want)
		}
	}
	if (Known{{Signature: "L3/forgotten-key"}, {Signature: "L9"}}).Covers([]string{"L3/double-charge"}) {
		t.Error("a double charge is covered by another anomaly or another guarantee")
	}
}

// violating returns a failed run with two operations, whose only guarantee C1 has the result r.
func violating(r history.Result) *Run {
	h := &history.History{End: 9, Ops: []history.Op{{Return: 2}, {Index: 1, Return: 5}}}
	return &Run{Verdict: history.Fail, History: h, Judged: []Judged{{Guarantee{ID: "C1"}, r}}}
}

func TestBackgroundDoesNotDateAViolation(t *testing.T) {
	r := history.Refuted([]int{0, 1}, "planted")
	r.Background = []int{1}
	if violating(r).FailedAt() != 2 {
		t.Error("a later operation of the background dates the violation")
	}
}

func TestShrinkingOnRealTimeAcceptsTheOriginalAnomalyInAnyPlace(t *testing.T) {
	with := func(anomaly string) *Run { return violating(history.Refuted(nil, "planted").As(anomaly)) }
	s := &shrinker{id: "C1", real: true, signature: "C1/grave", least: with("mild,grave"), runs: 2}
	if !s.same(with("other,grave")) || s.same(with("mild")) {
		t.Error("an attempt must count exactly if it has the original anomaly")
	}
}
