package txn

import (
	"math/rand/v2"
	"testing"

	"faultlab/checker/history"
	"faultlab/internal/rotation"
)

// What a brief report leaves out is what else is known, and never the verdict.
func TestBriefAndFullReportsHaveSameVerdict(t *testing.T) {
	shortened := map[history.Verdict]int{}
	for seed := range uint64(300) {
		seed += rotation.FirstSeed(300) - 1
		txns := dice(rand.New(rand.NewPCG(seed, 41)), Append)
		for _, model := range []string{"serializable", "snapshot-isolation", "causal"} {
			whole := Check(txns, Options{Models: []string{model}})
			brief := Check(txns, Options{Models: []string{model}, Brief: true})
			if whole.Verdict != brief.Verdict || whole.Reason != brief.Reason {
				t.Fatalf("seed %d, %s: %v, %q; in brief %v, %q\n%s", seed, model, whole.Verdict, whole.Reason, brief.Verdict, brief.Reason, show(txns))
			}
			if brief.Brief {
				shortened[brief.Verdict]++
			}
		}
	}
	if rotation.Full() && shortened[history.Pass] < 50 || shortened[history.Fail] > 0 {
		t.Errorf("shortened, by verdict: %v", shortened)
	}
}
