// Package runtime has tests of the runtime's diagnostics.
package runtime

import (
	"hash/crc32"
	"runtime"
	"runtime/metrics"
	"runtime/trace"
	"testing"
	"time"
)

func TestTrace(t *testing.T) {
	sum := crc32.NewIEEE()
	if err := trace.Start(sum); err != nil {
		t.Fatal(err)
	}
	time.Sleep(time.Second)
	trace.Stop()
	t.Log("checksum", sum.Sum32())
}

func TestProcs(t *testing.T) {
	samples := []metrics.Sample{{Name: "/sched/gomaxprocs:threads"}}
	metrics.Read(samples)
	if got := int(samples[0].Value.Uint64()); got != runtime.GOMAXPROCS(0) {
		t.Errorf("the metric is %d, but GOMAXPROCS is %d", got, runtime.GOMAXPROCS(0))
	}
}
