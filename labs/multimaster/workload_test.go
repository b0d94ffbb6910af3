package multimaster

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
	mm "faultlab/nodes/multimaster"
)

func TestWarmUpStartsTwoPhaseCommitOnceEveryRangeHasCommitted(t *testing.T) {
	top, err := topology(0)
	if err != nil {
		t.Fatal(err)
	}
	w := newWorkload(top, nil).(*workload)
	c := &labs.Client{Member: nodes.Member{ID: "c1", Region: "A"}, Rand: rand.New(rand.NewPCG(1, 1))}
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

func TestSearchesAreMoreFrequentAfterRecoveryUntilEnoughReturnRows(t *testing.T) {
	top, err := topology(0)
	if err != nil {
		t.Fatal(err)
	}
	w := newWorkload(top, nil).(*workload)
	c := &labs.Client{Member: nodes.Member{ID: "c2", Region: "A"}, Rand: rand.New(rand.NewPCG(1, 1))}
	// searches answers 2,000 requests with the given rows, and counts those with a paged search.
	searches := func(now time.Duration, rows []mm.Row) (n int) {
		for range 2000 {
			r, _ := w.Next(c, history.Safety) // this phase has no operator
			op := &history.Op{In: r.Body, Outcome: history.OK, Return: now}
			op.Out = mm.TxnOK{Results: slices.Repeat([]mm.Result{{Rows: rows}}, len(steps(op)))}
			if slices.ContainsFunc(steps(op), func(step mm.Op) bool { return step.Limit > 0 }) {
				n++
			}
			w.Done(c, op)
		}
		return n
	}
	usual := map[string]int{"during faults": searches(2*judging.Recovery, nil)}
	w.healed = 2 * judging.Recovery
	usual["during recovery"] = searches(3*judging.Recovery, nil)
	lacking := searches(4*judging.Recovery, nil)
	w.foreign = true
	usual["on third-party nodes"] = searches(4*judging.Recovery, nil)
	w.foreign = false
	usual["with enough samples"] = searches(4*judging.Recovery, make([]mm.Row, 1))
	for when, n := range usual {
		if lacking <= 2*n {
			t.Errorf("%d searches while samples are lacking, want more than twice the %d %s", lacking, n, when)
		}
	}
}
