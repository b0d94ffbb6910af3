// Package kernel is the core of the simulated Linux: machines, processes, descriptors and blocking calls. Other packages
// add system calls with [Machine.Handle].
//
// The kernel may only do what Linux could do. It reads no real clock and never iterates over a map, so that the same
// seed gives the same run. Everything runs on the simulator's event loop.
package kernel

import (
	"math/rand/v2"
	"net/netip"
	"slices"
	"time"

	"faultlab/nodes/cluster/gosim/internal/host"
	"faultlab/nodes/cluster/gosim/internal/tracing"
)

// A Loop is the simulator's event loop. Its time is not affected by clock skew.
type Loop interface {
	Now() time.Duration
	After(d time.Duration, f func())
}

// A Clock is the clock of one machine, which a fault may skew.
type Clock interface {
	Wall() time.Time
	Elapsed() time.Duration             // drifts, but never jumps
	Wait(d time.Duration) time.Duration // returns the true time in which Elapsed advances by d
}

// A Config describes a machine.
type Config struct {
	Profile  Profile
	Hostname string
	Address  netip.Addr
	Loop     Loop
	Clock    Clock
	Rand     *rand.Rand
	Core     *host.Core
	Traced   *tracing.Machine // nil unless the run has a tracer
	WakeUp   time.Duration    // the longest delay from the arrival of input until a waiting process runs; 0 means 500 µs

	// Unsupported is called with the name of each call or feature that a program uses and the kernel lacks.
	Unsupported func(what string)
}

// CallCount exceeds the numbers of all system calls.
const CallCount = 512

// uptimeAtBoot is what the monotonic clock shows when a machine has booted.
const uptimeAtBoot = 10 * time.Second

// A Machine has an address, a clock and processes.
type Machine struct {
	Config

	// OnStep is called when a system call has taken effect, before the program sees the result. It may be nil. It must
	// not inject a fault directly, but a function that it schedules without a delay runs before the program continues.
	OnStep func(Step)
	// Effects is told of the calls that have a lasting effect. It may be nil.
	Effects EffectObserver
	// Trace is called with a description of each completed system call, in the style of strace. It may be nil.
	Trace func(call string)
	// OnGuestCall is called when a thread of an ordinary executable has started a system call. It may be nil.
	OnGuestCall func(p *Process, thread, number int)
	// OnOutside is called when a program tries to reach a name or a TCP address outside the network, or the socket of a
	// daemon that the machine lacks. It may be nil.
	OnOutside func(target string)
	// Init describes process 1 for /proc. It never runs, and may be nil.
	Init *Process
	// Missing has the last refused calls and absent kernel files that programs have requested; see [Machine.NoteMissing].
	Missing []string
	// Caller is the process whose system call is being handled, or nil.
	Caller *Process
	// CallLimit, if it is positive, is the number of system calls that a program may make beyond its allowance; see
	// [Process.CountCall].
	CallLimit int64
	// LimitWork makes the machine stop a program from lab build that computes too much; see work.go.
	LimitWork bool
	// SteadyWaits keeps a change of the wall clock from moving the deadline of a futex wait that has started.
	SteadyWaits bool
	// NetworkTables are the files of /proc/net. The network stack sets them before the file system is made.
	NetworkTables []Table
	// Call is the system call that is being handled, or nil.
	Call *Call
	// ClockChanges is notified when the clock has jumped or changed its rate.
	ClockChanges Queue

	handlers  [CallCount]Handler
	processes []*Process
	started   int    // counts the processes
	pipes     uint64 // counts the pipes
	onExit    []func(*Process)
	onFork    []func(parent, child *Process)
	booted    time.Duration // Clock.Elapsed at the last boot
	digest    digest
	granted   int64 // the system calls that input and progress have allowed so far
	work      workBudget
	scratch   []byte
	stalls    []*stall // that wait for a call
}

// A Table is a file of /proc whose text is made when a program reads it.
type Table struct {
	Name string
	Text func() string
}

// A Step describes a completed system call, or the start of a call such as fsync.
type Step struct {
	Number int
	Path   string // of the file that the call concerns, if any; for a rename, the new path
	Result int64  // an error is a negative errno
	Sync   Sync
}

// NewMachine returns a machine with handlers for the system calls on descriptors and pipes.
func NewMachine(c Config) *Machine {
	m := &Machine{Config: c}
	m.handleDescriptors()
	m.handleTransfers()
	m.handlePipes()
	return m
}

// Handle sets the handler of a system call. It ignores a negative number, which is that of a call that the
// architecture lacks.
func (m *Machine) Handle(number int, h Handler) {
	if number >= 0 {
		m.handlers[number] = h
	}
}

// Handles reports whether a system call has a handler.
func (m *Machine) Handles(number int) bool {
	return uint(number) < CallCount && m.handlers[number] != nil
}

// OnExit registers a function that is called when a process ends, before its descriptors are closed. The process's
// memory and shared mappings can still be read then, unless the underlying OS process has failed.
func (m *Machine) OnExit(f func(*Process)) { m.onExit = append(m.onExit, f) }

// Processes returns the live processes, oldest first.
func (m *Machine) Processes() []*Process { return slices.Clone(m.processes) }

// NoteMissing records a request for a call or a file that some real machines lack too. It has no effect on a verdict.
func (m *Machine) NoteMissing(what string) {
	const most = 8
	m.Missing = append(slices.DeleteFunc(m.Missing, func(other string) bool { return other == what }), what)
	m.Missing = m.Missing[max(0, len(m.Missing)-most):]
}

// Monotonic reads the monotonic clock.
func (m *Machine) Monotonic() time.Duration { return m.Clock.Elapsed() - m.booted + uptimeAtBoot }

// After calls f once the machine's clock has advanced by d at its present rate.
func (m *Machine) After(d time.Duration, f func()) {
	const never = 100 * 24 * time.Hour // and small enough for any drift
	if d < never {
		m.Loop.After(max(m.Clock.Wait(d), min(d, 1)), f) // a retry with the remaining time must make progress
	}
}

// Reboot restarts the monotonic clock. The machine must have no processes.
func (m *Machine) Reboot() { m.booted = m.Clock.Elapsed() }

// ClockChanged makes the processes compute their timeouts again.
func (m *Machine) ClockChanged() {
	m.ClockChanges.Notify(0)
	for _, p := range m.processes {
		for _, c := range p.blocked {
			c.wake(0)
		}
		p.wake(0)
	}
}

// Refresh makes the kernel query the free write space (Buffered.Room) of every open file again, before the file's
// process next runs.
func (m *Machine) Refresh() {
	for _, p := range m.processes {
		for fd := range p.files {
			p.markStale(fd)
		}
	}
}

// Digest returns a hash of all calls so far: their times, their results and the data that they transferred.
func (m *Machine) Digest() uint64 { return uint64(m.digest) }

// buffer returns memory that is valid until the next call.
func (m *Machine) buffer(n int) []byte {
	m.scratch = slices.Grow(m.scratch[:0], n)
	return m.scratch[:n]
}
