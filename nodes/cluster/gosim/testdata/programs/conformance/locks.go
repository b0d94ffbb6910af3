package main

import "golang.org/x/sys/unix"

func lockCases() []func() {
	return []func(){wholeFileLocks, waitingForLocks, processLocks, rangeLocks, probeForLocks}
}

func wholeFileLocks() {
	const shared, exclusive = unix.LOCK_SH | unix.LOCK_NB, unix.LOCK_EX | unix.LOCK_NB
	a, b := create("f", ""), get(open("f", unix.O_RDONLY))
	show(unix.Flock(a, shared))
	show(unix.Flock(b, shared))
	show(unix.Flock(b, unix.LOCK_UN))
	show(unix.Flock(a, exclusive))
	show(unix.Flock(a, exclusive))
	show(unix.Flock(b, shared))
	show(unix.Flock(b, unix.LOCK_UN))
	show(lock(b, unix.F_OFD_SETLK, unix.F_RDLCK, 0, 0)) // the two kinds are independent
	duplicate := get(unix.Dup(a))
	show(unix.Flock(duplicate, exclusive))
	must(unix.Close(a))
	show(unix.Flock(b, exclusive))
	must(unix.Close(duplicate))
	show(unix.Flock(b, exclusive))
	must(unix.Rename("f", "g"))
	show(unix.Flock(get(open("g", 0)), shared))
	show(unix.Flock(create("f", ""), exclusive))
	show(unix.Flock(get(open(".", 0)), exclusive))
	show(unix.Flock(get(open(".", 0)), exclusive))
	show(unix.Flock(b, 0))
	show(unix.Flock(closedFD, shared))
}

func waitingForLocks() {
	a, b := create("f", ""), get(open("f", unix.O_RDWR))
	must(unix.Flock(a, unix.LOCK_EX))
	wait := background(func() string { return describe(unix.Flock(b, unix.LOCK_EX)) })
	must(unix.Flock(a, unix.LOCK_UN))
	show(wait())
	show(unix.Flock(a, unix.LOCK_SH|unix.LOCK_NB))
	must(lock(a, unix.F_OFD_SETLK, unix.F_WRLCK, 0, 0))
	wait = background(func() string { return describe(lock(b, unix.F_OFD_SETLKW, unix.F_WRLCK, 0, 1)) })
	must(unix.Close(a))
	show(wait())
}

func lock(fd, command int, kind int16, start, length int64) error {
	return unix.FcntlFlock(uintptr(fd), command, &unix.Flock_t{Type: kind, Start: start, Len: length})
}

// conflict returns the type, start and length of a lock that prevents a write lock, and whether this process owns it.
func conflict(fd, command int, start, length int64) (int16, int64, int64, bool, error) {
	l := unix.Flock_t{Type: unix.F_WRLCK, Start: start, Len: length}
	err := unix.FcntlFlock(uintptr(fd), command, &l)
	return l.Type, l.Start, l.Len, int(l.Pid) == unix.Getpid(), err
}

func processLocks() {
	a, b := create("f", ""), get(open("f", unix.O_RDWR))
	show(lock(a, unix.F_SETLK, unix.F_WRLCK, 0, 0))
	show(lock(b, unix.F_SETLK, unix.F_WRLCK, 0, 0))
	show(conflict(b, unix.F_GETLK, 0, 0))
	show(conflict(b, unix.F_OFD_GETLK, 0, 0))
	show(lock(b, unix.F_OFD_SETLK, unix.F_RDLCK, 0, 1))
	must(unix.Close(get(open("f", unix.O_RDONLY)))) // releases all locks of the process
	show(lock(b, unix.F_OFD_SETLK, unix.F_RDLCK, 0, 1))
	show(lock(get(open("f", unix.O_RDONLY)), unix.F_SETLK, unix.F_WRLCK, 5, 1))
	show(lock(get(open("f", unix.O_WRONLY)), unix.F_SETLK, unix.F_RDLCK, 5, 1))
	show(lock(a, unix.F_SETLK, 9, 0, 0))
	show(lock(a, unix.F_SETLK, unix.F_RDLCK, -1, 0))
}

func rangeLocks() {
	const set, test = unix.F_OFD_SETLK, unix.F_OFD_GETLK
	a, b := create("f", ""), get(open("f", unix.O_RDWR))
	show(lock(a, set, unix.F_WRLCK, 10, 10))
	show(lock(b, set, unix.F_WRLCK, 0, 10))
	show(lock(b, set, unix.F_RDLCK, 19, 1))
	show(lock(a, set, unix.F_WRLCK, 20, 10))
	show(conflict(b, test, 15, 1))
	show(lock(a, set, unix.F_UNLCK, 14, 2))
	show(conflict(b, test, 15, 1))
	show(conflict(b, test, 15, 2))
	show(lock(a, set, unix.F_RDLCK, 25, 0))
	show(lock(b, set, unix.F_RDLCK, 1000, 1))
	show(lock(b, set, unix.F_RDLCK, 25, -1))
	show(conflict(b, test, 1<<40, 1))
	must(unix.Close(a))
	show(lock(b, set, unix.F_WRLCK, 0, 0))
}

// probeForLocks tests a pipe for locks, as etcd does with its standard input.
func probeForLocks() {
	r, _ := pipe(0)
	show(conflict(r, unix.F_OFD_GETLK, 0, 0))
	show(conflict(r, unix.F_GETLK, 1, 2))
}
