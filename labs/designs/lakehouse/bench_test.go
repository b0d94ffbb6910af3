package lakehouse_test

import (
	"testing"
	"time"

	"faultlab/labs"
)

// BenchmarkRun measures the virtual seconds that are simulated and judged per second of real time.
func BenchmarkRun(b *testing.B) {
	seed, virtual := uint64(0), time.Duration(0)
	for b.Loop() {
		seed++
		virtual += trial.Do(b, labs.Options{Seed: seed}).History.End
	}
	b.ReportMetric(virtual.Seconds()/b.Elapsed().Seconds(), "virtual-s/s")
}
