package memory

import (
	"os"
	"runtime"
	"runtime/debug"
	"time"
)

// How far the heap may grow between two collections. A short run allocates a lot and retains little, so rare
// collections are worth some memory. A long run retains its history, so its heap stays closer to the live data. The
// collector's share of the CPU is inversely proportional to the percentage, which falls further only if memory is short.
const (
	Generous = 260 // percent of the peak live heap; beyond it, getting memory from the OS costs as much as it saves
	Frugal   = 100 // in place of Generous if the output of third-party nodes may be large

	ampleGrowth = 160 << 20 // bytes for each run in progress; it limits Generous and Frugal
	longGrowth  = 150       // percent of a large live heap, if that is at most 1/spareShare of the budget
	leastGrowth = 50        // percent of the live heap, whatever its size
	spareShare  = 8
)

// Pace tunes the garbage collector for the given number of simultaneous runs, until stop is called. The parameter growth
// is [Generous] or [Frugal]. The environment variables GOGC and GOMEMLIMIT each turn off the part that they control.
//
// The heap goal is based on the peak live heap of earlier runs. The live heap grows from nearly zero in each run, so the
// default pacing would collect often early in a run, return memory to the OS, and request it again a moment later.
//
// The caller calls ended after each run of a set. On one processor almost nothing is live at that point and a collection
// is cheap, so Pace starts one if it would be due during the next run. On several processors another run is always in
// progress, and this would cost more than it saves.
func Pace(runs, growth int) (ended, stop func()) {
	setPercent, setLimit := debug.SetGCPercent, debug.SetMemoryLimit
	paces := os.Getenv("GOGC") == ""
	if !paces {
		setPercent = func(int) int { return 0 }
	}
	if os.Getenv("GOMEMLIMIT") != "" {
		setLimit = func(int64) int64 { return 0 }
	} else {
		preferHugePages(2 * uint64(runs) * ampleGrowth) // the growth, and as much live data
	}
	p := pacer{growth: uint64(growth), ample: uint64(runs) * ampleGrowth}
	percent, limit := setPercent(p.percent(bytesOf("/gc/heap/live"))), setLimit(-1)
	ends, done, over := make(chan struct{}, 1), make(chan struct{}), make(chan struct{})
	go func() {
		defer close(over)
		tick := time.NewTicker(20 * time.Millisecond)
		defer tick.Stop()
		var m Meter
		var last, allocated uint64
		for {
			select {
			case <-tick.C:
			case <-ends:
				run := bytesOf("/gc/heap/allocs") - allocated
				allocated += run
				if paces && runtime.GOMAXPROCS(0) == 1 && bytesOf("/memory/classes/heap/objects")+run > bytesOf("/gc/heap/goal") {
					setPercent(p.percent(0)) // or another collection would start before the small live heap is noticed
					go runtime.GC()          // GC returns only after sweeping, runs later; set the pace before then
					continue
				}
			case <-done:
				return
			}
			live := bytesOf("/gc/heap/live")
			if live == last { // there was no collection
				continue
			}
			p.budget = m.budget().bytes
			setPercent(p.percent(live))
			if p.budget > 0 { // garbage must not exhaust the memory
				setLimit(int64(p.budget / 100 * 85))
			}
			last = live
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
		setPercent(percent)
		setLimit(limit)
	}
}

// A pacer computes the heap goals of [Pace].
type pacer struct {
	growth uint64 // in percent
	ample  uint64 // in bytes
	budget uint64 // in bytes; 0 if it is unknown
	peak   uint64 // the largest recent live heap, in bytes; it decays, so one large run is gradually forgotten
}

// percent records the live heap after a collection, and returns the GC percentage until the next one.
func (p *pacer) percent(live uint64) int {
	live = max(live, 8<<20) // the collector treats a smaller heap as one of a few MiB
	p.peak = max(p.peak-p.peak/128, live, 16<<20)
	room := max(p.ample, min(live*longGrowth/100, p.budget/spareShare))
	goal := min(p.peak*(100+p.growth)/100, live+room)
	return max(int((goal*100+live/2)/live)-100, leastGrowth)
}
