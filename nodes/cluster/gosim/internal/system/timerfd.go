//go:build linux && amd64

package system

import (
	"encoding/binary"
	"time"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// A timer is the file of timerfd. As on Linux, a periodic timer causes no further events until it has been read.
type timer struct {
	machine  *kernel.Machine
	realTime bool // it was created with CLOCK_REALTIME

	armed    bool
	absolute bool          // next is a time of the wall clock, and not of the monotonic clock
	next     time.Duration // the first expiration that has not been read
	interval time.Duration
	expired  bool // next has passed; it stays set if the wall clock jumps back

	schedules int // counts the calls of schedule, so that an event can tell whether it is still due
	unwatch   func()
	queue     kernel.Queue
}

func (s *system) handleTimerFD() {
	s.Handle(unix.SYS_TIMERFD_CREATE, s.openTimer)
	s.Handle(unix.SYS_TIMERFD_SETTIME, setTimer)
	s.Handle(unix.SYS_TIMERFD_GETTIME, func(c *kernel.Call) (int64, error) {
		t, err := fileAs[*timer](c, 0)
		if err == nil {
			c.Store(c.Args[1], t.setting())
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
	t := &timer{machine: s.Machine, realTime: clock == unix.CLOCK_REALTIME}
	t.unwatch = s.ClockChanges.Watch(func(kernel.Events) { t.schedule() })
	return c.Process.Open(t, flags|kernel.ReadWrite)
}

func setTimer(c *kernel.Call) (int64, error) {
	var setting unix.ItimerSpec
	c.Load(c.Args[2], &setting)
	flags := c.Int(1)
	next, badValue := duration(setting.Value)
	interval, badInterval := duration(setting.Interval)
	if badValue != nil || badInterval != nil || flags&^(unix.TFD_TIMER_ABSTIME|unix.TFD_TIMER_CANCEL_ON_SET) != 0 {
		return 0, unix.EINVAL
	}
	t, err := fileAs[*timer](c, 0)
	if err != nil {
		return 0, err
	}
	absolute := t.realTime && flags&unix.TFD_TIMER_ABSTIME != 0
	if absolute && flags&unix.TFD_TIMER_CANCEL_ON_SET != 0 {
		return 0, c.Unsupported(unix.EINVAL, "TFD_TIMER_CANCEL_ON_SET")
	}
	storeOptional(c, c.Args[3], t.setting())
	t.armed, t.absolute, t.next, t.interval, t.expired = next > 0, absolute, next, interval, false
	if flags&unix.TFD_TIMER_ABSTIME == 0 {
		t.next += t.now()
	}
	t.schedule()
	return 0, nil
}

func (t *timer) now() time.Duration {
	if t.absolute {
		return wall(t.machine)
	}
	return t.machine.Monotonic()
}

// schedule arranges for the next expiration, and cancels the earlier arrangement.
func (t *timer) schedule() {
	t.schedules++
	if !t.armed || t.expired {
		return
	}
	left, this := t.next-t.now(), t.schedules
	if left <= 0 {
		t.expired = true
		t.queue.Notify(kernel.In)
		return
	}
	t.machine.After(left, func() {
		if t.schedules == this {
			t.schedule()
		}
	})
}

// expirations returns how many expirations have not been read.
func (t *timer) expirations() time.Duration {
	switch {
	case !t.expired:
		return 0
	case t.interval == 0:
		return 1
	}
	return 1 + max(t.now()-t.next, 0)/t.interval
}

func (t *timer) setting() unix.ItimerSpec {
	setting := unix.ItimerSpec{Interval: timespec(t.interval)}
	if t.armed {
		setting.Value = timespec(max(t.next+t.expirations()*t.interval-t.now(), 0))
	}
	return setting
}

func (t *timer) Read(_ *kernel.Call, into []byte) (int, error) {
	count := t.expirations()
	switch {
	case len(into) < counterSize:
		return 0, unix.EINVAL
	case count == 0:
		return 0, unix.EAGAIN
	}
	binary.LittleEndian.PutUint64(into, uint64(count))
	t.armed, t.next, t.expired = t.interval > 0, t.next+count*t.interval, false
	t.schedule()
	return counterSize, nil
}

func (t *timer) Ready() kernel.Events {
	if t.expired {
		return kernel.In
	}
	return 0
}

func (t *timer) Queue() *kernel.Queue { return &t.queue }

func (t *timer) Close() {
	t.schedules++
	t.unwatch()
}
