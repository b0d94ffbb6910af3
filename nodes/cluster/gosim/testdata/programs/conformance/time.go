package main

import (
	"time"

	"golang.org/x/sys/unix"
)

func timeCases() []func() { return []func(){clocks, sleeps, timerErrors, singleTimer, periodicTimer} }

func clock(id int32) time.Duration {
	var t unix.Timespec
	must(unix.ClockGettime(id, &t))
	return time.Duration(t.Nano())
}

func timespec(d time.Duration) *unix.Timespec {
	t := unix.NsecToTimespec(int64(d))
	return &t
}

func clocks() {
	for _, id := range []int32{
		unix.CLOCK_MONOTONIC, unix.CLOCK_MONOTONIC_RAW, unix.CLOCK_MONOTONIC_COARSE, unix.CLOCK_BOOTTIME,
		unix.CLOCK_PROCESS_CPUTIME_ID,
	} {
		first := clock(id)
		until(func() bool { return clock(id) != first })
		showAs(id)(clock(id) > first, unix.ClockGetres(id, &unix.Timespec{}))
	}
	show(unix.ClockGettime(99, &unix.Timespec{}))
	show(raw(unix.SYS_CLOCK_GETTIME, unix.CLOCK_MONOTONIC, 0))

	// The coarse clocks may lag, and the wall clock may be adjusted.
	before := time.Now().Add(-2 * time.Second)
	var day unix.Timeval
	must(unix.Gettimeofday(&day))
	readings := []time.Time{
		time.Unix(0, int64(clock(unix.CLOCK_REALTIME))), time.Unix(0, int64(clock(unix.CLOCK_REALTIME_COARSE))),
		time.Unix(day.Unix()), time.Unix(int64(get(unix.Time(nil))), 0),
	}
	for i, reading := range readings {
		showAs(i)(reading.After(before), reading.Before(time.Now().Add(time.Second)))
	}
}

func sleeps() {
	show(lasts(time.Sleep))
	show(lasts(func(d time.Duration) { show(unix.Nanosleep(timespec(d), nil)) }))
	show(lasts(func(d time.Duration) { show(unix.ClockNanosleep(unix.CLOCK_REALTIME, 0, timespec(d), nil)) }))
	for _, id := range []int32{unix.CLOCK_MONOTONIC, unix.CLOCK_REALTIME} {
		end := clock(id) + 2*time.Millisecond
		showAs(id)(unix.ClockNanosleep(id, unix.TIMER_ABSTIME, timespec(end), nil), clock(id) >= end)
		showAs(id)(unix.ClockNanosleep(id, unix.TIMER_ABSTIME, timespec(1), nil))
	}
	show(unix.Nanosleep(&unix.Timespec{}, nil))
	show(unix.Nanosleep(&unix.Timespec{Nsec: 1e9}, nil))
	show(unix.Nanosleep(&unix.Timespec{Sec: -1}, nil))
	show(unix.Nanosleep(nil, nil))
	show(unix.ClockNanosleep(99, 0, timespec(1), nil))
	show(unix.ClockNanosleep(unix.CLOCK_MONOTONIC_RAW, 0, timespec(1), nil))
}

func setTimer(fd, flags int, value, interval time.Duration) error {
	return unix.TimerfdSettime(fd, flags, &unix.ItimerSpec{Value: *timespec(value), Interval: *timespec(interval)}, nil)
}

// timerSetting returns the time to the next expiration, rounded up to hours, and the interval.
func timerSetting(fd int) (time.Duration, time.Duration, error) {
	var s unix.ItimerSpec
	err := unix.TimerfdGettime(fd, &s)
	return (time.Duration(s.Value.Nano()) + time.Hour - 1).Truncate(time.Hour), time.Duration(s.Interval.Nano()), err
}

func timerErrors() {
	show(unix.TimerfdCreate(unix.CLOCK_PROCESS_CPUTIME_ID, 0))
	show(unix.TimerfdCreate(unix.CLOCK_MONOTONIC, 1))
	fd := get(unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK))
	show(setTimer(fd, 4, 1, 0))
	show(setTimer(fd, 0, -1, 0))
	show(setTimer(closedFD, 0, 1, 0))
	show(setTimer(counter(0, 0), 0, 1, 0))
	show(take(fd))
	show(read(fd, 7))
	show(add(fd, 1))
}

func singleTimer() {
	for _, id := range []int32{unix.CLOCK_MONOTONIC, unix.CLOCK_REALTIME} {
		fd, show := get(unix.TimerfdCreate(int(id), 0)), showAs(id)
		show(timerSetting(fd))
		must(setTimer(fd, unix.TFD_TIMER_ABSTIME, clock(id)+90*time.Minute, 0))
		show(timerSetting(fd))
		show(events(fd))
		show(lasts(func(d time.Duration) {
			must(setTimer(fd, 0, d, 0))
			show(take(fd))
		}))
		show(timerSetting(fd))
		must(setTimer(fd, unix.TFD_TIMER_ABSTIME, 1, 0))
		await(fd, unix.POLLIN)
		must(setTimer(fd, 0, 0, 0)) // discards the expiration
		show(events(fd))
	}
}

func periodicTimer() {
	fd, ep := get(unix.TimerfdCreate(unix.CLOCK_REALTIME, 0)), epoll()
	must(control(ep, unix.EPOLL_CTL_ADD, fd, unix.EPOLLIN|unix.EPOLLET, 1))
	must(setTimer(fd, unix.TFD_TIMER_ABSTIME, clock(unix.CLOCK_REALTIME)-150*time.Minute, time.Hour))
	show(ready(ep, -1))
	show(timerSetting(fd))
	show(take(fd))
	show(events(fd))
	must(setTimer(fd, 0, time.Millisecond, time.Millisecond))
	for range 3 {
		show(ready(ep, -1))
		show(get(take(fd)) >= 1)
	}
}
