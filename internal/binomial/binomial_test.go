package binomial

import (
	"math"
	"testing"
)

// alarm returns the exact probability that the test of the rate p reports a fall, if runs hit at the actual rate.
func alarm(p, actual float64) (sum float64) {
	open := []float64{1} // the probability of each number of hits without a decision
	for runs, undecided := 1, true; undecided; runs++ {
		next := make([]float64, runs+1)
		for hits, weight := range open {
			next[hits] += weight * (1 - actual)
			next[hits+1] += weight * actual
		}
		open, undecided = next, false
		for hits, weight := range open {
			halved, decided := Halved(p, 50, hits, runs)
			if halved {
				sum += weight
			}
			if decided {
				open[hits] = 0
			}
			undecided = undecided || !decided
		}
	}
	return sum
}

func TestHalvedRarelyErrs(t *testing.T) {
	for _, p := range []float64{0.05, 0.2, 0.5, 0.74, 0.99} {
		if got := alarm(p, p); got > 1e-6 {
			t.Errorf("the unchanged rate %v is reported with the probability %v", p, got)
		}
		if got := alarm(p, p/4); got < 0.85 {
			t.Errorf("a fall from %v to a quarter is reported with the probability %v", p, got)
		}
	}
	if got := alarm(Lower(20, 20), 0.5); got < 0.7 {
		t.Errorf("a fall from 20 of 20 to a half is reported with the probability %v", got)
	}
}

func TestRunsAreTheFewestThatRarelyAllMiss(t *testing.T) {
	const miss = 0.0005
	for _, p := range []float64{0.01, 0.5, 0.9, 0.9999} {
		runs := float64(Runs(p, miss))
		if math.Pow(1-p, runs) > miss || math.Pow(1-p, runs-1) <= miss {
			t.Errorf("the rate %v gets %v runs", p, runs)
		}
	}
}
