//go:build linux && (amd64 || arm64)

package system

import (
	"time"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// A Timer is a timerfd, a POSIX timer or an interval timer. It notifies its queue when it expires. As on Linux, a
// periodic timer causes no further events until its expirations have been taken.
type Timer struct {
	machine  *kernel.Machine
	realTime bool                 // it was created with CLOCK_REALTIME
	cpu      func() time.Duration // its clock, if that measures CPU time

	armed    bool
	absolute bool          // next is a time of the wall clock, and not of the monotonic clock
	next     time.Duration // the first expiration that has not been taken
	interval time.Duration
	expired  bool // next has passed; it stays set if the wall clock jumps back

	schedules int // counts the calls of schedule, so that an event can tell whether it is still due
	unwatch   func()
	queue     kernel.Queue
}

// NewTimer returns a disarmed timer on the wall clock or on the monotonic clock. The caller must close it.
func NewTimer(m *kernel.Machine, realTime bool) *Timer {
	t := &Timer{machine: m, realTime: realTime}
	t.unwatch = m.ClockChanges.Watch(func(kernel.Events) { t.schedule() })
	return t
}

// NewCPUTimer returns a disarmed timer on a CPU-time clock. The caller must call Check when the clock has advanced.
func NewCPUTimer(clock func() time.Duration) *Timer { return &Timer{cpu: clock, unwatch: func() {}} }

// Check lets a timer on a CPU-time clock expire if it is due.
func (t *Timer) Check() { t.schedule() }

// Set arms the timer, or disarms it if next is 0. next is a time on the timer's clock if absolute is true, and a delay
// otherwise.
func (t *Timer) Set(next, interval time.Duration, absolute bool) {
	t.armed, t.expired = next > 0, false
	t.absolute = absolute && t.realTime
	t.next, t.interval = next, interval
	if !absolute {
		t.next += t.now()
	}
	t.schedule()
}

// Setting returns the time until the next expiration, and the interval.
func (t *Timer) Setting() unix.ItimerSpec {
	setting := unix.ItimerSpec{Interval: timespec(t.interval)}
	if t.armed {
		setting.Value = timespec(max(t.next+t.expirations()*t.interval-t.now(), 0))
	}
	return setting
}

// Take returns the number of expirations since the last call of Take or Set.
func (t *Timer) Take() int64 {
	count := t.expirations()
	if count > 0 {
		t.armed, t.expired = t.interval > 0, false
		t.next += count * t.interval
		t.schedule()
	}
	return int64(count)
}

// Queue is notified when the timer expires.
func (t *Timer) Queue() *kernel.Queue { return &t.queue }

// Close stops the timer permanently.
func (t *Timer) Close() {
	t.armed, t.expired = false, false
	t.schedules++
	t.unwatch()
}

func (t *Timer) now() time.Duration {
	if t.cpu != nil {
		return t.cpu()
	}
	if t.absolute {
		return wall(t.machine)
	}
	return t.machine.Monotonic()
}

// schedule arranges for the next expiration, and cancels the earlier arrangement.
func (t *Timer) schedule() {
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
	if t.cpu != nil {
		return
	}
	t.machine.After(left, func() {
		if t.schedules == this {
			t.schedule()
		}
	})
}

// expirations returns how many expirations have not been taken.
func (t *Timer) expirations() time.Duration {
	switch {
	case !t.expired:
		return 0
	case t.interval == 0:
		return 1
	}
	return 1 + max(t.now()-t.next, 0)/t.interval
}

// LoadTimerSetting reads a struct itimerspec. The error is EINVAL if one of its times is invalid.
func LoadTimerSetting(c *kernel.Call, address uint64) (next, interval time.Duration, err error) {
	var setting unix.ItimerSpec
	c.Load(address, &setting)
	if next, err = Duration(setting.Value); err != nil {
		return 0, 0, err
	}
	interval, err = Duration(setting.Interval)
	return next, interval, err
}
