//go:build linux && (amd64 || arm64)

package system

import (
	"time"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
)

const clockTick = 10 * time.Millisecond

func (s *system) handleResources() {
	s.Handle(unix.SYS_GETRLIMIT, func(c *kernel.Call) (int64, error) {
		return 0, s.limit(c, c.Process, c.Int(0), 0, c.Args[1])
	})
	s.Handle(unix.SYS_SETRLIMIT, func(c *kernel.Call) (int64, error) {
		return 0, s.limit(c, c.Process, c.Int(0), c.Args[1], 0)
	})
	s.Handle(unix.SYS_PRLIMIT64, s.withProcess(0, func(c *kernel.Call, p *kernel.Process) (int64, error) {
		return 0, s.limit(c, p, c.Int(1), c.Args[2], c.Args[3])
	}))
	s.Handle(unix.SYS_GETRUSAGE, getUsage)
	s.Handle(unix.SYS_TIMES, func(c *kernel.Call) (int64, error) {
		c.StoreOptional(c.Args[0], unix.Tms{Utime: int64(c.Process.CPUTime() / clockTick)})
		return int64(s.Monotonic() / clockTick), nil
	})
	s.Handle(unix.SYS_SYSINFO, s.information)
}

// limit reads a new limit from one address and writes the old limit to another. Either address may be NULL.
func (s *system) limit(c *kernel.Call, p *kernel.Process, resource int, from, to uint64) error {
	if resource < 0 || resource >= len(p.Ulimits) {
		return unix.EINVAL
	}
	limit := &p.Ulimits[resource]
	old := *limit
	if from != 0 {
		var wanted kernel.Ulimit
		if c.Load(from, &wanted); wanted.Soft > wanted.Hard {
			return unix.EINVAL
		}
		if wanted.Hard > old.Hard && !c.Process.MayRaise(resource) {
			return unix.EPERM
		}
		switch resource {
		case unix.RLIMIT_NOFILE:
			if wanted.Hard > kernel.OpenFilesMax {
				return unix.EPERM
			}
		case unix.RLIMIT_CPU, unix.RLIMIT_FSIZE, unix.RLIMIT_DATA, unix.RLIMIT_AS:
			if wanted.Soft != kernel.Unlimited {
				s.Unsupported("the enforcement of resource limits other than RLIMIT_NOFILE")
			}
		}
		*limit = wanted
	}
	c.StoreOptional(to, old)
	return nil
}

func getUsage(c *kernel.Call) (int64, error) {
	var usage unix.Rusage
	switch c.Int(0) {
	case unix.RUSAGE_SELF, unix.RUSAGE_THREAD:
		usage.Utime = timeval(c.Process.CPUTime())
		if c.Int(0) == unix.RUSAGE_THREAD {
			usage.Utime = timeval(c.Process.CPUClock(0)())
		}
		usage.Maxrss = c.Process.Program.Memory / 16 / 1024
	case unix.RUSAGE_CHILDREN:
	default:
		return 0, unix.EINVAL
	}
	c.Store(c.Args[1], usage)
	return 0, nil
}

// information handles sysinfo. The memory of the machine is the limit of the caller's heap.
func (s *system) information(c *kernel.Call) (int64, error) {
	memory := c.Process.Program.Memory
	c.Store(c.Args[0], struct {
		Uptime      int64
		_           [3]int64 // load averages
		Total, Free int64
		_           [4]int64 // shared memory, buffers and swap
		Processes   uint16
		_           [22]byte // high memory
		Unit        uint32
		_           [4]byte
	}{
		Uptime: int64(s.Monotonic() / time.Second), Total: memory, Free: memory / 4 * 3,
		Processes: uint16(1 + len(s.Processes())), Unit: 1,
	})
	return 0, nil
}
