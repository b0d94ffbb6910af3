package analytics

import (
	"fmt"
	"math"

	"faultlab/checker/history"
	"faultlab/internal/plural"
)

// seldom is the significance level of each statistical test of the noise. A run has about a dozen such tests, so
// correct noise fails in fewer than one in a million runs.
const seldom = 5e-8

// A law is the probability distribution of a sum of independent samples of discrete Laplace noise.
type law struct {
	chance []float64 // the probability of each value from -reach to reach
	reach  int
	wide   int // the smallest distance from 0 that the noise reaches with a probability of at most 25%
}

type laws map[string]*law

// of returns the distribution of the total noise in one count, for a query that costs epsilon. The parameter draws is
// the number of noise samples in that total. Each sample uses epsilon - 0.5, because 0.5 is spent on the size of the
// cohort. Results are cached in l.
func (l laws) of(epsilon, draws int) *law {
	name := fmt.Sprint(epsilon, " ", draws)
	if l[name] == nil {
		decay := math.Exp(-(float64(epsilon) - 0.5))
		one := newLaw(int(60/(float64(epsilon)-0.5)) + 1)
		for k := range one.chance {
			one.chance[k] = (1 - decay) / (1 + decay) * math.Pow(decay, math.Abs(float64(k-one.reach)))
		}
		sum := newLaw(0)
		sum.chance[0] = 1
		for range draws {
			next := newLaw(sum.reach + one.reach)
			for i, p := range sum.chance {
				for j, q := range one.chance {
					next.chance[i+j] += p * q
				}
			}
			sum = next
		}
		for sum.wide = 1; sum.beyond(sum.wide) > 0.25; {
			sum.wide++
		}
		l[name] = sum
	}
	return l[name]
}

func newLaw(reach int) *law { return &law{chance: make([]float64, 2*reach+1), reach: reach} }

// beyond returns the probability that the absolute value of the noise is at least n.
func (l *law) beyond(n int) (p float64) {
	for i := max(n, 0); i <= l.reach; i++ {
		p += l.chance[l.reach+i]
		if i > 0 {
			p += l.chance[l.reach-i]
		}
	}
	return p
}

// A sample is the observed noise in one count, with its expected distribution.
type sample struct {
	noise int
	open  int // number of reports that may or may not count; each may shift the observed noise by 1
	op    *history.Op
	law   *law
}

// A count accumulates how often an outcome occurred in independent trials with known probabilities.
type count struct {
	what                 string
	seen, mean, variance float64
}

func (c *count) add(is bool, chance float64) {
	if is {
		c.seen++
	}
	c.mean += chance
	c.variance += chance * (1 - chance)
}

// seldom reports whether the observed count is too far from its mean to be plausible. It uses Bernstein's inequality,
// which holds for any sum of independent trials.
func (c *count) seldom() bool {
	off := math.Abs(c.seen - c.mean)
	return 2*math.Exp(-off*off/2/(c.variance+off/3)) < seldom
}

// fits tests the noise in the samples of a metric. It fails if the noise of any sample is implausibly large. It also
// counts the samples whose noise is 0, is far from 0, or is positive. It fails if any of these three counts is
// implausibly high or low.
func fits(metric string, all []sample) history.Result {
	zero, wide, above := count{what: "0"}, count{what: "far from 0"}, count{what: "above 0"}
	for _, s := range all {
		if s.law.beyond(max(s.noise, -s.noise)-s.open) < seldom/float64(len(all)) {
			return history.Refuted([]int{s.op.Index}, "%s got a count that is off by %d, which the noise cannot explain", describe(s.op), s.noise)
		}
		if s.open > 0 {
			continue
		}
		zero.add(s.noise == 0, s.law.chance[s.law.reach])
		wide.add(max(s.noise, -s.noise) >= s.law.wide, s.law.beyond(s.law.wide))
		above.add(s.noise > 0, s.law.beyond(1)/2)
	}
	for _, c := range []count{zero, wide, above} {
		if c.seldom() {
			return history.Refuted(nil, "the noise in answers about metric %s was %s in %.0f of %d counts; about %.0f were expected",
				metric, c.what, c.seen, len(all), c.mean)
		}
	}
	return history.Passed("the noise in %s fits the stated distribution", plural.Count(len(all), "count"))
}
