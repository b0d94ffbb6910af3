//go:build linux && (amd64 || arm64)

package native

import (
	"math"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
	"faultlab/nodes/cluster/gosim/internal/system"
)

// timersMax is the number of POSIX timers that a process can have.
const timersMax = 4096

type processTimers struct {
	intervalTimers [unix.ITIMER_PROF + 1]*signalTimer // of alarm and setitimer; each is nil until its first use
	posixTimers    []*signalTimer
	nextTimerID    int32

	processTime time.Duration  // the CPU time of all threads
	cpuTimers   []*signalTimer // those of the timers above that measure CPU time
}

// A signalTimer sends a signal when it expires. A periodic timer only counts its expirations until that signal is taken.
type signalTimer struct {
	*system.Timer
	id      int32
	info    signalInfo // the signal is 0 for SIGEV_NONE
	overrun int32      // of the signal that was taken last
}

// newTimer returns a timer that signals a thread, or any thread if to is nil.
func (p *process) newTimer(base *system.Timer, info signalInfo, to *thread) *signalTimer {
	timer := &signalTimer{Timer: base, info: info}
	timer.Queue().Watch(func(kernel.Events) {
		if (to == nil || !to.gone) && !p.hasSignalOf(timer) {
			p.post(pendingSignal{info, timer}, to)
		}
	})
	return timer
}

// newCPUTimer is newTimer for a CPU-time clock.
func (p *process) newCPUTimer(clock func() time.Duration, info signalInfo, to *thread) *signalTimer {
	timer := p.newTimer(system.NewCPUTimer(clock), info, to)
	p.cpuTimers = append(p.cpuTimers, timer)
	return timer
}

// CPUClock implements kernel.Threaded.
func (p *process) CPUClock(id int) func() time.Duration {
	t := p.findThread(id)
	switch id {
	case kernel.AllThreads:
		return func() time.Duration { return p.processTime }
	case 0:
		t = p.caller
	}
	if t == nil {
		return nil
	}
	return func() time.Duration { return t.threadTime }
}

// charge adds virtual time to the CPU time of the thread.
func (t *thread) charge(d time.Duration) {
	t.threadTime += d
	t.processTime += d
}

// checkCPUTimers sends the signals of the timers on CPU time that are due.
func (p *process) checkCPUTimers() {
	for _, timer := range p.cpuTimers {
		timer.Check()
	}
}

func (timer *signalTimer) sent(s pendingSignal) bool { return s.timer == timer }

func (p *process) hasSignalOf(timer *signalTimer) bool {
	return slices.ContainsFunc(p.queues(), func(q *signalQueue) bool { return slices.ContainsFunc(*q, timer.sent) })
}

func (p *process) discardSignalOf(timer *signalTimer) {
	for _, q := range p.queues() {
		*q = slices.DeleteFunc(*q, timer.sent)
	}
}

// taken completes the timer's signal, which a thread has just taken, and lets the timer continue.
func (timer *signalTimer) taken(info *signalInfo) {
	timer.overrun = int32(min(max(timer.Take()-1, 0), math.MaxInt32))
	if info.Code == fromTimer {
		info.UID = uint32(timer.overrun)
	}
}

// resumeTimers lets the timers continue whose signal was discarded because the process ignored it.
func (p *process) resumeTimers(signal int32) {
	for _, timer := range slices.Concat(p.posixTimers, p.intervalTimers[:]) {
		if timer != nil && timer.info.Signal == signal && !p.hasSignalOf(timer) {
			timer.Take()
		}
	}
}

// closeTimer stops a timer, and discards its pending signal.
func (p *process) closeTimer(timer *signalTimer) {
	timer.Close()
	p.discardSignalOf(timer)
	p.cpuTimers = slices.DeleteFunc(p.cpuTimers, func(other *signalTimer) bool { return other == timer })
}

func (p *process) deletePOSIXTimers() {
	for _, timer := range p.posixTimers {
		p.closeTimer(timer)
	}
	p.posixTimers = nil
}

func (p *process) closeTimers() {
	p.deletePOSIXTimers()
	for _, timer := range p.intervalTimers {
		if timer != nil {
			timer.Close()
		}
	}
}

// intervalTimer returns the timer that the first argument of setitimer or getitimer names. All CPU time counts as user
// time, so ITIMER_VIRTUAL and ITIMER_PROF have the same clock.
func (p *process) intervalTimer(which int) (*signalTimer, error) {
	if which < 0 || which >= len(p.intervalTimers) {
		return nil, unix.EINVAL
	}
	signals := [...]unix.Signal{unix.SIGALRM, unix.SIGVTALRM, unix.SIGPROF}
	timer, info := &p.intervalTimers[which], signalInfo{Signal: int32(signals[which]), Code: fromKernel}
	switch {
	case *timer != nil:
	case which == unix.ITIMER_REAL:
		*timer = p.newTimer(system.NewTimer(p.Machine, false), info, nil)
	default:
		*timer = p.newCPUTimer(p.CPUTime, info, nil)
	}
	return *timer, nil
}

func (timer *signalTimer) intervalSetting() unix.Itimerval {
	s := timer.Setting()
	return unix.Itimerval{Interval: unix.NsecToTimeval(s.Interval.Nano()), Value: unix.NsecToTimeval(s.Value.Nano())}
}

func (t *thread) alarm(c *kernel.Call) (int64, error) {
	timer, err := t.intervalTimer(unix.ITIMER_REAL)
	if err != nil {
		return 0, err
	}
	old := timer.Setting().Value
	timer.Set(time.Duration(uint32(c.Args[0]))*time.Second, 0, false)
	if old.Nsec >= int64(time.Second/2) || old.Sec == 0 && old.Nsec > 0 { // 0 would mean that no alarm was set
		old.Sec++
	}
	return old.Sec, nil
}

func (t *thread) getitimer(c *kernel.Call) (int64, error) {
	timer, err := t.intervalTimer(c.Int(0))
	if err == nil {
		c.Store(c.Args[1], timer.intervalSetting())
	}
	return 0, err
}

func (t *thread) setitimer(c *kernel.Call) (int64, error) {
	var setting unix.Itimerval
	if c.Args[1] != 0 {
		c.Load(c.Args[1], &setting)
	}
	next, badNext := system.Duration(unix.Timespec{Sec: setting.Value.Sec, Nsec: setting.Value.Usec * 1000})
	interval, badInterval := system.Duration(unix.Timespec{Sec: setting.Interval.Sec, Nsec: setting.Interval.Usec * 1000})
	if badNext != nil || badInterval != nil {
		return 0, unix.EINVAL
	}
	if next == 0 {
		interval = 0
	}
	timer, err := t.intervalTimer(c.Int(0))
	if err != nil {
		return 0, err
	}
	old := timer.intervalSetting()
	timer.Set(next, interval, false)
	c.StoreOptional(c.Args[2], old)
	return 0, nil
}

// A signalEvent is the start of a struct sigevent.
type signalEvent struct {
	Value                  uint64
	Signal, Notify, Thread int32
}

// The ways in which a signalEvent notifies. The C library implements SIGEV_THREAD with SIGEV_THREAD_ID.
const notifyProcess, notifyNone, notifyThreadID = 0, 1, 4

func (t *thread) timerCreate(c *kernel.Call) (int64, error) {
	clock, id := c.Int(0), t.nextTimerID
	realTime, cpu := clock == unix.CLOCK_REALTIME || clock == unix.CLOCK_TAI, system.CPUClock(t.Process, clock)
	if !realTime && cpu == nil && clock != unix.CLOCK_MONOTONIC && clock != unix.CLOCK_BOOTTIME {
		return 0, unix.EINVAL
	}
	if len(t.posixTimers) == timersMax {
		return 0, unix.EAGAIN
	}
	event := signalEvent{Value: uint64(id), Signal: int32(unix.SIGALRM)}
	if c.Args[1] != 0 {
		c.Load(c.Args[1], &event)
	}
	var to *thread
	if event.Notify == notifyThreadID {
		to = t.findThread(int(event.Thread))
	}
	switch {
	case event.Notify == notifyNone:
		event.Signal = 0
	case event.Notify != notifyProcess && to == nil, event.Signal < 1, event.Signal > lastSignal:
		return 0, unix.EINVAL
	}
	c.Store(c.Args[2], id)
	info := signalInfo{Signal: event.Signal, Code: fromTimer, PID: id, Value: event.Value}
	var timer *signalTimer
	if cpu != nil {
		timer = t.newCPUTimer(cpu, info, to)
	} else {
		timer = t.newTimer(system.NewTimer(t.Machine, realTime), info, to)
	}
	timer.id = id
	t.posixTimers = append(t.posixTimers, timer)
	t.nextTimerID++
	return 0, nil
}

// withTimer returns the handler of a call whose first argument names a POSIX timer.
func withTimer(f func(*thread, *kernel.Call, *signalTimer) (int64, error)) handler {
	return func(t *thread, c *kernel.Call) (int64, error) {
		for _, timer := range t.posixTimers {
			if int(timer.id) == c.Int(0) {
				return f(t, c, timer)
			}
		}
		return 0, unix.EINVAL
	}
}

func (t *thread) timerSettime(c *kernel.Call, timer *signalTimer) (int64, error) {
	next, interval, err := system.LoadTimerSetting(c, c.Args[2])
	if err != nil {
		return 0, err
	}
	if next == 0 {
		interval = 0
	}
	c.StoreOptional(c.Args[3], timer.Setting())
	t.discardSignalOf(timer)
	timer.overrun = 0
	timer.Set(next, interval, c.Int(1)&unix.TIMER_ABSTIME != 0)
	return 0, nil
}

func (*thread) timerGettime(c *kernel.Call, timer *signalTimer) (int64, error) {
	c.Store(c.Args[1], timer.Setting())
	return 0, nil
}

func (*thread) timerGetoverrun(_ *kernel.Call, timer *signalTimer) (int64, error) {
	return int64(timer.overrun), nil
}

func (t *thread) timerDelete(_ *kernel.Call, timer *signalTimer) (int64, error) {
	t.closeTimer(timer)
	t.posixTimers = slices.DeleteFunc(t.posixTimers, func(other *signalTimer) bool { return other == timer })
	return 0, nil
}

// blockUntil suspends a call until a queue is notified. It returns expired instead if now has reached the deadline,
// which may be kernel.NoTimeout.
func blockUntil(c *kernel.Call, deadline, now time.Duration, expired unix.Errno, q *kernel.Queue) error {
	switch {
	case deadline == kernel.NoTimeout:
		return c.Block(kernel.NoTimeout, q)
	case now < deadline:
		return c.Block(deadline-now, q)
	}
	return expired
}
