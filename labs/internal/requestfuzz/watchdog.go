package requestfuzz

import (
	"fmt"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"sync/atomic"
	"time"

	"github.com/shirou/gopsutil/v4/process"
)

const (
	spinLimit = 20 * time.Second // of CPU time, so that a busy machine causes no failure
	heapLimit = 4 << 30          // bytes by which one seed may grow the heap
)

// A watchdog detects a node or a checker that spins or allocates without bound. The simulator cannot interrupt either.
type watchdog struct {
	activity atomic.Pointer[string]
	stopped  chan struct{}
}

// watch calls alarm once if an activity uses more CPU time than limit, or if the heap grows by more than heapLimit.
func watch(name string, limit time.Duration, alarm func(error)) *watchdog {
	w := &watchdog{stopped: make(chan struct{})}
	w.progress("the start")
	go func() {
		var activity *string
		var since time.Duration
		for heapMax := heapBytes() + heapLimit; ; {
			select {
			case <-w.stopped:
				return
			case <-time.After(100 * time.Millisecond):
			}
			if current := w.activity.Load(); current != activity {
				activity, since = current, cpuTime()
			}
			if used, heap := cpuTime()-since, heapBytes(); used > limit || heap > heapMax {
				alarm(fmt.Errorf("%s: stuck after %s of CPU time, with a heap of %d MiB, in: %s",
					name, used, heap>>20, *activity))
				return
			}
		}
	}()
	return w
}

// progress starts a new activity.
func (w *watchdog) progress(activity string) { w.activity.Store(&activity) }

func (w *watchdog) stop() { close(w.stopped) }

// abort ends the process with the stacks of all goroutines, because a goroutine that spins cannot be stopped.
func abort(err error) {
	debug.SetTraceback("all")
	panic(err)
}

// cpuTime returns the CPU time that this process has used.
func cpuTime() time.Duration {
	times, err := (&process.Process{Pid: int32(os.Getpid())}).Times()
	if err != nil {
		panic(fmt.Errorf("read the CPU time: %w", err))
	}
	return time.Duration((times.User + times.System) * float64(time.Second))
}

func heapBytes() uint64 {
	sample := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}
