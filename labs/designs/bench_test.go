package designs_test

import (
	"runtime"
	"runtime/debug"
	"testing"

	"faultlab/labs"
	"faultlab/labs/designs/multimaster"
	"faultlab/labs/designs/queue"
	"faultlab/labs/designs/settlement"
)

// BenchmarkSet measures lab run DESIGN --nemesis partition --seeds 6. The allocations per request hardly vary between
// machines, so they show a change of a few percent that the noise in the time would hide.
func BenchmarkSet(b *testing.B) {
	defer debug.SetGCPercent(debug.SetGCPercent(400)) // collect less often, as cmd does
	for _, lab := range []labs.Lab{multimaster.Lab(), queue.Lab(), settlement.Lab()} {
		b.Run(lab.Name, func(b *testing.B) {
			o := labs.Options{Seed: 1, Nemesis: []string{"partition"}, Start: startSimulator, Record: labs.RecordOptions{Brief: true}}
			o.Set.Jobs = 1
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			requests := 0.0
			for b.Loop() {
				set, err := labs.DoSet(b.Context(), lab, o, 6, nil, nil)
				if err != nil {
					b.Fatal(err)
				}
				for _, line := range set.Runs {
					requests += float64(line.Operations.Asked)
				}
			}
			runtime.ReadMemStats(&after)
			b.ReportMetric(float64(after.Mallocs-before.Mallocs)/requests, "allocs/request")
			b.ReportMetric(float64(after.TotalAlloc-before.TotalAlloc)/requests, "B/request")
			b.ReportMetric(b.Elapsed().Seconds()*1e6/requests, "µs/request")
		})
	}
}
