package cmd

import (
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// headroom is how far the heap of a set of runs may grow beyond the most that was live, in percent.
const headroom = 260

// pace has the collector use all the memory that earlier runs have needed before it works again, until stop is called. What is
// live rises from nothing with each run. A collector that goes by what is live now would work often while a run is young, give
// memory back to the system, and ask for it again a moment later.
//
// ended is to be called when a run is over. On one processor next to nothing is live then, and a collection costs as little: so one
// is made if it would come in the next run. On several another run is always under way, and this costs more than it spares.
func pace() (ended, stop func()) {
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
					debug.SetGCPercent(most.percent(0)) // or the next would follow at once, before it is known how little is left
					go runtime.GC()                     // which returns only when all is swept, runs later: the pace is to be set before that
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

// bytesOf reads one of the runtime's metrics.
func bytesOf(metric string) uint64 {
	sample := []metrics.Sample{{Name: metric + ":bytes"}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}

// A peak is the most bytes that were live of late: a run that needed much is forgotten by and by.
type peak uint64

// percent notes what a collection left, and says by how much the heap may grow until the next one.
func (p *peak) percent(live uint64) int {
	live = max(live, 8<<20) // the collector takes a smaller heap for one of some MiB
	*p = max(*p-*p/128, peak(live), 16<<20)
	return int(uint64(*p)*(100+headroom)/live) - 100
}
