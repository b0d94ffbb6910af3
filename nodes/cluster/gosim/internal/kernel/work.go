package kernel

import (
	"cmp"
	"errors"
	"time"

	"faultlab/nodes/cluster/gosim/internal/host"
)

// This file stops a program from lab build that computes without end, but has scheduling points or system calls. Virtual
// time then passes, but at a high cost in real time.
//
// Work is the virtual time in which a program is not idle, plus a charge for the bytes that lab transfers for it. Work
// depends only on the seed. It omits computation between scheduling points, so real CPU time has a limit too. That
// limit depends on the real machine, so it ends the run with an error, and gives no verdict.

const (
	workShare    = 10                     // a program may work for one in so many virtual seconds
	workPerInput = 100 * time.Microsecond // and for this long after each message
	workReserve  = 2 * time.Second        // how far it may exceed that allowance
	workPerByte  = time.Nanosecond

	cpuPerWork     = 4 // the allowance of real CPU time is so many times that of work
	spinsInReserve = 2 // its reserve is so many times the limit of a single turn
)

// A workBudget has two leaky buckets. They belong to the machine, so a restart does not empty them.
type workBudget struct {
	granted   time.Duration // by all input so far
	allowance time.Duration // in total, at the last count
	work, cpu time.Duration // beyond the allowance
}

// Charge adds the cost of something that lab does for a program to the work of the machine.
func (m *Machine) Charge(cost time.Duration) { m.work.work += cost }

// countWork records that the process has been busy for some virtual time. It ends the process if the machine has
// exceeded its budget. It must not be called from a handler.
func (p *Process) countWork(busy time.Duration) {
	b, t := &p.Machine.work, &p.turn
	if p.Program.Preemption.Starved { // the runtime spends short delays within its turn, where they look like work
		busy = callCost
	}
	allowance := p.Machine.Loop.Now()/workShare + b.granted
	added, cpu := allowance-b.allowance, p.Real.RecentCPUTime()
	b.work = max(b.work-added, 0) + busy
	b.cpu = max(b.cpu-cpuPerWork*added, 0) + cpu - t.cpu
	b.allowance, t.cpu = allowance, cpu

	switch {
	case b.work > workReserve:
		const reached = Limit("it reached the limit of simulated work, as in a loop that never blocks")
		stacks, _ := p.Real.Goroutines() // they only add the location
		p.end(Exit{Cause: Exhausted, Status: 128 + sigKill, Err: reached, Output: stacks})
	case b.cpu > spinsInReserve*cmp.Or(p.Machine.Core.SpinLimit, host.DefaultSpinLimit):
		p.Fail(errors.New("it reached the limit of CPU time, as in a long computation that repeats"))
	}
}
