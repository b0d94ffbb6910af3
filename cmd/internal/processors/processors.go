// Package processors keeps a process that mostly waits on one of Go's processors. With several, each handoff between
// goroutines wakes another thread, which costs more than the handling of a message.
package processors

import (
	"os"
	"runtime"
	"time"
)

const (
	interval = 250 * time.Millisecond
	busy     = interval * 6 / 10 // CPU time in one interval from which the process gets all processors
	linger   = 8                 // intervals below that before it returns to one
)

// Conserve sets GOMAXPROCS to 1 while the process needs less than one CPU, until stop is called. It does nothing if the
// environment sets GOMAXPROCS.
func Conserve() (stop func()) {
	last, measured := cpuTime()
	if !measured || os.Getenv("GOMAXPROCS") != "" {
		return func() {}
	}
	usual := runtime.GOMAXPROCS(1)
	done, over := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(over)
		defer runtime.GOMAXPROCS(usual)
		var g governor
		for tick := time.Tick(interval); ; {
			select {
			case <-done:
				return
			case <-tick:
			}
			now, _ := cpuTime()
			switch all, changed := g.observe(now - last); {
			case changed && all:
				runtime.GOMAXPROCS(usual)
			case changed:
				runtime.GOMAXPROCS(1)
			}
			last = now
		}
	}()
	return func() {
		close(done)
		<-over
	}
}

// A governor decides between one processor and all.
type governor struct{ left int } // intervals until the return to one processor

// observe takes the CPU time of one interval.
func (g *governor) observe(used time.Duration) (all, changed bool) {
	before := g.left > 0
	g.left = max(g.left-1, 0)
	if used >= busy {
		g.left = linger
	}
	return g.left > 0, g.left > 0 != before
}
