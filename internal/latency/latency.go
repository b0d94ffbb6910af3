// Package latency computes percentiles of latency by kind of request.
package latency

import (
	"maps"
	"slices"
	"time"
)

// Samples holds latencies by kind of request.
type Samples map[string][]time.Duration

// A Summary describes the latencies of one kind of request.
type Summary struct {
	Kind  string        `json:"kind"`
	Count int           `json:"count"`
	P50   time.Duration `json:"p50_ns"`
	P95   time.Duration `json:"p95_ns"`
	P99   time.Duration `json:"p99_ns"`
}

// Summaries sorts the samples, and returns one summary per kind, in alphabetical order.
func (s Samples) Summaries() (all []Summary) {
	for _, kind := range slices.Sorted(maps.Keys(s)) {
		took := s[kind]
		slices.Sort(took)
		all = append(all, Summary{kind, len(took), Quantile(took, 500), Quantile(took, 950), Quantile(took, 990)})
	}
	return all
}

// Quantile returns the mille/1000 quantile of the sorted values, or -1 if there are none.
func Quantile(sorted []time.Duration, mille int) time.Duration {
	if len(sorted) == 0 {
		return -1
	}
	return sorted[(len(sorted)*mille+999)/1000-1]
}
