package nemesis

import (
	"runtime"
	"slices"
	"testing"
	"time"

	"faultlab/nodes"
)

func liveHeap() int64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

// A heapMeter is a writer that samples the live heap after every 100 kB.
type heapMeter struct {
	unsampled int // bytes
	peak      int64
}

func (m *heapMeter) Write(p []byte) (int, error) {
	m.unsampled += len(p)
	if m.unsampled >= 100_000 {
		m.unsampled = 0
		m.peak = max(m.peak, liveHeap())
	}
	return len(p), nil
}

func TestWritingAPlanDoesNotRetainItsFaults(t *testing.T) {
	s := slices.Repeat(Schedule{{Kind: "pause", For: time.Second, Nodes: []nodes.ID{"a1"}}}, 5000)
	before := liveHeap()
	var meter heapMeter
	if err := WriteYAML(&meter, s); err != nil {
		t.Fatal(err)
	}
	if meter.peak == 0 || meter.peak > before+2<<20 {
		t.Errorf("the live heap grew from %d to %d bytes", before, meter.peak)
	}
}
