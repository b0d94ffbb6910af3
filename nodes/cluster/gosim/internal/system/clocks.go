//go:build linux && (amd64 || arm64)

package system

import (
	"time"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/abi"
	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// longest is the maximum duration that is accepted from a program, so that the sum of two durations does not overflow.
// It is about 146 years.
const longest = time.Duration(1<<62 - 1)

func (s *system) handleClocks() {
	s.Handle(unix.SYS_CLOCK_GETTIME, func(c *kernel.Call) (int64, error) {
		now, err := readClock(c.Process, c.Int(0))
		if err == nil {
			c.Store(c.Args[1], timespec(now))
		}
		return 0, err
	})
	s.Handle(unix.SYS_CLOCK_GETRES, func(c *kernel.Call) (int64, error) {
		_, err := readClock(c.Process, c.Int(0))
		if err == nil {
			c.StoreOptional(c.Args[1], timespec(time.Nanosecond))
		}
		return 0, err
	})
	s.Handle(unix.SYS_GETTIMEOFDAY, func(c *kernel.Call) (int64, error) {
		c.StoreOptional(c.Args[0], timeval(wall(s.Machine)))
		c.StoreOptional(c.Args[1], [2]int32{}) // UTC
		return 0, nil
	})
	s.Handle(abi.SysTime, func(c *kernel.Call) (int64, error) {
		seconds := s.Clock.Wall().Unix()
		c.StoreOptional(c.Args[0], seconds)
		return seconds, nil
	})
	s.Handle(unix.SYS_ADJTIMEX, s.readClockState)
	s.Handle(unix.SYS_NANOSLEEP, func(c *kernel.Call) (int64, error) {
		return 0, sleep(c, unix.CLOCK_MONOTONIC, 0, c.Args[0], c.Args[1])
	})
	s.Handle(unix.SYS_CLOCK_NANOSLEEP, func(c *kernel.Call) (int64, error) {
		return 0, sleep(c, c.Int(0), c.Int(1), c.Args[2], c.Args[3])
	})
}

// readClockState handles adjtimex. The machine believes that its clock is synchronized, also during a clock fault.
func (s *system) readClockState(c *kernel.Call) (int64, error) {
	const timeOffset, tickOffset, size = 72, 88, 208 // in struct timex
	var modes uint32
	if c.Load(c.Args[0], &modes); modes != 0 {
		return 0, c.Unsupported(unix.EPERM, "setting the clock")
	}
	c.CopyOut(c.Args[0], make([]byte, size))
	c.Store(c.Args[0]+timeOffset, timeval(wall(s.Machine)))
	c.Store(c.Args[0]+tickOffset, clockTick.Microseconds())
	return unix.TIME_OK, nil
}

func wall(m *kernel.Machine) time.Duration { return time.Duration(m.Clock.Wall().UnixNano()) }

func readClock(p *kernel.Process, clock int) (time.Duration, error) {
	switch clock {
	case unix.CLOCK_REALTIME, unix.CLOCK_REALTIME_COARSE, unix.CLOCK_TAI:
		return wall(p.Machine), nil
	case unix.CLOCK_MONOTONIC, unix.CLOCK_MONOTONIC_COARSE, unix.CLOCK_MONOTONIC_RAW, unix.CLOCK_BOOTTIME:
		return p.Machine.Monotonic(), nil
	}
	if cpu := CPUClock(p, clock); cpu != nil {
		return cpu(), nil
	}
	return 0, unix.EINVAL
}

// CPUClock returns the CPU-time clock of a process that a clock ID names, or nil.
func CPUClock(p *kernel.Process, clock int) func() time.Duration {
	// The functions pthread_getcpuclockid and clock_getcpuclockid encode an ID in a negative number.
	const kindBits, perThread = 3, 4
	switch id := ^(clock >> kindBits); {
	case clock == unix.CLOCK_PROCESS_CPUTIME_ID:
		return p.CPUTime
	case clock == unix.CLOCK_THREAD_CPUTIME_ID:
		return p.CPUClock(0)
	case clock >= 0:
		return nil
	case clock&perThread != 0:
		return p.CPUClock(id)
	case id == 0 || hasThread(p, id):
		return p.CPUTime
	}
	return nil
}

// sleep reads its duration or its end from address. If a signal interrupts it, it writes the time that is left to rest.
func sleep(c *kernel.Call, clock, flags int, address, rest uint64) error {
	now, err := readClock(c.Process, clock)
	if err != nil {
		return err
	}
	if clock == unix.CLOCK_PROCESS_CPUTIME_ID || clock < 0 {
		return c.Unsupported(unix.EOPNOTSUPP, "clock_nanosleep on a CPU-time clock")
	}
	switch clock {
	case unix.CLOCK_REALTIME, unix.CLOCK_TAI, unix.CLOCK_MONOTONIC, unix.CLOCK_BOOTTIME:
	default:
		return unix.EOPNOTSUPP
	}
	end, err := loadTimespec(c, address)
	if flags&unix.TIMER_ABSTIME == 0 {
		now = c.Elapsed()
	}
	if err != nil || now >= end {
		return err
	}
	if c.Interrupted() && flags&unix.TIMER_ABSTIME == 0 {
		c.StoreOptional(rest, timespec(end-now))
	}
	return c.Block(end - now)
}

func loadTimespec(c *kernel.Call, address uint64) (time.Duration, error) {
	var t unix.Timespec
	c.Load(address, &t)
	return Duration(t)
}

// Duration converts a timespec. The error is EINVAL if it is negative or not normalized.
func Duration(t unix.Timespec) (time.Duration, error) {
	switch {
	case t.Sec < 0 || t.Nsec < 0 || t.Nsec >= int64(time.Second):
		return 0, unix.EINVAL
	case t.Sec >= int64(longest/time.Second):
		return longest, nil
	}
	return time.Duration(t.Nano()), nil
}

func timespec(d time.Duration) unix.Timespec { return unix.NsecToTimespec(int64(d)) }

// timeval rounds down, as the clocks of Linux do.
func timeval(d time.Duration) unix.Timeval {
	return unix.NsecToTimeval(int64(d.Truncate(time.Microsecond)))
}
