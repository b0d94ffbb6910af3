package gosim

import (
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// This file decides how often the goroutines of a process are preempted, on a healthy machine and on a starved one.

// NoPreemption, as Options.Preemption, lets each goroutine run until it blocks or has run for 0.5 ms.
const NoPreemption = -1

// A scheduler holds a machine's settings for goroutine preemption.
type scheduler struct {
	usual       kernel.Preemption   // of the process that started last
	starvations []*nodes.Starvation // the last one applies
}

// preemption returns the preemption settings for a new process. Unless the options fix the rate, each process gets a
// random rate: some races need frequent switches, and others need a goroutine that runs far ahead.
func (m *machine) preemption() kernel.Preemption {
	// Even on a healthy machine, a goroutine is delayed about once per delayEvery allocations, locks and channel
	// operations, as when Linux runs another thread.
	const delayEvery, delay = 2000, 200 * time.Microsecond
	every := []int{30, 200, 1000, 5000}[m.Rand.IntN(4)]
	if fixed := m.cluster.options.Preemption; fixed != 0 {
		every = min(fixed, 1<<24)
	}
	m.scheduler.usual = kernel.Preemption{}
	if every > 0 {
		m.scheduler.usual = kernel.Preemption{Every: every, DelayOneIn: max(2, delayEvery/every), Delay: delay}
	}
	return m.scheduler.current()
}

func (s *scheduler) current() kernel.Preemption {
	const preemptionsPerDelay = 8
	if len(s.starvations) == 0 {
		return s.usual
	}
	last := s.starvations[len(s.starvations)-1]
	every := max(1, last.Steps/preemptionsPerDelay)
	return kernel.Preemption{Every: every, DelayOneIn: max(1, last.Steps/every), Delay: last.Delay, Starved: true}
}

// Starve holds back goroutines on the machines of these services until relieve is called, also in programs that start
// meanwhile. It ignores s.Kill. If starvations of a machine overlap, the latest one applies.
func (c *Cluster) Starve(ids []nodes.ID, s nodes.Starvation) (relieve func(), err error) {
	for _, id := range ids {
		if _, err := c.service("starve", id); err != nil {
			return nil, err
		}
	}
	change := func(f func([]*nodes.Starvation) []*nodes.Starvation) {
		for _, id := range ids {
			m := c.services[id]
			if m.scheduler.starvations = f(m.scheduler.starvations); m.process != nil {
				m.process.Program.Preemption = m.scheduler.current()
			}
		}
	}
	change(func(all []*nodes.Starvation) []*nodes.Starvation { return append(all, &s) })
	return func() {
		change(func(all []*nodes.Starvation) []*nodes.Starvation {
			return slices.DeleteFunc(all, func(other *nodes.Starvation) bool { return other == &s })
		})
	}, nil
}
