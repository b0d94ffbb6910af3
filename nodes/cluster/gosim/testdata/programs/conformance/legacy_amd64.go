package main

import (
	"math"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// legacyCases returns the cases for the system calls that arm64 lacks.
func legacyCases() []func() { return []func(){legacyCalls, legacyPolling} }

func legacyCalls() {
	fd := create("f", "")
	show(get(raw(unix.SYS_DUP2, fd, fd)) == fd)
	show(raw(unix.SYS_OPEN, 0))
	show(raw(unix.SYS_EPOLL_CREATE, 0))
	before := time.Now().Add(-2 * time.Second) // the coarse clock may lag
	reading := time.Unix(int64(get(raw(unix.SYS_TIME))), 0)
	show(reading.After(before), reading.Before(time.Now().Add(time.Second)))
}

func legacyPolling() {
	r, w := pipe(0)
	fds := []unix.PollFd{{Fd: int32(r), Events: unix.POLLIN}, {Fd: int32(w), Events: unix.POLLOUT}}
	show(result(unix.Syscall(unix.SYS_POLL, uintptr(unsafe.Pointer(&fds[0])), uintptr(len(fds)), 0)))
	show(fds[0].Revents, fds[1].Revents)
	show(raw(unix.SYS_POLL, 0, 0, 1))
	show(raw(unix.SYS_POLL, 0, 1, 0))
	show(raw(unix.SYS_POLL, 0, math.MaxInt32, 0))
	show(lasts(func(timeout time.Duration) {
		var reads unix.FdSet
		reads.Set(r)
		left := unix.NsecToTimeval(int64(timeout))
		show(result(unix.Syscall6(unix.SYS_SELECT, uintptr(r+1), uintptr(unsafe.Pointer(&reads)), 0, 0,
			uintptr(unsafe.Pointer(&left)), 0)))
		show(left, reads.IsSet(r))
	}))
}
