package main

import (
	"fmt"
	"math"
)

// All intervals have a confidence of 95%, and treat the hits of a bug as a Poisson process in CPU time.
const (
	tail           = 0.025
	normalQuantile = 1.96
)

// poissonMean returns the mean at which a Poisson count is at most n with probability p.
func poissonMean(n int, p float64) float64 {
	low, high := 0.0, float64(2*n+10)
	for range 50 {
		mean := (low + high) / 2
		sum := 0.0
		for k := range n + 1 {
			logFactorial, _ := math.Lgamma(float64(k + 1))
			sum += math.Exp(float64(k)*math.Log(mean) - mean - logFactorial)
		}
		if sum > p {
			low = mean
		} else {
			high = mean
		}
	}
	return low
}

// perHit returns the CPU-seconds per hit with their interval, or the interval's lower end if there is no hit.
func (r result) perHit() string {
	least := seconds(r.CPU / poissonMean(r.Hits, tail))
	if r.Hits == 0 {
		return "over " + least
	}
	return fmt.Sprintf("%s (%s–%s)", seconds(r.CPU/float64(r.Hits)), least, seconds(r.CPU/poissonMean(r.Hits-1, 1-tail)))
}

func seconds(s float64) string {
	if s < 10 {
		return fmt.Sprintf("%.1f", s)
	}
	return fmt.Sprintf("%.0f", s)
}

// A comparison has the ratio of the new CPU time per hit to the old one, with its interval.
type comparison struct {
	bugs                    int // that both reports have
	foundBefore, foundAfter int
	ratio, low, high        float64 // 0 if a report has no hit
}

// compare returns the Mantel-Haenszel rate ratio, with the variance of Greenland and Robins. Each bug is weighted by the
// inverse of its hits in both reports, so an easy bug counts no more than a rare one. With equal budgets, the ratio is
// the old report's mean share of a bug's hits, divided by the new report's. Unlike a geometric mean, it needs no
// substitute for a count of zero.
//
// --hits 1 biases the ratio towards 1. False hits count as hits here, because a new measurement has not been analyzed.
func compare(before, after *report) (c comparison) {
	var oldShares, newShares, variance float64
	for _, now := range after.Results {
		old := before.find(now.Name)
		if old == nil || old.Error != "" || now.Error != "" {
			continue
		}
		c.bugs++
		c.foundBefore += min(old.Hits, 1)
		c.foundAfter += min(now.Hits, 1)
		if hits := float64(old.Hits + now.Hits); hits > 0 {
			newTime := now.CPU / (old.CPU + now.CPU)
			oldShares += float64(old.Hits) / hits * newTime
			newShares += float64(now.Hits) / hits * (1 - newTime)
			variance += newTime * (1 - newTime) / hits
		}
	}
	if oldShares > 0 && newShares > 0 {
		factor := math.Exp(normalQuantile * math.Sqrt(variance/(oldShares*newShares)))
		c.ratio = oldShares / newShares
		c.low, c.high = c.ratio/factor, c.ratio*factor
	}
	return c
}

// describe returns the bugs found and the ratio, as two sentences.
func (c comparison) describe() string {
	text := fmt.Sprintf("The baseline found %d of the same %d bugs, against %d now.", c.foundBefore, c.bugs, c.foundAfter)
	if c.ratio == 0 {
		return text + " A ratio needs hits in both.\n"
	}
	return text + fmt.Sprintf(" A hit now takes %.2f (%.2f–%.2f) times the CPU time.\n", c.ratio, c.low, c.high)
}
