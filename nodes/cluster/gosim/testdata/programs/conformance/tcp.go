package main

import (
	"fmt"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

func tcpCases() []func() {
	return []func(){
		socketErrors, unconnectedSocket, addressInUse, listening, refused, transfer, receiveFlags, halfClose, readShutdown,
		orderlyClose, closeWithUnreadData, abortiveClose, closedListener, backPressure, blockingSocket, socketTimeouts,
		socketOptions, inheritedOptions, sendingFiles,
	}
}

func loopback(port int) *unix.SockaddrInet4 {
	return &unix.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}, Port: port}
}

func socket(domain, kind int) int  { return get(unix.Socket(domain, kind|unix.SOCK_NONBLOCK, 0)) }
func tcp() int                     { return socket(unix.AF_INET, unix.SOCK_STREAM) }
func address(fd int) unix.Sockaddr { return get(unix.Getsockname(fd)) }
func port(fd int) int              { return address(fd).(*unix.SockaddrInet4).Port }
func same(a, b unix.Sockaddr) bool { return addressName(a) == addressName(b) }

func addressName(a unix.Sockaddr) string {
	switch a := a.(type) {
	case *unix.SockaddrInet4:
		return fmt.Sprint(a.Addr, a.Port)
	case *unix.SockaddrUnix:
		return fmt.Sprintf("%q", a.Name)
	}
	return fmt.Sprint(a)
}

// bound binds a socket to a free port of the loopback address.
func bound(fd int) int {
	must(unix.Bind(fd, loopback(0)))
	return fd
}

func enabled(fd, option int) int {
	must(unix.SetsockoptInt(fd, unix.SOL_SOCKET, option, 1))
	return fd
}

func listens(fd int) int {
	must(unix.Listen(fd, 16))
	return fd
}

func listener() int { return listens(bound(tcp())) }

// dial returns a socket whose connection attempt has ended.
func dial(server int) int {
	fd := tcp()
	if err := unix.Connect(fd, address(server)); err != unix.EINPROGRESS {
		must(err)
	}
	await(fd, unix.POLLOUT)
	return fd
}

func accept(server int) int {
	await(server, unix.POLLIN)
	fd, _, err := unix.Accept4(server, unix.SOCK_NONBLOCK)
	return get(fd, err)
}

func acceptError(server int) error {
	_, _, err := unix.Accept(server)
	return err
}

// connection returns the two nonblocking ends of a TCP connection.
func connection() (client, accepted int) {
	server := listener()
	defer unix.Close(server)
	client, accepted = dial(server), accept(server)
	for _, fd := range []int{client, accepted} {
		must(unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_NODELAY, 1))
	}
	return client, accepted
}

// deliver sends text and waits until all of it has arrived.
func deliver(from, to int, text string) {
	want := get(unread(to)) + uint32(get(write(from, text)))
	until(func() bool { return get(unread(to)) == want })
}

// pendingError returns and clears SO_ERROR.
func pendingError(fd int) error {
	if errno := get(unix.GetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_ERROR)); errno != 0 {
		return unix.Errno(errno)
	}
	return nil
}

func receive(fd, size, flags int) ([]byte, error) {
	b := make([]byte, size)
	n, _, err := unix.Recvfrom(fd, b, flags)
	return b[:min(max(n, 0), size)], err
}

func abort(fd int) {
	must(unix.SetsockoptLinger(fd, unix.SOL_SOCKET, unix.SO_LINGER, &unix.Linger{Onoff: 1}))
	must(unix.Close(fd))
}

func socketErrors() {
	show(unix.Socket(unix.AF_INET, unix.SOCK_STREAM, unix.IPPROTO_UDP))
	show(unix.Socket(unix.AF_INET, unix.SOCK_STREAM|0x100, 0))
	for _, fd := range []int{counter(0, 0), closedFD} {
		show(unix.Listen(fd, 1))
		show(unix.Shutdown(fd, unix.SHUT_WR))
		show(errorOf(unix.Getsockname(fd)))
		show(receive(fd, 1, 0))
	}
	show(raw(unix.SYS_BIND, tcp(), 0, 0))
	show(raw(unix.SYS_BIND, tcp(), 0, 16))
}

func unconnectedSocket() {
	fd := tcp()
	show(fstat(fd))
	show(fcntl(fd, unix.F_GETFL, 0))
	show(events(fd))
	show(addressName(address(fd)))
	show(errorOf(unix.Getpeername(fd)))
	show(read(fd, 1))
	show(write(fd, "x"))
	show(acceptError(fd))
	show(offset(fd))
	show(pread(fd, 1, 0))
	show(unix.Fsync(fd))
	show(unix.Shutdown(fd, 9))
	show(unix.Shutdown(fd, unix.SHUT_RDWR))
}

func addressInUse() {
	plain := bound(tcp())
	show(port(plain) >= 1024)
	show(unix.Bind(plain, loopback(0)))
	show(unix.Bind(tcp(), address(plain)))
	show(unix.Bind(enabled(tcp(), unix.SO_REUSEADDR), address(plain)))

	first, second := bound(enabled(tcp(), unix.SO_REUSEADDR)), enabled(tcp(), unix.SO_REUSEADDR)
	name := address(first)
	show(unix.Bind(second, name))
	show(unix.Listen(first, 1))
	show(unix.Listen(second, 1))
	must(unix.Close(second))
	show(unix.Bind(enabled(tcp(), unix.SO_REUSEADDR), name))

	// The accepted connection keeps the port, also in TIME_WAIT.
	client, accepted := dial(first), accept(first)
	must(unix.Close(first))
	show(unix.Bind(tcp(), name))
	must(unix.Close(accepted))
	await(client, unix.POLLRDHUP)
	must(unix.Close(client))
	show(unix.Bind(tcp(), name))
	restarted := enabled(tcp(), unix.SO_REUSEADDR)
	show(unix.Bind(restarted, name))
	show(unix.Listen(restarted, 1))

	shared, sharing := listens(bound(enabled(tcp(), unix.SO_REUSEPORT))), enabled(tcp(), unix.SO_REUSEPORT)
	show(unix.Bind(sharing, address(shared)))
	show(unix.Listen(sharing, 1))
	show(unix.Bind(tcp(), address(shared)))
}

func listening() {
	server := listener()
	show(unix.Listen(server, 32))
	show(events(server))
	show(acceptError(server))
	show(read(server, 1))
	show(write(server, "x"))
	show(unread(server))
	show(unix.Connect(server, address(server)))
	show(unix.GetsockoptInt(server, unix.SOL_SOCKET, unix.SO_ACCEPTCONN))
	client := dial(server)
	await(server, unix.POLLIN)
	show(events(server), events(client), pendingError(client))
	show(unix.Connect(client, address(server)))
	show(unix.Connect(client, address(server)))
	show(unix.Listen(client, 1))
	show(write(client, "early"))
	show(raw(unix.SYS_ACCEPT4, server, 0, 0, 1))
	accepted, peer, err := unix.Accept(server)
	must(err)
	show(fcntl(accepted, unix.F_GETFL, 0))
	show(same(peer, address(client)), same(address(accepted), address(server)))
	show(same(get(unix.Getpeername(client)), address(server)))
	show(receive(accepted, 5, unix.MSG_WAITALL))

	// A connection stays in the queue after its client has closed it.
	client = dial(server)
	get(write(client, "gone"))
	must(unix.Close(client))
	accepted = accept(server)
	await(accepted, unix.POLLRDHUP)
	show(read(accepted, 10))
}

func refused() {
	silent := bound(tcp())
	fd := dial(silent)
	await(fd, unix.POLLHUP)
	show(events(fd))
	show(pendingError(fd))
	show(pendingError(fd))
	show(events(fd))
	show(errorOf(unix.Getpeername(fd)))
	show(write(fd, "x"))
	show(read(dial(silent), 1))
	show(write(dial(silent), "x"))
	show(unix.Connect(dial(silent), address(silent)))
	blocking := get(unix.Socket(unix.AF_INET, unix.SOCK_STREAM, 0))
	show(unix.Connect(blocking, address(silent)))
	show(unix.Connect(blocking, address(listens(silent))))
}

func transfer() {
	a, b := connection()
	show(read(b, 1))
	show(read(b, 0))
	show(write(a, ""))
	deliver(a, b, "abc")
	deliver(a, b, "def")
	show(events(a), events(b))
	show(read(b, 4))
	show(unread(b))
	show(read(b, 4))
	show(read(b, 4))
	show(unix.Writev(b, [][]byte{[]byte("gh"), nil, []byte("i")}))
	show(unix.SendmsgBuffers(b, [][]byte{[]byte("j"), []byte("k")}, nil, nil, unix.MSG_NOSIGNAL))
	until(func() bool { return get(unread(a)) == 5 })
	first, second := make([]byte, 1), make([]byte, 6)
	show(unix.Readv(a, [][]byte{first, second}))
	show(first, second)
	duplicate := get(unix.Dup(a))
	must(unix.Close(a))
	deliver(duplicate, b, "open")
	show(events(b))
}

func receiveFlags() {
	a, b := connection()
	must(unix.SetNonblock(b, false))
	show(receive(b, 1, unix.MSG_DONTWAIT))
	deliver(a, b, "abc")
	show(receive(b, 2, unix.MSG_PEEK))
	show(read(b, 1))
	show(receive(b, 9, unix.MSG_PEEK))
	wait := background(func() string { return describe(receive(b, 5, unix.MSG_WAITALL)) })
	get(write(a, "defg"))
	show(wait())
	wait = background(func() string { return describe(receive(b, 5, unix.MSG_WAITALL)) })
	must(unix.Close(a))
	show(wait())
}

func halfClose() {
	a, b := connection()
	get(write(a, "last"))
	show(unix.Shutdown(a, unix.SHUT_WR))
	show(write(a, "x"))
	await(b, unix.POLLRDHUP)
	show(events(a), events(b))
	show(read(b, 10))
	show(read(b, 10))
	deliver(b, a, "reply")
	show(unix.Shutdown(b, unix.SHUT_WR))
	await(a, unix.POLLRDHUP)
	show(events(a), events(b))
	show(read(a, 10))
	show(read(a, 10))
	until(func() bool { return errorOf(unix.Getpeername(a)) != nil })
	show(unix.Shutdown(a, unix.SHUT_RDWR))
}

func readShutdown() {
	a, b := connection()
	deliver(a, b, "before")
	show(unix.Shutdown(b, unix.SHUT_RD))
	show(events(a), events(b))
	show(read(b, 10))
	show(read(b, 10))
	deliver(a, b, "after")
	show(read(b, 10))
	show(unix.Shutdown(b, unix.SHUT_WR))
	await(a, unix.POLLRDHUP)
	show(write(a, "resets"))
	await(a, unix.POLLHUP)
	show(pendingError(a))
	show(pendingError(b))
}

func orderlyClose() {
	a, b := connection()
	get(write(a, "bye"))
	must(unix.Close(a))
	await(b, unix.POLLRDHUP)
	show(events(b))
	show(write(b, "resets"))
	await(b, unix.POLLHUP)
	show(events(b))
	show(read(b, 10))
	show(read(b, 10))
	show(write(b, "x"))
	show(events(b))
	show(write(b, "x"))
}

func closeWithUnreadData() {
	a, b := connection()
	deliver(a, b, "unread")
	deliver(b, a, "queued")
	must(unix.Close(b))
	await(a, unix.POLLHUP)
	show(events(a))
	show(read(a, 10))
	show(read(a, 10))
	show(read(a, 10))
	show(write(a, "x"))
	show(events(a))
}

func abortiveClose() {
	a, b := connection()
	abort(b)
	await(a, unix.POLLHUP)
	show(errorOf(unix.Getpeername(a)))
	show(write(a, "x"))
	show(write(a, "x"))
	show(read(a, 1))
	show(unix.Shutdown(a, unix.SHUT_WR))

	server := listener()
	client := dial(server)
	await(server, unix.POLLIN)
	abort(client)
	accepted := accept(server)
	await(accepted, unix.POLLHUP)
	show(read(accepted, 1))
}

func closedListener() {
	server := listener()
	client := dial(server)
	await(server, unix.POLLIN)
	must(unix.Close(server))
	await(client, unix.POLLHUP)
	show(read(client, 1))

	server = listener()
	must(unix.SetNonblock(server, false))
	wait := background(func() string { return describe(acceptError(server)) })
	show(unix.Shutdown(server, unix.SHUT_RD))
	show(wait())
}

// fill writes a pattern until the socket has no room, and returns the bytes that it accepted.
func fill(fd int) []byte {
	const limit = 256 << 20
	var sent []byte
	for chunk := pattern(100_003); len(sent) < limit; {
		n, err := unix.Write(fd, chunk)
		if err == unix.EAGAIN {
			return sent
		}
		sent = append(sent, chunk[:get(n, err)]...)
	}
	panic("the buffers have no limit")
}

// drain reads until the end of the stream.
func drain(fd int) (all []byte, err error) {
	for chunk := make([]byte, 1<<18); ; {
		await(fd, unix.POLLIN)
		n, err := unix.Read(fd, chunk)
		if n <= 0 {
			return all, err
		}
		all = append(all, chunk[:n]...)
	}
}

func backPressure() {
	a, b := connection()
	sent := fill(a)
	must(unix.Close(a)) // the kernel still sends the data
	show(len(sent) > 0, string(get(drain(b))) == string(sent))

	a, b = connection()
	fill(a)
	await(b, unix.POLLIN)
	must(unix.Close(b))
	await(a, unix.POLLHUP)
	show(write(a, "x"))
}

func blockingSocket() {
	server := listener()
	must(unix.SetNonblock(server, false))
	wait := background(func() string {
		fd, _, err := unix.Accept(server)
		return describe(drain(get(fd, err)))
	})
	client := get(unix.Socket(unix.AF_INET, unix.SOCK_STREAM, 0))
	show(unix.Connect(client, address(server)))
	show(unix.Write(client, pattern(10<<20)))
	show(unix.Shutdown(client, unix.SHUT_WR))
	show(wait())
	wait = background(func() string { return describe(read(client, 1)) })
	_ = unix.Shutdown(client, unix.SHUT_RD)
	show(wait())
}

func socketTimeouts() {
	timeout := unix.NsecToTimeval(int64(20 * time.Millisecond)) // a whole number of ticks
	a, _ := connection()
	server := listener()
	for _, fd := range []int{a, server} {
		must(unix.SetNonblock(fd, false))
		show(unix.SetsockoptTimeval(fd, unix.SOL_SOCKET, unix.SO_RCVTIMEO, &timeout))
	}
	show(unix.GetsockoptTimeval(a, unix.SOL_SOCKET, unix.SO_RCVTIMEO))
	show(lasts(func(time.Duration) { show(read(a, 1)) }))
	show(lasts(func(time.Duration) { show(acceptError(server)) }))
	show(unix.SetsockoptTimeval(a, unix.SOL_SOCKET, unix.SO_SNDTIMEO, &timeout))
	show(len(fill(a)) > 0)
}

func socketOptions() {
	const sock, proto = unix.SOL_SOCKET, unix.IPPROTO_TCP
	fd := tcp()
	for _, o := range [][2]int{
		{sock, unix.SO_TYPE}, {sock, unix.SO_DOMAIN}, {sock, unix.SO_PROTOCOL}, {sock, unix.SO_ACCEPTCONN},
		{sock, unix.SO_REUSEADDR}, {sock, unix.SO_KEEPALIVE}, {proto, unix.TCP_NODELAY}, {proto, unix.TCP_USER_TIMEOUT},
	} {
		showAs(o)(unix.GetsockoptInt(fd, o[0], o[1]))
	}
	for _, o := range [][3]int{
		{sock, unix.SO_REUSEADDR, 5}, {sock, unix.SO_KEEPALIVE, 5}, {sock, unix.SO_BROADCAST, 1}, {sock, unix.SO_TYPE, 2},
		{sock, unix.SO_RCVBUF, 50_000}, {sock, unix.SO_SNDBUF, 50_000}, {proto, unix.TCP_NODELAY, 5},
		{proto, unix.TCP_KEEPIDLE, 15}, {proto, unix.TCP_KEEPIDLE, 0}, {proto, unix.TCP_KEEPIDLE, 32768},
		{proto, unix.TCP_KEEPINTVL, 3}, {proto, unix.TCP_KEEPINTVL, 0}, {proto, unix.TCP_KEEPCNT, 4},
		{proto, unix.TCP_KEEPCNT, 128}, {proto, unix.TCP_USER_TIMEOUT, 2500}, {proto, unix.TCP_USER_TIMEOUT, -1},
		{proto, unix.TCP_QUICKACK, 1}, {unix.IPPROTO_IP, unix.IP_TOS, 16}, {unix.IPPROTO_IP, unix.IP_TTL, 9},
	} {
		showAs("set", o)(unix.SetsockoptInt(fd, o[0], o[1], o[2]))
		showAs("get", o)(unix.GetsockoptInt(fd, o[0], o[1]))
	}
	show(unix.SetsockoptByte(fd, sock, unix.SO_KEEPALIVE, 1))
	show(unix.SetsockoptLinger(fd, sock, unix.SO_LINGER, &unix.Linger{Onoff: 2, Linger: 7}))
	show(unix.GetsockoptLinger(fd, sock, unix.SO_LINGER))
	a, _ := connection()
	show(get(unix.GetsockoptTCPInfo(a, proto, unix.TCP_INFO)).State)
}

func inheritedOptions() {
	server := enabled(enabled(tcp(), unix.SO_KEEPALIVE), unix.SO_REUSEADDR)
	must(unix.SetsockoptInt(server, unix.IPPROTO_TCP, unix.TCP_NODELAY, 1))
	dial(listens(bound(server)))
	accepted := accept(server)
	show(unix.GetsockoptInt(accepted, unix.SOL_SOCKET, unix.SO_KEEPALIVE))
	show(unix.GetsockoptInt(accepted, unix.SOL_SOCKET, unix.SO_REUSEADDR))
	show(unix.GetsockoptInt(accepted, unix.IPPROTO_TCP, unix.TCP_NODELAY))
	show(unix.GetsockoptInt(accepted, unix.SOL_SOCKET, unix.SO_ACCEPTCONN))
}

func sendingFiles() {
	a, b := connection()
	must(os.WriteFile("f", pattern(1000), 0o644))
	at := int64(10)
	get(write(a, "header"))
	show(unix.Sendfile(a, get(open("f", 0)), &at, 2000))
	get(write(a, "trailer"))
	must(unix.Close(a))
	show(drain(b))
}
