package cmd

import (
	"runtime/debug"
	"runtime/metrics"
	"time"
)

// headroom is how far the heap of a set of runs may grow beyond the most that was live, in percent.
const headroom = 200

// pace has the collector use all the memory that earlier runs have needed before it works again, until stop is called. What is
// live rises from nothing with each run. A collector that goes by what is live now would work often while a run is young, give
// memory back to the system, and ask for it again a moment later.
func pace() (stop func()) {
	done, ended := make(chan struct{}), make(chan struct{})
	before := debug.SetGCPercent(headroom)
	go func() {
		defer close(ended)
		tick := time.NewTicker(10 * time.Millisecond)
		defer tick.Stop()
		var most peak
		var last uint64
		sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
		for {
			metrics.Read(sample)
			if live := sample[0].Value.Uint64(); live != last { // there was a collection
				last = live
				debug.SetGCPercent(most.percent(live))
			}
			select {
			case <-tick.C:
			case <-done:
				return
			}
		}
	}()
	return func() {
		close(done)
		<-ended
		debug.SetGCPercent(before)
	}
}

// A peak is the most bytes that were live of late: a run that needed much is forgotten by and by.
type peak uint64

// percent notes what a collection left, and says by how much the heap may grow until the next one.
func (p *peak) percent(live uint64) int {
	live = max(live, 8<<20) // the collector takes a smaller heap for one of some MiB
	*p = max(*p-*p/128, peak(live), 16<<20)
	return int(uint64(*p)*(100+headroom)/live) - 100
}
