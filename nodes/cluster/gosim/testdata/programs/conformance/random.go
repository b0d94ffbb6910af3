package main

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path"
	"strings"

	"golang.org/x/sys/unix"
)

// seeded returns a case for each seed. The seeds are the program's own, so each run makes the same calls.
func seeded(count uint64, calls func(*rand.Rand)) (cases []func()) {
	for seed := range count {
		cases = append(cases, func() { calls(rand.New(rand.NewPCG(seed, 0))) })
	}
	return cases
}

func pick[T any](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }

func randomText(r *rand.Rand, size int) string {
	b := make([]byte, size)
	for i := range b {
		b[i] = byte('a' + r.IntN(26))
	}
	return string(b)
}

// closeAll closes the descriptors of slots. An empty slot has closedFD.
func closeAll(slots []int) {
	for _, fd := range slots {
		_ = unix.Close(fd)
	}
}

// randomPath returns one of a few paths, so that calls often meet. No path leads out of the working directory.
func randomPath(r *rand.Rand) string {
	parent := pick(r, "", "", "", "", "a/", "d/", "d/", "d/a/")
	return parent + pick(r, "a", "b", "c", "d") + pick(r, "/", "", "", "", "", "", "", "")
}

func randomFileCalls(r *rand.Rand) {
	slots := []int{closedFD, closedFD, closedFD}
	defer closeAll(slots)
	must(os.Mkdir("d", 0o755))
	for range 200 {
		if slot := r.IntN(len(slots)); r.IntN(5) < 2 {
			randomPathCall(r)
		} else if slots[slot] == closedFD || r.IntN(12) == 0 {
			_ = unix.Close(slots[slot])
			slots[slot] = randomOpen(r, slot)
		} else {
			randomDescriptorCall(r, slot, slots[slot])
		}
	}
	show(tree("."))
}

// randomOpen returns a descriptor of a regular file, or closedFD.
func randomOpen(r *rand.Rand, slot int) int {
	name := randomPath(r)
	flags := pick(r, unix.O_RDONLY, unix.O_WRONLY, unix.O_RDWR, unix.O_RDWR, unix.O_RDWR) |
		pick(r, 0, unix.O_CREAT, unix.O_CREAT, unix.O_CREAT|unix.O_EXCL) |
		pick(r, 0, 0, 0, unix.O_APPEND, unix.O_TRUNC, unix.O_NOFOLLOW)
	if name[len(name)-1] == '/' {
		flags &^= unix.O_CREAT // the error depends on the version of Linux
	}
	fd, err := open(name, flags)
	showAs("open", slot, name, fmt.Sprintf("%#x", flags))(err)
	if err != nil {
		return closedFD
	}
	if get(os.Stat(name)).IsDir() { // its offsets depend on the file system
		must(unix.Close(fd))
		return closedFD
	}
	return fd
}

// rename renames a file. A rename to the file's own directory, with a trailing slash, may fail for two reasons. The order
// in which Linux tests them depends on its version.
func rename(from, to string) any {
	err := unix.Rename(from, to)
	hasSlash := strings.HasSuffix(from, "/") || strings.HasSuffix(to, "/")
	if hasSlash && strings.HasPrefix(path.Clean(from), path.Clean(to)+"/") {
		return oneOf(err, unix.ENOTEMPTY, unix.EEXIST, unix.ENOTDIR)
	}
	return notEmpty(err)
}

func randomPathCall(r *rand.Rand) {
	name, other := randomPath(r), randomPath(r)
	switch r.IntN(12) {
	case 0:
		showAs("mkdir", name)(unix.Mkdir(name, 0o755))
	case 1:
		showAs("rmdir", name)(notEmpty(unix.Rmdir(name)))
	case 2, 3:
		showAs("unlink", name)(unix.Unlink(name))
	case 4, 5, 6:
		showAs("rename", name, other)(rename(name, other))
	case 7:
		showAs("link", name, other)(unix.Link(name, other))
	case 8:
		showAs("symlink", name, other)(unix.Symlink(name, other))
	case 9:
		size := r.Int64N(3 * page)
		showAs("truncate", name, size)(unix.Truncate(name, size))
	case 10:
		showAs("lstat", name)(lstat(name))
	case 11:
		showAs("read", name)(os.ReadFile(name))
	}
}

func randomDescriptorCall(r *rand.Rand, slot, fd int) {
	size, at := pick(r, 0, 1, 7, 511, 513, page, 2*page+1), pick(r, 0, 3, 512, page-1, page, 5*page+9, r.Int64N(2*page))
	switch r.IntN(12) {
	case 0, 1:
		showAs("write", slot, size)(write(fd, randomText(r, size)))
	case 2, 3:
		showAs("pwrite", slot, size, at)(unix.Pwrite(fd, []byte(randomText(r, size)), at))
	case 4:
		showAs("read", slot, size)(read(fd, size))
	case 5:
		showAs("pread", slot, size, at)(pread(fd, size, at))
	case 6:
		at, whence := at*pick(r, int64(1), 1, -1), r.IntN(3)
		showAs("lseek", slot, at, whence)(unix.Seek(fd, at, whence))
	case 7:
		showAs("ftruncate", slot, at)(unix.Ftruncate(fd, at))
	case 8:
		mode := pick[uint32](r, 0, unix.FALLOC_FL_KEEP_SIZE, unix.FALLOC_FL_KEEP_SIZE|unix.FALLOC_FL_PUNCH_HOLE)
		showAs("fallocate", slot, mode, at, size)(unix.Fallocate(fd, mode, at, int64(size)))
	case 9:
		showAs("fstat", slot)(fstat(fd))
	case 10:
		how := pick(r, unix.LOCK_SH, unix.LOCK_EX, unix.LOCK_UN)
		showAs("flock", slot, how)(unix.Flock(fd, how|unix.LOCK_NB))
	case 11:
		showAs("pread", slot, "all")(pread(fd, 1<<17, 0))
	}
}

// randomObservation makes a call on a socket that sends nothing.
func randomObservation(r *rand.Rand, end, fd int) {
	switch size := pick(r, 1, 5, 100); r.IntN(7) {
	case 0, 1, 2:
		showAs("read", end, size)(read(fd, size))
	case 3:
		showAs("peek", end, size)(receive(fd, size, unix.MSG_PEEK))
	case 4, 5:
		showAs("poll", end)(events(fd))
	case 6:
		showAs("SO_ERROR", end)(pendingError(fd))
	}
}

// randomTCPCalls makes calls on both ends of a connection. After each call it waits for the effect on the other end.
func randomTCPCalls(r *rand.Rand) {
	a, b := connection()
	ends := []int{a, b}
	defer closeAll(ends)
	var shut [2]bool
	for range 40 {
		end := r.IntN(2)
		fd, peer := ends[end], ends[1-end]
		switch choice := r.IntN(20); {
		case fd == closedFD:
		case choice < 6:
			text := randomText(r, 1+r.IntN(12))
			before, _ := unread(peer)
			n, err := write(fd, text)
			if showAs("write", end, text)(n, err); err == nil && peer == closedFD {
				await(fd, unix.POLLHUP)
			} else if err == nil {
				until(func() bool { return get(unread(peer)) == before+uint32(n) })
			}
		case choice == 6 && !shut[end] && peer != closedFD:
			shut[end] = true
			showAs("shutdown", end)(unix.Shutdown(fd, unix.SHUT_WR))
			await(peer, unix.POLLRDHUP)
		case choice == 7 && peer != closedFD:
			effect := int16(unix.POLLHUP)
			if r.IntN(3) == 0 {
				abort(fd)
				showAs("abort", end)()
			} else {
				if get(unread(fd)) == 0 {
					effect = unix.POLLRDHUP
				}
				showAs("close", end)(unix.Close(fd))
			}
			ends[end] = closedFD
			await(peer, effect)
		default:
			randomObservation(r, end, fd)
		}
	}
}

// randomUnixCalls makes calls on a pair of Unix sockets. Each call has its effect before it returns.
func randomUnixCalls(r *rand.Rand) {
	kind := pick(r, unix.SOCK_STREAM, unix.SOCK_STREAM, unix.SOCK_SEQPACKET, unix.SOCK_DGRAM)
	show(kind)
	a, b := socketPair(kind)
	ends := []int{a, b}
	defer closeAll(ends)
	for range 40 {
		end := r.IntN(2)
		switch fd, choice := ends[end], r.IntN(24); {
		case fd == closedFD:
		case choice < 7:
			text := randomText(r, r.IntN(12))
			n, err := write(fd, text)
			if kind == unix.SOCK_DGRAM { // versions of Linux check for a peer and for a shutdown in different orders
				showAs("write", end, text)(max(n, 0), oneOf(err, unix.EPIPE, unix.ENOTCONN))
			} else {
				showAs("write", end, text)(n, err)
			}
		case choice == 7:
			how := r.IntN(3)
			showAs("shutdown", end, how)(unix.Shutdown(fd, how))
		case choice == 8:
			showAs("close", end)(unix.Close(fd))
			ends[end] = closedFD
		default:
			randomObservation(r, end, fd)
		}
	}
}

// randomEpollCalls changes event counters, the ends of a pipe, and the interests of an epoll instance in them.
func randomEpollCalls(r *rand.Rand) {
	ep := epoll()
	defer unix.Close(ep)
	reader, writer := pipe(unix.O_NONBLOCK)
	slots := []int{counter(0, unix.EFD_NONBLOCK), counter(0, unix.EFD_NONBLOCK|unix.EFD_SEMAPHORE), reader, writer}
	defer closeAll(slots)
	for range 150 {
		slot := r.IntN(len(slots))
		switch fd, choice := slots[slot], r.IntN(60); {
		case choice < 15:
			operation := pick(r,
				unix.EPOLL_CTL_ADD, unix.EPOLL_CTL_ADD, unix.EPOLL_CTL_MOD, unix.EPOLL_CTL_MOD, unix.EPOLL_CTL_DEL)
			wanted := pick[uint32](r, 0, unix.EPOLLIN, unix.EPOLLIN, unix.EPOLLOUT, unix.EPOLLIN|unix.EPOLLOUT) |
				pick[uint32](r, 0, unix.EPOLLET, unix.EPOLLONESHOT)
			showAs("control", operation, slot, fmt.Sprintf("%#x", wanted))(control(ep, operation, fd, wanted, int32(slot)))
		case choice < 27:
			showAs("write", slot)(add(fd, 2))
		case choice < 39:
			showAs("read", slot)(take(fd))
		case choice == 39:
			showAs("close", slot)(unix.Close(fd))
			slots[slot] = closedFD
		case choice < 44:
			showAs("poll")(events(ep))
		default:
			showAs("wait")(ready(ep, 0))
		}
	}
}
