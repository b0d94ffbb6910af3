package checker_test

import (
	"math/big"
	"testing"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
)

func TestAShareIsRejectedFromTheCriticalNumberOfMisses(t *testing.T) {
	for _, c := range []struct{ total, perMille, critical int }{
		{56, 990, 5}, {216, 990, 9}, {1000, 990, 22}, // the examples in the comment of BelowShare
		{1, 1000, 1}, {1_000_000, 1000, 1}, {10, 500, 10}, {1_000_000, 500, 501_546},
	} {
		good := c.total - c.critical
		if !checker.BelowShare(good, c.total, c.perMille) || checker.BelowShare(good+1, c.total, c.perMille) {
			t.Errorf("%+v: the test does not start to reject at this number of misses", c)
		}
	}
	if checker.BelowShare(0, 0, 1000) || checker.BelowShare(0, 100, 0) || !checker.BelowShare(0, 1_000_000, 990) {
		t.Error("an extreme case is decided wrongly")
	}
}

func TestTheShareTestAgreesWithTheBinomialDistribution(t *testing.T) {
	power := func(x, n int) *big.Int { return new(big.Int).Exp(big.NewInt(int64(x)), big.NewInt(int64(n)), nil) }
	for _, perMille := range []int{1, 500, 800, 900, 950, 990, 999} {
		for total := 1; total <= 60; total++ {
			tail := new(big.Int) // the probability of at most good successes, times 1000^total
			for good := 0; good <= total; good++ {
				term := new(big.Int).Binomial(int64(total), int64(good))
				tail.Add(tail, term.Mul(term, power(perMille, good)).Mul(term, power(1000-perMille, total-good)))
				if want := tail.Cmp(power(1000, total-1)) < 0; checker.BelowShare(good, total, perMille) != want {
					t.Errorf("%d of %d at %d per mille: want %v", good, total, perMille, want)
				}
			}
		}
	}
}

func TestRecoveryAndLatencySharesNeedEvidence(t *testing.T) {
	// 100 operations, of which the last n take a second and have the given outcome.
	h := func(n int, outcome history.Outcome) *history.History {
		ops := steady(time.Second, fine)
		for i := range ops {
			ops[i].Phase = history.Recovery
			if i >= len(ops)-n {
				ops[i].Outcome, ops[i].Return = outcome, ops[i].Call+time.Second
			}
		}
		return &history.History{Ops: ops, End: 10 * time.Second}
	}
	for _, c := range []struct {
		checker.Checker
		miss history.Outcome
	}{
		{checker.Recovery{}, history.Unknown},
		{checker.Calm{After: 1, Within: func(*history.Op) time.Duration { return 6 * ms }}, history.OK},
		{checker.Latency{When: checker.Faults.None, Of: func(*history.Op, checker.Faults) bool { return true }, Bound: 6 * ms}, history.OK},
	} {
		expect(t, c.Check(h(5, c.miss)), history.Pass, "")
		expect(t, c.Check(h(6, c.miss)), history.Fail, "")
	}
}
