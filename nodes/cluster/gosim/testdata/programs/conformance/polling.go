package main

import (
	"encoding/binary"
	"fmt"
	"math"
	"os"
	"slices"
	"strings"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

func pollingCases() []func() {
	return []func(){
		pollCalls, selectCalls, eventCounters, epollErrors, levelTriggered, edgeTriggered, oneShot, epollAndClose,
		epollFairness, nestedEpoll, epollInPoller, epollOnTCP, edgeAfterShortRead,
	}
}

const allEvents = unix.POLLIN | unix.POLLPRI | unix.POLLOUT | unix.POLLRDHUP

func eventNames(bits uint32) string {
	var names []string
	for bit, name := range []string{"IN", "PRI", "OUT", "ERR", "HUP", "NVAL", "RDNORM", 8: "WRNORM", 13: "RDHUP"} {
		if bits&(1<<bit) != 0 {
			names = append(names, name)
		}
	}
	return "[" + strings.Join(names, " ") + "]"
}

func poll(fd int, wanted int16, timeout int) int16 {
	fds := []unix.PollFd{{Fd: int32(fd), Events: wanted}}
	get(unix.Poll(fds, timeout))
	return fds[0].Revents
}

// events describes the present state of a file.
func events(fd int) string { return eventNames(uint32(poll(fd, allEvents, 0))) }

// await waits for one of the events. Unlike poll, it does not end at an error or a hang-up that is not among them.
func await(fd int, wanted int16) { until(func() bool { return poll(fd, wanted, -1)&wanted != 0 }) }

func epoll() int { return get(unix.EpollCreate1(unix.EPOLL_CLOEXEC)) }

// control calls epoll_ctl. ready reports the interest by its tag.
func control(ep, operation, fd int, wanted uint32, tag int32) error {
	return unix.EpollCtl(ep, operation, fd, &unix.EpollEvent{Events: wanted, Fd: tag, Pad: -tag})
}

// ready returns the results of epoll_wait, sorted by tag.
func ready(ep, timeout int) ([]string, error) {
	found := make([]unix.EpollEvent, 16)
	n, err := unix.EpollWait(ep, found, timeout)
	var all []string
	for _, e := range found[:max(n, 0)] {
		all = append(all, fmt.Sprintf("%d,%d%s", e.Fd, e.Pad, eventNames(e.Events)))
	}
	slices.Sort(all)
	return all, err
}

func counter(initial uint, flags int) int { return get(unix.Eventfd(initial, flags)) }

func add(fd int, n uint64) (int, error) {
	return unix.Write(fd, binary.LittleEndian.AppendUint64(nil, n))
}

func take(fd int) (uint64, error) {
	var b [8]byte
	_, err := unix.Read(fd, b[:])
	return binary.LittleEndian.Uint64(b[:]), err
}

// lasts reports whether a call takes at least as long as the timeout that it is given.
func lasts(call func(timeout time.Duration)) bool {
	const timeout = 3 * time.Millisecond
	start := time.Now()
	call(timeout)
	return time.Since(start) >= timeout
}

func pollCalls() {
	r, w := pipe(0)
	fds := []unix.PollFd{
		{Fd: int32(r), Events: unix.POLLIN, Revents: 7}, {Fd: int32(w), Events: unix.POLLOUT | unix.EPOLLWRNORM},
		{Fd: int32(w)}, {Fd: -1, Events: unix.POLLIN}, {Fd: closedFD}, {Fd: int32(create("f", "")), Events: allEvents},
	}
	show(unix.Poll(fds, 0))
	for i, fd := range fds {
		showAs(i)(eventNames(uint32(fd.Revents)))
	}
	show(raw(unix.SYS_PPOLL, 0, 1))
	show(raw(unix.SYS_PPOLL, 0, math.MaxInt32))
	show(unix.Ppoll(fds, &unix.Timespec{Nsec: -1}, nil))
	show(lasts(func(timeout time.Duration) {
		left := unix.NsecToTimespec(int64(timeout))
		show(unix.Ppoll(fds[:1], &left, nil))
		show(left)
	}))
	wait := background(func() string { return describe(unix.Ppoll(fds[:1], &unix.Timespec{Sec: math.MaxInt64}, nil)) })
	get(write(w, "x"))
	show(wait(), fds[0].Revents)
}

func selectCalls() {
	r, w := pipe(0)
	set := func(fds ...int) *unix.FdSet {
		var s unix.FdSet
		for _, fd := range fds {
			s.Set(fd)
		}
		return &s
	}
	reads, writes, exceptions := set(r, w), set(r, w), set(r, w)
	show(unix.Select(w+1, reads, writes, exceptions, nil))
	show(*reads == *set(), *writes == *set(w), *exceptions == *set())
	show(unix.Select(w, nil, set(w), nil, &unix.Timeval{}))
	show(unix.Select(-1, nil, nil, nil, &unix.Timeval{}))
	show(unix.Select(0, nil, nil, nil, &unix.Timeval{Sec: -1}))
	show(lasts(func(timeout time.Duration) {
		left, reads := unix.NsecToTimespec(int64(timeout)), set(r)
		show(result(unix.Syscall6(unix.SYS_PSELECT6, uintptr(r+1), uintptr(unsafe.Pointer(reads)), 0, 0,
			uintptr(unsafe.Pointer(&left)), 0)))
		show(left, reads.IsSet(r))
	}))
	reads = set(r)
	wait := background(func() string { return describe(unix.Pselect(r+1, reads, nil, nil, nil, nil)) })
	must(unix.Close(w))
	show(wait(), reads.IsSet(r))
	show(unix.Select(w+1, set(w), nil, nil, nil))
}

func eventCounters() {
	show(unix.Eventfd(0, 2))
	fd := counter(3, unix.EFD_NONBLOCK)
	show(fcntl(fd, unix.F_GETFL, 0))
	show(add(fd, 4))
	show(events(fd))
	show(read(fd, 7))
	show(read(fd, 16))
	show(take(fd))
	show(events(fd))
	show(write(fd, "short"))
	show(add(fd, math.MaxUint64))
	show(add(fd, math.MaxUint64-1))
	show(events(fd))
	show(add(fd, 1))
	show(add(fd, 0))

	semaphore := counter(2, unix.EFD_SEMAPHORE)
	show(take(semaphore))
	show(take(semaphore))
	wait := background(func() string { return describe(take(semaphore)) })
	get(add(semaphore, 5))
	show(wait())
	wait = background(func() string { return describe(add(semaphore, math.MaxUint64-4)) })
	get(take(semaphore))
	show(wait())
}

func epollErrors() {
	const in, exclusive = unix.EPOLLIN, unix.EPOLLEXCLUSIVE
	show(unix.EpollCreate1(1))
	ep, fd := epoll(), counter(0, 0)
	show(control(closedFD, unix.EPOLL_CTL_ADD, fd, in, 1))
	show(control(ep, unix.EPOLL_CTL_ADD, closedFD, in, 1))
	show(control(fd, unix.EPOLL_CTL_ADD, ep, in, 1))
	show(control(ep, unix.EPOLL_CTL_ADD, ep, in, 1))
	show(control(ep, unix.EPOLL_CTL_ADD, get(open("/dev/null", 0)), in, 1))
	show(control(ep, unix.EPOLL_CTL_ADD, create("f", ""), in, 1))
	show(control(ep, unix.EPOLL_CTL_MOD, fd, in, 1))
	show(control(ep, unix.EPOLL_CTL_DEL, fd, in, 1))
	show(control(ep, 9, fd, in, 1))
	show(unix.EpollCtl(ep, unix.EPOLL_CTL_ADD, fd, nil))
	show(control(ep, unix.EPOLL_CTL_ADD, fd, in|exclusive|unix.EPOLLONESHOT, 1))
	show(control(ep, unix.EPOLL_CTL_ADD, fd, in|exclusive, 1))
	show(control(ep, unix.EPOLL_CTL_ADD, fd, in, 1))
	show(control(ep, unix.EPOLL_CTL_MOD, fd, in, 1))
	show(unix.EpollCtl(ep, unix.EPOLL_CTL_DEL, fd, nil))
	show(unix.EpollWait(ep, nil, 0))
	show(ready(fd, 0))
	show(ready(closedFD, 0))
	show(read(ep, 8))
	show(lasts(func(timeout time.Duration) { show(ready(ep, int(timeout.Milliseconds()))) }))
}

func levelTriggered() {
	ep := epoll()
	r, w := pipe(0)
	must(control(ep, unix.EPOLL_CTL_ADD, r, unix.EPOLLIN, 1))
	show(ready(ep, 0))
	wait := background(func() string { return describe(ready(ep, -1)) })
	get(write(w, "ab"))
	show(wait())
	get(read(r, 1))
	show(ready(ep, 0))
	must(control(ep, unix.EPOLL_CTL_MOD, r, 0, 2))
	show(ready(ep, 0))
	must(control(ep, unix.EPOLL_CTL_MOD, r, unix.EPOLLRDNORM, 3))
	show(ready(ep, 0))
	get(read(r, 1))
	show(ready(ep, 0))
	wait = background(func() string { return describe(ready(ep, -1)) })
	must(control(ep, unix.EPOLL_CTL_ADD, w, unix.EPOLLOUT, 4))
	show(wait())
	must(unix.Close(w))
	show(ready(ep, 0))
}

func edgeTriggered() {
	ep, fd := epoll(), counter(1, 0)
	must(control(ep, unix.EPOLL_CTL_ADD, fd, unix.EPOLLIN|unix.EPOLLET, 1))
	show(ready(ep, 0))
	show(ready(ep, 0))
	get(add(fd, 1))
	get(add(fd, 1))
	show(ready(ep, 0))
	show(ready(ep, 0))
	must(control(ep, unix.EPOLL_CTL_MOD, fd, unix.EPOLLIN|unix.EPOLLET, 2))
	show(ready(ep, 0))
	get(add(fd, 1))
	get(take(fd))
	show(ready(ep, 0))

	r, w := pipe(unix.O_NONBLOCK)
	must(control(ep, unix.EPOLL_CTL_ADD, w, unix.EPOLLOUT|unix.EPOLLET, 3))
	show(ready(ep, 0))
	get(unix.Write(w, pattern(2<<20)))
	show(ready(ep, 0))
	get(read(r, 2<<20))
	show(ready(ep, 0))
	must(unix.Close(r))
	show(ready(ep, 0))
	show(ready(ep, 0))
}

func oneShot() {
	ep := epoll()
	r, w := pipe(0)
	must(control(ep, unix.EPOLL_CTL_ADD, r, unix.EPOLLIN|unix.EPOLLONESHOT, 1))
	get(write(w, "a"))
	show(ready(ep, 0))
	get(write(w, "b"))
	must(unix.Close(w))
	show(ready(ep, 0))
	show(control(ep, unix.EPOLL_CTL_ADD, r, unix.EPOLLIN, 2))
	show(control(ep, unix.EPOLL_CTL_MOD, r, unix.EPOLLIN|unix.EPOLLONESHOT, 3))
	show(ready(ep, 0))
	show(ready(ep, 0))
}

func epollAndClose() {
	ep, fd := epoll(), counter(1, 0)
	duplicate := get(unix.Dup(fd))
	must(control(ep, unix.EPOLL_CTL_ADD, fd, unix.EPOLLIN, 1))
	must(unix.Close(fd))
	show(ready(ep, 0)) // the file is still open
	show(control(ep, unix.EPOLL_CTL_DEL, duplicate, 0, 0))
	show(counter(1, 0) == fd)
	show(control(ep, unix.EPOLL_CTL_ADD, fd, unix.EPOLLIN, 2))
	show(ready(ep, 0))
	must(unix.Close(duplicate))
	show(ready(ep, 0))
	must(unix.Close(ep))
	show(add(fd, 1))
}

func epollFairness() {
	ep := epoll()
	for tag := range int32(3) {
		must(control(ep, unix.EPOLL_CTL_ADD, counter(1, 0), unix.EPOLLIN, tag))
	}
	for range 4 {
		var found [2]unix.EpollEvent
		get(unix.EpollWait(ep, found[:], 0))
		show(found[0].Fd, found[1].Fd)
	}
}

func nestedEpoll() {
	outer, inner, fd := epoll(), epoll(), counter(0, 0)
	must(control(inner, unix.EPOLL_CTL_ADD, fd, unix.EPOLLIN, 1))
	must(control(outer, unix.EPOLL_CTL_ADD, inner, unix.EPOLLIN|unix.EPOLLOUT, 2))
	show(control(inner, unix.EPOLL_CTL_ADD, outer, unix.EPOLLIN, 3))
	show(events(inner), events(outer))
	wait := background(func() string { return describe(ready(outer, -1)) })
	get(add(fd, 1))
	show(wait())
	show(events(inner), events(outer))
	get(take(fd))
	show(ready(outer, 0))
	for range 4 {
		next := epoll()
		show(control(next, unix.EPOLL_CTL_ADD, outer, unix.EPOLLIN, 4))
		outer = next
	}
}

// epollInPoller waits for an instance in Go's own poller.
func epollInPoller() {
	ep, fd := epoll(), counter(0, 0)
	must(control(ep, unix.EPOLL_CTL_ADD, fd, unix.EPOLLIN, 1))
	must(unix.SetNonblock(ep, true))
	file := os.NewFile(uintptr(ep), "epoll")
	defer file.Close()
	for range 2 {
		wait := background(func() string {
			var found []string
			err := get(file.SyscallConn()).Read(func(uintptr) bool {
				found = get(ready(ep, 0))
				return len(found) > 0
			})
			return describe(found, err)
		})
		get(add(fd, 1))
		show(wait())
		get(take(fd))
	}
}

// epollOnTCP is the event loop of libraries such as gnet: an edge-triggered transfer that fills the buffers.
func epollOnTCP() {
	ep, server := epoll(), listener()
	must(control(ep, unix.EPOLL_CTL_ADD, server, unix.EPOLLIN, 1))
	from := dial(server)
	show(ready(ep, -1))
	to := accept(server)
	show(ready(ep, 0))
	must(control(ep, unix.EPOLL_CTL_ADD, from, unix.EPOLLOUT|unix.EPOLLET, 2))
	must(control(ep, unix.EPOLL_CTL_ADD, to, unix.EPOLLIN|unix.EPOLLRDHUP|unix.EPOLLET, 3))
	unsent, received, chunk := pattern(12<<20), []byte(nil), make([]byte, 1<<20)
	for ended := false; !ended; {
		var found [1]unix.EpollEvent
		get(unix.EpollWait(ep, found[:], -1))
		for found[0].Fd == 2 && len(unsent) > 0 {
			n, err := unix.Write(from, unsent)
			if err == unix.EAGAIN {
				break
			}
			if unsent = unsent[get(n, err):]; len(unsent) == 0 {
				must(unix.Shutdown(from, unix.SHUT_WR))
			}
		}
		for found[0].Fd == 3 && !ended {
			n, err := unix.Read(to, chunk)
			if err == unix.EAGAIN {
				break
			}
			received, ended = append(received, chunk[:get(n, err)]...), n == 0
		}
	}
	show(received)
}

// edgeAfterShortRead relies on epoll(7): after a short read from a stream, further data causes a further event.
func edgeAfterShortRead() {
	const size = 40_000
	ep := epoll()
	from, to := connection()
	must(unix.SetNonblock(from, false))
	must(control(ep, unix.EPOLL_CTL_ADD, to, unix.EPOLLIN|unix.EPOLLET, 1))
	for range 5 {
		wait := background(func() string {
			var all []byte
			for len(all) < size {
				get(ready(ep, -1))
				chunk, _ := read(to, 2*size)
				all = append(all, chunk...)
			}
			return describe(all)
		})
		get(unix.Write(from, pattern(size)))
		show(wait())
	}
}
