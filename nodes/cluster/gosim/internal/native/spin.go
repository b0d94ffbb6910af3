//go:build linux && (amd64 || arm64)

package native

import (
	"cmp"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/host"
)

// This file handles a thread that has reached the watchdog's limit without a system call.

const (
	longestLoop  = 2000                  // instructions
	maxBusyWaits = 5                     // of a container; each costs the watchdog's limit in real time
	busyWaitRest = 10 * time.Millisecond // in which the other threads can end a busy wait
)

func (t *tracee) spinLimit() time.Duration {
	return cmp.Or(t.box.tracer.core.SpinLimit, host.DefaultSpinLimit)
}

// stopSpinning returns if the thread is in a busy wait that another thread may end. Otherwise it ends the container.
func (t *thread) stopSpinning() {
	trace, complete := t.singleStep(2 * longestLoop)
	t.busyWaits++
	if complete && len(t.runnable)+t.delayed > 0 && t.busyWaits <= maxBusyWaits && t.parkInLoop(trace) {
		return
	}
	// With the lowest address, the report of a short loop does not depend on where the watchdog has interrupted it.
	t.regs = slices.MinFunc(append(trace, t.regs), byAddress)
	panic(failure{&host.Spinning{Limit: t.spinLimit()}})
}

func byAddress(a, b registers) int { return cmp.Compare(*a.pc(), *b.pc()) }

// singleStep executes count instructions, and returns the registers after each. It stops at a system call or a fault,
// after which the thread must not continue.
func (t *tracee) singleStep(count int) (trace []registers, complete bool) {
	for len(trace) < count {
		switch signal := t.proceed(unix.PTRACE_SYSEMU_SINGLESTEP); {
		case signal == unix.SIGTRAP:
			var now registers
			t.getRegisters(&now)
			trace = append(trace, now)
		case signal == callStop, isFault(signal):
			return trace, false
		}
	}
	return trace, true
}
