// Package starve measures how much time a process lost because the machine was too busy to run it.
package starve

import (
	"fmt"
	"sync"
	"time"
)

const (
	interval = 500 * time.Millisecond // between the samples of a Meter
	stall    = 200 * time.Millisecond // a sample that is later than this shows that the lab itself did not run
)

// A usage is the time that one thread has spent on a CPU, and waiting for one.
type usage struct {
	ran, waited time.Duration
	waits       int // how often it got a CPU
}

// since returns the total usage of the threads between two samples.
func since(before, after map[int]usage) (total usage) {
	for id, u := range after {
		total.ran += max(0, u.ran-before[id].ran)
		total.waited += max(0, u.waited-before[id].waited)
	}
	return total
}

// lost returns how much of the elapsed time threads with this total usage lost. CPU time is never lost, so a process
// whose own threads compete for the CPUs is not starved.
func (u usage) lost(elapsed time.Duration) time.Duration { return max(0, min(u.waited, elapsed-u.ran)) }

// A Meter measures the time available to a process and its descendants, excluding time lost to a busy machine.
type Meter struct {
	pid  int
	stop chan struct{}
	once sync.Once

	mu      sync.Mutex
	sampled time.Time
	seen    map[int]usage // at the last sample
	had     time.Duration
}

// Watch starts a Meter, which must be stopped. With pid 0, it only measures the time in which the lab itself did not run.
func Watch(pid int) *Meter {
	m := &Meter{pid: pid, stop: make(chan struct{}), sampled: time.Now()}
	go func() {
		tick := time.NewTicker(interval)
		defer tick.Stop()
		for {
			select {
			case <-tick.C:
				m.Had()
			case <-m.stop:
				return
			}
		}
	}()
	return m
}

// Stop ends the sampling. It may be called more than once, and on a nil Meter.
func (m *Meter) Stop() {
	if m != nil {
		m.once.Do(func() { close(m.stop) })
	}
}

// Had returns the time since Watch, less the time that the process lost to a busy machine.
func (m *Meter) Had() time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	now, current := time.Now(), threads(m.pid)
	m.had += usable(now.Sub(m.sampled), m.seen, current)
	m.sampled, m.seen = now, current
	return m.had
}

// Reason returns the error text for a node that did not answer the "init" message within the timeout. The parameter had
// is the part of the timeout in which the node could run.
func Reason(timeout, had time.Duration) string {
	return fmt.Sprintf("did not answer init within %s, but the machine was too busy and left it only %.1f s", timeout, had.Seconds())
}

// usable returns how much of the time between two samples the threads could use.
func usable(elapsed time.Duration, before, after map[int]usage) time.Duration {
	total := since(before, after)
	if late := elapsed - interval; late > stall {
		total.waited = max(total.waited, late)
	}
	return elapsed - total.lost(elapsed)
}
