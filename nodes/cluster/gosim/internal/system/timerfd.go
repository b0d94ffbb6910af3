//go:build linux && (amd64 || arm64)

package system

import (
	"encoding/binary"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// A timerFile is the file of timerfd.
type timerFile struct{ *Timer }

func (s *system) handleTimerFD() {
	s.Handle(unix.SYS_TIMERFD_CREATE, s.openTimer)
	s.Handle(unix.SYS_TIMERFD_SETTIME, setTimer)
	s.Handle(unix.SYS_TIMERFD_GETTIME, func(c *kernel.Call) (int64, error) {
		t, err := fileAs[timerFile](c, 0)
		if err == nil {
			c.Store(c.Args[1], t.Setting())
		}
		return 0, err
	})
}

func (s *system) openTimer(c *kernel.Call) (int64, error) {
	clock, flags := c.Int(0), c.Int(1)
	known := clock == unix.CLOCK_REALTIME || clock == unix.CLOCK_MONOTONIC || clock == unix.CLOCK_BOOTTIME
	if !known || flags&^(unix.TFD_CLOEXEC|unix.TFD_NONBLOCK) != 0 {
		return 0, unix.EINVAL
	}
	return c.Process.Open(timerFile{NewTimer(s.Machine, clock == unix.CLOCK_REALTIME)}, flags|kernel.ReadWrite)
}

func setTimer(c *kernel.Call) (int64, error) {
	flags := c.Int(1)
	next, interval, err := LoadTimerSetting(c, c.Args[2])
	if err != nil || flags&^(unix.TFD_TIMER_ABSTIME|unix.TFD_TIMER_CANCEL_ON_SET) != 0 {
		return 0, unix.EINVAL
	}
	t, err := fileAs[timerFile](c, 0)
	if err != nil {
		return 0, err
	}
	absolute := flags&unix.TFD_TIMER_ABSTIME != 0
	if absolute && t.realTime && flags&unix.TFD_TIMER_CANCEL_ON_SET != 0 {
		return 0, c.Unsupported(unix.EINVAL, "TFD_TIMER_CANCEL_ON_SET")
	}
	c.StoreOptional(c.Args[3], t.Setting())
	t.Set(next, interval, absolute)
	return 0, nil
}

func (t timerFile) Read(_ *kernel.Call, into []byte) (int, error) {
	if len(into) < counterSize {
		return 0, unix.EINVAL
	}
	count := t.Take()
	if count == 0 {
		return 0, unix.EAGAIN
	}
	binary.LittleEndian.PutUint64(into, uint64(count))
	return counterSize, nil
}

func (t timerFile) Ready() kernel.Events {
	if t.expired {
		return kernel.In
	}
	return 0
}
