//go:build linux && amd64

// Package system has the system calls of the simulated Linux that concern neither files nor sockets.
//
// The machine has one CPU. Each process runs as root, has one thread and cannot start another process.
package system

import (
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
	group, session int
	groups         []uint32
	limits         [limitCount]unix.Rlimit
	nice           int
	ioPriority     int
	blockedSignals uint64
	name           [16]byte
	options        map[int]uint64 // by the option of prctl that sets the value
}

// Install registers this package's system call handlers with a machine.
func Install(m *kernel.Machine) {
	s := &system{Machine: m, settings: map[*kernel.Process]*settings{}}
	m.OnExit(func(p *kernel.Process) { delete(s.settings, p) })
	s.handleIdentity()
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
		s.settings[p] = &settings{
			group: kernel.ParentPID, session: kernel.ParentPID, groups: []uint32{0},
			limits: defaultLimits(), name: defaultName(p), options: defaultOptions(),
		}
	}
	return s.settings[p]
}

// process returns the process that an argument names, or ESRCH. 0 names the caller.
func (s *system) process(c *kernel.Call, argument int) (*kernel.Process, error) {
	pid := c.Int(argument)
	if pid == 0 {
		return c.Process, nil
	}
	for _, p := range s.Processes() {
		if p.PID == pid {
			return p, nil
		}
	}
	return nil, unix.ESRCH
}

// withProcess returns a handler that calls f with the process whose PID is the system call's argument at the given
// index.
func (s *system) withProcess(argument int, f func(*kernel.Call, *kernel.Process) (int64, error)) kernel.Handler {
	return func(c *kernel.Call) (int64, error) {
		p, err := s.process(c, argument)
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

// storeOptional writes a value unless the address is NULL.
func storeOptional(c *kernel.Call, address uint64, value any) {
	if address != 0 {
		c.Store(address, value)
	}
}

// fileAs returns the file whose PID is the system call's argument at the given
// index. The error is EINVAL if the file has another type.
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
