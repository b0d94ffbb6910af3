// Package figures helps the tests that measure the figures in a design's README. They run only with the flag -figures.
package figures

import (
	"flag"
	"slices"
	"testing"
	"time"
)

var wanted = flag.Bool("figures", false, "measure the figures in the design's README.md")

// Measure skips the test unless -figures was given.
func Measure(t *testing.T) {
	t.Helper()
	if !*wanted {
		t.Skip("this test only measures; run it with -figures")
	}
}

// Percentile returns the duration that p percent of the samples do not exceed, or 0 if there are none.
func Percentile(samples []time.Duration, p int) time.Duration {
	if len(samples) == 0 {
		return 0
	}
	return slices.Sorted(slices.Values(samples))[min(len(samples)*p/100, len(samples)-1)]
}

// Log prints the median, p99 and maximum of the samples.
func Log(t *testing.T, name string, samples []time.Duration) {
	t.Helper()
	t.Logf("%s: median %s, p99 %s, max %s (%d samples)",
		name, Percentile(samples, 50), Percentile(samples, 99), Percentile(samples, 100), len(samples))
}
