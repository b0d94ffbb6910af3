// Package hitrate measures how often a fault plan shows a bug, and searches for a plan that shows it more often. Any
// change to a program changes the course of its runs, so a regression relies on this rate and not on one seed.
package hitrate

import "math"

const (
	// Goal is the probability with which a regression should catch its bug.
	Goal = 0.99
	// confidence is the probability that the real hit rate is at least the lower bound.
	confidence = 0.95
)

// A Rate says how many runs of a sample showed the bug.
type Rate struct {
	Hits int `yaml:"hits" json:"hits"`
	Runs int `yaml:"runs" json:"runs"`
}

// Lower returns the one-sided lower confidence bound of Clopper and Pearson: the hit rate at which this many hits or
// more have a probability of 5%. The bound also holds for a sample that ends at a fixed number of hits.
func (r Rate) Lower() float64 {
	low, high := 0.0, 1.0
	for range 50 {
		if middle := (low + high) / 2; r.fewerHits(middle) > confidence {
			low = middle
		} else {
			high = middle
		}
	}
	return low
}

// fewerHits returns the probability of fewer than r.Hits hits in r.Runs runs, if the hit rate is p.
func (r Rate) fewerHits(p float64) (sum float64) {
	logTerm := float64(r.Runs) * math.Log1p(-p)
	for k := range r.Hits {
		sum += math.Exp(logTerm)
		logTerm += math.Log(float64(r.Runs-k) / float64(k+1) * p / (1 - p))
	}
	return sum
}

// Power returns the probability that one of that many runs shows the bug, at the lower bound of the hit rate.
func (r Rate) Power(runs int) float64 { return 1 - math.Pow(1-r.Lower(), float64(runs)) }

// Needed returns the number of runs whose power reaches the [Goal]. The rate must have a hit.
func (r Rate) Needed() int { return int(math.Ceil(math.Log(1-Goal) / math.Log1p(-r.Lower()))) }
