package linear

import (
	"math/rand/v2"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/rotation"
)

func TestAnOpaqueModelGetsTheSameVerdicts(t *testing.T) {
	plain := BoundedCounter(0, 3)
	opaque := plain
	opaque.Binds, opaque.Opaque = nil, true
	verdicts := map[history.Verdict]int{}
	for seed := range uint64(3000) {
		seed += rotation.FirstSeed(3000) - 1
		r := rand.New(rand.NewPCG(seed, 0))
		var ops []Op
		for i := range 4 + r.IntN(9) {
			call := time.Duration(10*i + r.IntN(10))
			op := Op{Index: i, In: Increment{By: int64(r.IntN(4) - 1)}, Call: call, Outcome: history.Unknown}
			if r.IntN(2) == 0 {
				op.Out, op.Outcome, op.Return = int64(r.IntN(4)), history.OK, call+time.Duration(r.IntN(40))
			}
			ops = append(ops, op)
		}
		want, got := Check(plain, ops, Budget{}), Check(opaque, ops, Budget{})
		if got.Verdict != want.Verdict || got.Verdict == history.Fail && len(got.Ops) == 0 {
			t.Fatalf("seed %d: %v with operations %v (%s), want %v", seed, got.Verdict, got.Ops, got.Reason,
				want.Verdict)
		}
		if swept, ok := opaque.sweep(ops, Budget{}.orDefault()); !ok || swept.Verdict != want.Verdict {
			t.Fatalf("seed %d: the sweep gives %v, want %v", seed, swept.Verdict, want.Verdict)
		}
		verdicts[got.Verdict]++
	}
	if rotation.Full() && (verdicts[history.Pass] < 300 || verdicts[history.Fail] < 300) {
		t.Errorf("too few of one verdict: %v", verdicts)
	}
}
