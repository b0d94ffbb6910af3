//go:build linux && (amd64 || arm64)

package system

import (
	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// maskSize is the size in bytes of the kernel's set of CPUs.
const maskSize = 8

// handleScheduling adds the calls on CPUs and priorities. A process has its CPU to itself, so a priority has no effect.
func (s *system) handleScheduling() {
	s.Handle(unix.SYS_SCHED_YIELD, returns(0))
	s.Handle(unix.SYS_GETCPU, func(c *kernel.Call) (int64, error) {
		c.StoreOptional(c.Args[0], uint32(0))
		c.StoreOptional(c.Args[1], uint32(0))
		return 0, nil
	})
	s.Handle(unix.SYS_SCHED_GETAFFINITY, s.withProcess(0, getAffinity))
	s.Handle(unix.SYS_SCHED_SETAFFINITY, s.withProcess(0, setAffinity))

	s.Handle(unix.SYS_SCHED_GETSCHEDULER, s.withProcess(0, func(_ *kernel.Call, p *kernel.Process) (int64, error) {
		return int64(s.of(p).policy), nil
	}))
	s.Handle(unix.SYS_SCHED_GETPARAM, s.withProcess(0, func(c *kernel.Call, _ *kernel.Process) (int64, error) {
		c.Store(c.Args[1], int32(0))
		return 0, nil
	}))
	s.Handle(unix.SYS_SCHED_SETPARAM, s.withProcess(0, func(c *kernel.Call, _ *kernel.Process) (int64, error) {
		return 0, setNormalPriority(c, c.Args[1])
	}))
	s.Handle(unix.SYS_SCHED_SETSCHEDULER, s.withProcess(0, s.setPolicy))
	s.Handle(unix.SYS_SCHED_RR_GET_INTERVAL, s.withProcess(0, func(c *kernel.Call, _ *kernel.Process) (int64, error) {
		c.Store(c.Args[1], timespec(clockTick))
		return 0, nil
	}))
	s.Handle(unix.SYS_SCHED_GET_PRIORITY_MIN, priorityBound(1))
	s.Handle(unix.SYS_SCHED_GET_PRIORITY_MAX, priorityBound(99))

	s.Handle(unix.SYS_GETPRIORITY, s.withPriorities(unix.PRIO_PROCESS, func(_ *kernel.Call, own *settings) int {
		return 20 - own.nice
	}))
	s.Handle(unix.SYS_SETPRIORITY, s.withPriorities(unix.PRIO_PROCESS, func(c *kernel.Call, own *settings) int {
		own.nice = min(max(c.Int(2), -20), 19)
		return 0
	}))
	const ioPriorityOfProcess = 1
	s.Handle(unix.SYS_IOPRIO_GET, s.withPriorities(ioPriorityOfProcess, func(_ *kernel.Call, own *settings) int {
		return own.ioPriority
	}))
	s.Handle(unix.SYS_IOPRIO_SET, s.withPriorities(ioPriorityOfProcess, func(c *kernel.Call, own *settings) int {
		own.ioPriority = c.Int(2) & 0xffff
		return 0
	}))
}

func getAffinity(c *kernel.Call, _ *kernel.Process) (int64, error) {
	if size := uint32(c.Args[1]); size == 0 || size%maskSize != 0 {
		return 0, unix.EINVAL
	}
	c.Store(c.Args[2], uint64(1))
	return maskSize, nil
}

func setAffinity(c *kernel.Call, _ *kernel.Process) (int64, error) {
	var mask [maskSize]byte
	if c.CopyIn(c.Args[2], mask[:min(c.Args[1], maskSize)]); mask[0]&1 == 0 {
		return 0, unix.EINVAL
	}
	return 0, nil
}

// setPolicy handles sched_setscheduler. As in a container, a real-time policy is not permitted.
func (s *system) setPolicy(c *kernel.Call, p *kernel.Process) (int64, error) {
	switch c.Int(1) &^ unix.SCHED_RESET_ON_FORK {
	case unix.SCHED_NORMAL, unix.SCHED_BATCH, unix.SCHED_IDLE:
	case unix.SCHED_FIFO, unix.SCHED_RR:
		return 0, unix.EPERM
	default:
		return 0, unix.EINVAL
	}
	if err := setNormalPriority(c, c.Args[2]); err != nil {
		return 0, err
	}
	s.of(p).policy = c.Int(1)
	return 0, nil
}

// setNormalPriority checks the sched_param of a policy such as SCHED_OTHER, whose only static priority is 0.
func setNormalPriority(c *kernel.Call, address uint64) error {
	var priority int32
	if c.Load(address, &priority); priority != 0 {
		return unix.EINVAL
	}
	return nil
}

// priorityBound returns the handler of a call that returns a bound of the static priorities of a policy.
func priorityBound(realTime int64) kernel.Handler {
	return func(c *kernel.Call) (int64, error) {
		switch c.Int(0) {
		case unix.SCHED_FIFO, unix.SCHED_RR:
			return realTime, nil
		case unix.SCHED_NORMAL, unix.SCHED_BATCH, unix.SCHED_IDLE, unix.SCHED_DEADLINE:
			return 0, nil
		}
		return 0, unix.EINVAL
	}
}

// withPriorities returns the handler of a system call whose first two arguments select a process, a process group or a
// user. The three selectors are consecutive constants, and ofProcess is the first, which selects a process.
func (s *system) withPriorities(ofProcess int, f func(*kernel.Call, *settings) int) kernel.Handler {
	return func(c *kernel.Call) (_ int64, err error) {
		p, who := c.Process, c.Int(1)
		switch which := c.Int(0) - ofProcess; {
		case which < 0 || which > 2:
			err = unix.EINVAL
		case which == 0:
			p, err = s.process(c, who)
		case who != 0 && (which == 2 || who != p.Group):
			err = unix.ESRCH
		}
		if err != nil {
			return 0, err
		}
		return int64(f(c, s.of(p))), nil
	}
}
