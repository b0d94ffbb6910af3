//go:build linux && (amd64 || arm64)

// Package system has the system calls of the simulated Linux that concern neither files nor sockets.
//
// The machine has one CPU. Package native replaces the calls on threads, child processes and signals for ordinary
// executables.
package system

import (
	"maps"
	"slices"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// A system holds one machine's state for the system calls of this package.
type system struct {
	*kernel.Machine
	settings map[*kernel.Process]*settings
}

// settings are the attributes of a process that it can change and read back.
type settings struct {
	policy         int // of sched_setscheduler
	nice           int
	ioPriority     int
	blockedSignals uint64
	options        map[int]uint64 // by the option of prctl that sets the value
}

// Install registers this package's system call handlers with a machine.
func Install(m *kernel.Machine) {
	s := &system{Machine: m, settings: map[*kernel.Process]*settings{}}
	m.OnExit(func(p *kernel.Process) { delete(s.settings, p) })
	m.OnFork(s.inherit)
	s.handleIdentity()
	s.handleCredentials()
	s.handleCapabilities()
	s.handleResources()
	s.handleScheduling()
	s.handleOptions()
	s.handleLifecycle()
	s.handleSignals()
	s.handleClocks()
	s.handleEpoll()
	s.handlePoll()
	s.handleEventFD()
	s.handleTimerFD()
	m.Handle(unix.SYS_GETRANDOM, getRandom)
}

func (s *system) of(p *kernel.Process) *settings {
	if s.settings[p] == nil {
		s.settings[p] = &settings{options: defaultOptions()}
	}
	return s.settings[p]
}

func (s *system) inherit(parent, child *kernel.Process) {
	copied := *s.of(parent)
	copied.options = maps.Clone(copied.options)
	s.settings[child] = &copied
}

func hasThread(p *kernel.Process, id int) bool {
	return id == p.PID || slices.Contains(p.ThreadIDs(), id)
}

// process returns the process that has a thread with the ID pid, or ESRCH. 0 names the caller.
func (s *system) process(c *kernel.Call, pid int) (*kernel.Process, error) {
	if pid == 0 {
		return c.Process, nil
	}
	for _, p := range s.Processes() {
		if hasThread(p, pid) {
			return p, nil
		}
	}
	return nil, unix.ESRCH
}

// withProcess returns a handler that calls f with the process whose PID is the system call's argument at the given
// index.
func (s *system) withProcess(argument int, f func(*kernel.Call, *kernel.Process) (int64, error)) kernel.Handler {
	return func(c *kernel.Call) (int64, error) {
		p, err := s.process(c, c.Int(argument))
		if err != nil {
			return 0, err
		}
		return f(c, p)
	}
}

// handleAll gives several calls the same handler.
func (s *system) handleAll(h kernel.Handler, numbers ...int) {
	for _, number := range numbers {
		s.Handle(number, h)
	}
}

func returns(result int64) kernel.Handler {
	return func(*kernel.Call) (int64, error) { return result, nil }
}

func fails(errno unix.Errno) kernel.Handler {
	return func(*kernel.Call) (int64, error) { return 0, errno }
}

// fileAs returns the file whose descriptor is the system call's argument at the given index. The
// error is EINVAL if the file has another type.
func fileAs[F kernel.File](c *kernel.Call, argument int) (file F, err error) {
	d, err := c.File(argument)
	if err != nil {
		return file, err
	}
	file, ok := d.File.(F)
	if !ok {
		return file, unix.EINVAL
	}
	return file, nil
}
