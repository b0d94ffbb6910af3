package checker

import "math/big"

// significance is the reciprocal of the significance level (0.1%) of the binomial test in [BelowShare].
const significance = 1000

// BelowShare reports whether an observed success ratio of good/total is evidence that the true success rate is below
// perMille/1000. It is the exact one-sided binomial test at the 0.1% level: it returns true if a system with exactly
// that rate would fail at least as often with a probability below 0.001. If perMille is 1000, one failure is enough.
// A share of 99% is rejected from 5 misses in 56, 9 in 216, or 22 in 1,000.
func BelowShare(good, total, perMille int) bool {
	n, misses := int64(total), int64(total-good)
	hit, miss := int64(perMille), int64(1000-perMille)
	switch {
	case misses <= 0 || misses*1000 <= miss*n: // no more misses than expected
		return false
	case miss <= 0:
		return true
	}
	// Each term is the probability of k misses relative to that of the observed number. Terms are fixed-point integers with
	// 128 fractional bits, so that every CPU reaches the same decision.
	one := new(big.Int).Lsh(big.NewInt(1), 128)
	term := new(big.Int)
	scale := func(by, over int64) { term.Quo(term.Mul(term, big.NewInt(by)), big.NewInt(over)) }

	tail := new(big.Int) // the observed number of misses, or more
	term.Set(one)
	for k := misses; term.Sign() > 0; k++ {
		tail.Add(tail, term)
		scale((n-k)*miss, (k+1)*hit)
	}
	limit := tail.Mul(tail, big.NewInt(significance-1))

	fewer := new(big.Int)
	term.Set(one)
	for k := misses; term.Sign() > 0; k-- {
		scale(k*hit, (n-k+1)*miss)
		if fewer.Add(fewer, term).Cmp(limit) > 0 {
			return true
		}
	}
	return false
}
