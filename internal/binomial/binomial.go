// Package binomial draws conclusions about a hit rate from independent runs.
package binomial

import "math"

// confidence is the probability that the real hit rate is at least the lower bound.
const confidence = 0.95

// Lower returns the one-sided lower confidence bound of Clopper and Pearson: the hit rate at which this many hits or
// more have a probability of 5%. The bound also holds for a sample that ends at a fixed number of hits.
func Lower(hits, runs int) float64 {
	low, high := 0.0, 1.0
	for range 50 {
		if middle := (low + high) / 2; fewerHits(hits, runs, middle) > confidence {
			low = middle
		} else {
			high = middle
		}
	}
	return low
}

// fewerHits returns the probability of fewer than the given hits, if the hit rate is p.
func fewerHits(hits, runs int, p float64) (sum float64) {
	logTerm := float64(runs) * math.Log1p(-p)
	for k := range hits {
		sum += math.Exp(logTerm)
		logTerm += math.Log(float64(runs-k) / float64(k+1) * p / (1 - p))
	}
	return sum
}

// Halved is Wald's sequential test of the hit rate p against p/2. The caller adds runs until it is decided. If the real
// rate is at least p, halved becomes true with a probability of at most one in a million. The test also accepts p
// after enough runs for expectedHits, which limits false alarms if p is an overestimate.
func Halved(p float64, expectedHits, hits, runs int) (halved, decided bool) {
	const (
		reject = 20 // bits of evidence for p/2
		accept = 3  // bits of evidence for p; each hit gives one
	)
	bits := float64(runs-hits)*math.Log2((1-p/2)/(1-p)) - float64(hits)
	halved = bits >= reject
	return halved, halved || bits <= -accept || float64(runs)*p >= float64(expectedHits)
}

// Runs returns the fewest runs that all miss with a probability of at most miss, if the hit rate is at least p.
func Runs(p, miss float64) int { return max(1, int(math.Ceil(math.Log(miss)/math.Log1p(-p)))) }
