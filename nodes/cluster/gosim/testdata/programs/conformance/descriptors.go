package main

import (
	"io"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

func descriptorCases() []func() {
	return []func(){
		duplicates, descriptorFlags, descriptorLimit, pipes, fullPipe, recordsInPipe, blockingPipe, pipeInPoller,
	}
}

func fcntl(fd, command, argument int) (int, error) {
	return unix.FcntlInt(uintptr(fd), command, argument)
}

func pipe(flags int) (r, w int) {
	var fds [2]int
	must(unix.Pipe2(fds[:], flags))
	return fds[0], fds[1]
}

// unread returns the result of FIONREAD.
func unread(fd int) (uint32, error) { return unix.IoctlGetUint32(fd, unix.TIOCINQ) }

func duplicates() {
	a := create("f", "0123456789")
	b := get(unix.Dup(a))
	show(write(a, "ab"))
	show(write(b, "cd"))
	show(read(a, 2))
	show(offset(b))
	show(unix.Close(a))
	show(unix.Close(a))
	show(write(a, "closed"))
	show(get(unix.Dup(b)) == a) // the lowest free number
	show(fcntl(b, unix.F_DUPFD, 500))
	show(fcntl(b, unix.F_DUPFD_CLOEXEC, 500))
	show(fcntl(b, unix.F_DUPFD, -1))
	show(unix.Dup3(500, 500, 0))
	show(unix.Dup3(500, 502, unix.O_NONBLOCK))
	show(unix.Dup3(closedFD, 500, 0))
	show(unix.Dup3(500, -1, 0))
	show(unix.Dup(closedFD))
	other := create("g", "")
	show(write(other, "g"))
	show(unix.Dup3(b, other, 0))
	show(write(other, "f"))
	show(tree("."))
}

func descriptorFlags() {
	r, w := pipe(unix.O_CLOEXEC)
	duplicate := get(unix.Dup(r))
	show(fcntl(r, unix.F_GETFD, 0))
	show(fcntl(duplicate, unix.F_GETFD, 0))
	show(fcntl(r, unix.F_SETFD, 0))
	show(fcntl(r, unix.F_GETFD, 0))
	show(fcntl(w, unix.F_GETFL, 0))
	show(fcntl(r, unix.F_SETFL, unix.O_NONBLOCK|unix.O_RDWR))
	show(fcntl(duplicate, unix.F_GETFL, 0))
	show(read(duplicate, 1))
	const setNonblocking = 0x5421
	show(unix.IoctlSetPointerInt(r, setNonblocking, 0))
	show(fcntl(duplicate, unix.F_GETFL, 0))
	show(fcntl(closedFD, unix.F_GETFL, 0))
}

func descriptorLimit() {
	var old unix.Rlimit
	must(unix.Getrlimit(unix.RLIMIT_NOFILE, &old))
	free := get(unix.Dup(0))
	must(unix.Close(free))
	show(unix.Setrlimit(unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: uint64(free + 1), Max: old.Max}))
	defer unix.Setrlimit(unix.RLIMIT_NOFILE, &old)
	show(unix.Pipe(make([]int, 2)))
	show(get(unix.Dup(0)) == free)
	show(unix.Dup(0))
	show(open("f", unix.O_CREAT))
	show(stat("f"))
	show(unix.Socket(unix.AF_INET, unix.SOCK_STREAM, 0))
	show(unix.Dup3(0, free+1, 0))
	show(fcntl(0, unix.F_DUPFD, free+1))
}

func pipes() {
	r, w := pipe(unix.O_NONBLOCK)
	show(unix.Pipe2(make([]int, 2), unix.O_APPEND))
	show(fstat(r))
	show(read(r, 1))
	show(read(r, 0))
	show(events(r), events(w))
	show(write(w, "abc"))
	show(write(w, "def"))
	show(read(r, 2))
	show(unread(r))
	show(events(r), events(w))
	show(write(r, "x"))
	show(read(w, 1))
	show(offset(r))
	show(pread(r, 1, 0))
	show(unix.Pwrite(w, []byte("x"), 0))
	must(unix.Close(w))
	show(events(r))
	show(read(r, 10))
	show(read(r, 10))
	show(events(r))

	r, w = pipe(0)
	must(unix.Close(r))
	show(events(w))
	show(write(w, "x"))
	show(write(w, ""))
}

func fullPipe() {
	r, w := pipe(unix.O_NONBLOCK)
	capacity := get(fcntl(w, unix.F_GETPIPE_SZ, 0))
	show(get(unix.Write(w, pattern(capacity+1))) == capacity)
	show(write(w, "x"))
	show(events(w))
	if os.Getpagesize() != page { // Linux frees a pipe by whole pages, and those of a simulated pipe always have 4 KiB
		return
	}
	get(read(r, 100))
	show(unix.Write(w, pattern(page))) // atomic
	show(events(w))
	get(read(r, page-100))
	show(events(w))
	show(unix.Write(w, pattern(2*page)))
}

// recordsInPipe checks that a read is not short while the pipe has more data.
func recordsInPipe() {
	const record, count = 1000, 50
	r, w := pipe(unix.O_NONBLOCK)
	written := get(unix.Write(w, pattern(record*count))) // a user with many pipes gets small ones
	whole := 0
	for range written / record {
		if len(get(read(r, record))) == record {
			whole++
		}
	}
	show(whole == written/record)
}

func blockingPipe() {
	r, w := pipe(0)
	wait := background(func() string { return describe(read(r, 10)) })
	get(write(w, "wake"))
	show(wait())
	wait = background(func() string { return describe(unix.Write(w, pattern(300_000))) })
	all := make([]byte, 300_000)
	for n := 0; n < len(all); {
		n += get(unix.Read(r, all[n:]))
	}
	show(wait(), all)
	wait = background(func() string { return describe(read(r, 10)) })
	must(unix.Close(w))
	show(wait())

	r, w = pipe(0)
	wait = background(func() string { return describe(get(unix.Write(w, pattern(2<<20))) < 2<<20) })
	await(r, unix.POLLIN)
	must(unix.Close(r))
	show(wait())
}

func pipeInPoller() {
	r, w, err := os.Pipe()
	must(err)
	must(r.SetReadDeadline(time.Now().Add(time.Millisecond)))
	show(r.Read(make([]byte, 1)))
	must(r.SetReadDeadline(time.Time{}))
	wait := background(func() string { defer w.Close(); return describe(w.Write(pattern(1 << 20))) })
	show(io.ReadAll(r))
	show(wait())

	r, w, err = os.Pipe()
	must(err)
	wait = background(func() string { return describe(r.Read(make([]byte, 1))) })
	must(r.Close())
	show(wait())
	show(w.WriteString("x"))
}
