package multimaster

import (
	"math/rand/v2"
	"testing"

	"faultlab/checker/history"
	"faultlab/labs"
	mm "faultlab/nodes/designs/multimaster"
)

func TestWarmUpStartsTwoPhaseCommitOnceEveryRangeHasCommitted(t *testing.T) {
	top, err := topology(0)
	if err != nil {
		t.Fatal(err)
	}
	w := newWorkload(top, nil).(*workload)
	c := &labs.Client{ID: "c1", Region: "A", Rand: rand.New(rand.NewPCG(1, 1))}
	// multiRange answers 200 requests, except those for the given range, and counts the multi-range transactions.
	multiRange := func(leaderless string) (n int) {
		for range 200 {
			r, _ := w.Next(c, history.WarmUp)
			op := &history.Op{In: r.Body, Out: mm.TxnOK{}, Outcome: history.OK, Phase: history.WarmUp}
			ranges := w.layout.Participants(steps(op))
			if len(ranges) > 1 {
				n++
			}
			if len(ranges) > 0 && ranges[0].Name == leaderless {
				op.Out, op.Outcome = nil, history.Unknown
			}
			w.Done(c, op)
		}
		return n
	}
	if n := multiRange("C2"); n > 0 {
		t.Errorf("%d multi-range transactions started while range C2 had no leader", n)
	}
	if multiRange("") == 0 {
		t.Error("no multi-range transaction started after every range had committed")
	}
}
