package cmd

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// headroom is how far the heap may grow beyond the peak live heap during a multi-seed run, in percent.
const headroom = 260

// paceGC tunes the garbage collector for a set of runs, until stop is called. It bases the heap goal on the peak live
// heap of earlier runs. The live heap grows from nearly zero in each run, so the default pacing would collect often
// early in a run, return memory to the OS, and request it again a moment later.
//
// The caller calls ended after each run. On one processor almost nothing is live at that point and a collection is
// cheap, so pace starts one if it would be due during the next run. On several processors another run is always in
// progress, and this would cost more than it saves.
func paceGC() (ended, stop func()) {
	ends, done, over := make(chan struct{}, 1), make(chan struct{}), make(chan struct{})
	before := debug.SetGCPercent(headroom)
	go func() {
		defer close(over)
		tick := time.NewTicker(10 * time.Millisecond)
		defer tick.Stop()
		var most peak
		var last, allocated uint64
		for {
			if live := bytesOf("/gc/heap/live"); live != last { // there was a collection
				last = live
				debug.SetGCPercent(most.percent(live))
			}
			select {
			case <-tick.C:
			case <-ends:
				run := bytesOf("/gc/heap/allocs") - allocated
				allocated += run
				if runtime.GOMAXPROCS(0) == 1 && bytesOf("/memory/classes/heap/objects")+run > bytesOf("/gc/heap/goal") {
					debug.SetGCPercent(most.percent(0)) // or another collection would start before the small live heap is noticed
					go runtime.GC()                     // GC returns only after sweeping, runs later; set the pace before then
				}
			case <-done:
				return
			}
		}
	}()
	ended = func() {
		select {
		case ends <- struct{}{}:
		default:
		}
	}
	return ended, func() {
		close(done)
		<-over
		debug.SetGCPercent(before)
	}
}

// bytesOf returns the value of a runtime metric whose unit is bytes.
func bytesOf(metric string) uint64 {
	sample := []metrics.Sample{{Name: metric + ":bytes"}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}

// A peak is the largest recent live heap, in bytes. It decays, so one large run is gradually forgotten.
type peak uint64

// percent records the live heap after a collection, and returns the GC percentage until the next one.
func (p *peak) percent(live uint64) int {
	live = max(live, 8<<20) // the collector treats a smaller heap as one of a few MiB
	*p = max(*p-*p/128, peak(live), 16<<20)
	return int(uint64(*p)*(100+headroom)/live) - 100
}
