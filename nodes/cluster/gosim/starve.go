package gosim

import (
	"math/rand/v2"
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/gosim/internal/abi"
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

// setPolicy stores the settings for a TestRun.Schedule.
func setPolicy(settings *abi.Test, schedule string, seed uint64) {
	random := rand.New(nodes.Generator(seed, "scheduling policy"))
	if chosen := []string{"rare", "frequent", "frequent", "priority"}[random.IntN(4)]; schedule == "mixed" {
		schedule = chosen
	}
	switch schedule {
	case "frequent":
		settings.SwitchPercent = []uint8{50, 75, 90}[random.IntN(3)]
	case "priority":
		settings.ByPriority = true
		settings.SwitchPercent = []uint8{3, 10, 30}[random.IntN(3)]
	}
}

// runtimeSettings returns the settings of a test binary, or else the scheduling policy for programs with -race. It returns
// nil for a server whose rate of preemption is fixed.
func (c *Cluster) runtimeSettings() *abi.Test {
	if c.options.test != nil || c.options.Preemption != 0 {
		return c.options.test
	}
	settings := &abi.Test{}
	setPolicy(settings, "mixed", c.spec.Seed)
	return settings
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
