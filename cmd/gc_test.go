package cmd

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"testing"
	"time"
)

func TestHeapGoalRemembersEarlierRunsAndDecays(t *testing.T) {
	var most peak
	goal := func(liveMiB int) int { return liveMiB * (100 + most.percent(uint64(liveMiB)<<20)) / 100 }
	if old, young := goal(100), goal(20); old != 100+headroom || young > old || young < old*9/10 {
		t.Errorf("the heap may have %d MiB with 100 live, and then %d with 20", old, young)
	}
	for range 1000 {
		goal(20)
	}
	if got := goal(20); got != 20*(100+headroom)/100 {
		t.Errorf("long after, it may have %d MiB with 20 live", got)
	}
}

var garbage []byte

func TestGarbageIsCollectedBetweenRunsOnOneCPU(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	defer debug.SetGCPercent(debug.SetGCPercent(123))
	forced := func() uint64 {
		sample := []metrics.Sample{{Name: "/gc/cycles/forced:gc-cycles"}}
		metrics.Read(sample)
		return sample[0].Value.Uint64()
	}
	before := forced()
	ended, stop := paceGC()
	for limit := time.Now().Add(time.Minute); forced() == before && time.Now().Before(limit); time.Sleep(20 * time.Millisecond) {
		for range bytesOf("/gc/heap/goal") >> 20 { // a run that would not fit in what is left
			garbage = make([]byte, 1<<20)
		}
		ended()
	}
	stop()
	if percent := debug.SetGCPercent(123); forced() == before || percent != 123 {
		t.Errorf("%d collections between runs, and the collector is left at %d %%", forced()-before, percent)
	}
}
