// Package hitrate measures how often a fault plan shows a bug, and searches for a plan that shows it more often. Any
// change to a program changes the course of its runs, so a regression relies on this rate and not on one seed.
package hitrate

import (
	"math"

	"faultlab/internal/binomial"
)

// Goal is the probability with which a regression should catch its bug.
const Goal = 0.99

// A Rate says how many runs of a sample showed the bug.
type Rate struct {
	Hits int `yaml:"hits" json:"hits"`
	Runs int `yaml:"runs" json:"runs"`
}

// Lower returns the one-sided 95% lower confidence bound of the hit rate.
func (r Rate) Lower() float64 { return binomial.Lower(r.Hits, r.Runs) }

// Power returns the probability that one of that many runs shows the bug, at the lower bound of the hit rate.
func (r Rate) Power(runs int) float64 { return 1 - math.Pow(1-r.Lower(), float64(runs)) }

// Needed returns the number of runs whose power reaches the [Goal]. The rate must have a hit.
func (r Rate) Needed() int { return int(math.Ceil(math.Log(1-Goal) / math.Log1p(-r.Lower()))) }
