package main

import (
	"os"
	"os/signal"

	"golang.org/x/sys/unix"
)

func sendRights(fd int, text string, fds ...int) error {
	return unix.Sendmsg(fd, []byte(text), unix.UnixRights(fds...), nil, 0)
}

// receiveRights shows the data, the number of descriptors and the flags of a message, and returns the descriptors.
func receiveRights(fd, size, controlSize, flags int) (fds []int) {
	data, control := make([]byte, size), make([]byte, controlSize)
	n, controlLength, result, _, err := unix.Recvmsg(fd, data, control, flags)
	for _, m := range get(unix.ParseSocketControlMessage(control[:controlLength])) {
		fds = append(fds, get(unix.ParseUnixRights(&m))...)
	}
	showAs(position(2))(err, data[:max(n, 0)], len(fds), controlLength, result)
	return fds
}

func passDescriptors() {
	for _, kind := range []int{unix.SOCK_STREAM, unix.SOCK_DGRAM, unix.SOCK_SEQPACKET} {
		a, b := socketPair(kind)
		r, w := pipe(unix.O_NONBLOCK)
		show(sendRights(a, "x", closedFD))
		show(sendRights(a, "x", make([]int, 254)...))
		show(sendRights(a, "x", w, r))
		peeked := receiveRights(b, 10, 100, unix.MSG_PEEK)
		fds := receiveRights(b, 10, 100, unix.MSG_CMSG_CLOEXEC)
		show(write(fds[0], "through the copy"))
		show(read(peeked[1], 100))
		show(get(unix.FcntlInt(uintptr(peeked[0]), unix.F_GETFD, 0)), get(unix.FcntlInt(uintptr(fds[0]), unix.F_GETFD, 0)))
		for _, controlSize := range []int{0, 16, 20, 24, 28} {
			must(sendRights(a, "y", r, r, r))
			receiveRights(b, 10, controlSize, 0)
		}
	}
}

func descriptorsInStream() {
	a, b := socketPair(unix.SOCK_STREAM)
	show(sendRights(a, "", 0))
	get(write(a, "ab"))
	must(sendRights(a, "cd", 0))
	must(sendRights(a, "efg", 0, 0))
	get(write(a, "hi"))
	for _, size := range []int{1, 10, 1, 10, 10} {
		receiveRights(b, size, 100, 0)
	}
}

// descriptorsInFlight checks that a message keeps a file open until the message is read or lost.
func descriptorsInFlight() {
	for _, end := range []func(fd int) error{
		unix.Close,
		func(fd int) error { return errorOf(read(fd, 1)) },
		func(fd int) error { _, _, err := unix.Recvfrom(fd, make([]byte, 1), 0); return err },
	} {
		a, b := socketPair(unix.SOCK_STREAM)
		r, w := pipe(unix.O_NONBLOCK)
		must(sendRights(a, "x", w))
		must(unix.Close(w))
		show(read(r, 1))
		must(end(b))
		show(read(r, 1))
	}
}

func peerCredentials() {
	server, client := local(), local()
	own := unix.Ucred{Pid: int32(os.Getpid()), Uid: uint32(os.Geteuid()), Gid: uint32(os.Getegid())}
	peer := func(fd int) unix.Ucred { return *get(unix.GetsockoptUcred(fd, unix.SOL_SOCKET, unix.SO_PEERCRED)) }
	show(peer(client))
	must(unix.Bind(server, named("s")))
	must(unix.Listen(server, 1))
	must(unix.Connect(client, named("s")))
	a, _ := socketPair(unix.SOCK_DGRAM)
	show(peer(server) == own, peer(client) == own, peer(accept(server)) == own, peer(a) == own)
}

func signalOnInput() {
	c := notify(unix.SIGIO)
	defer signal.Stop(c)
	a, b := socketPair(unix.SOCK_STREAM)
	show(unix.FcntlInt(uintptr(b), unix.F_SETOWN, os.Getpid()))
	show(get(unix.FcntlInt(uintptr(b), unix.F_GETOWN, 0)) == os.Getpid())
	show(unix.FcntlInt(uintptr(b), unix.F_SETFL, unix.O_ASYNC))
	show(unix.FcntlInt(uintptr(b), unix.F_GETFL, 0))
	get(write(a, "x"))
	show(<-c)
}
