package main

import "golang.org/x/sys/unix"

func udpCases() []func() {
	return []func(){udpErrors, datagrams, connectedUDP, unreachablePort, fullReceiveBuffer, segmentedDatagrams}
}

func udp() int { return bound(socket(unix.AF_INET, unix.SOCK_DGRAM)) }

// sendTo sends a datagram, and waits until the receiver has one.
func sendTo(from, to int, data []byte) {
	must(unix.Sendto(from, data, 0, address(to)))
	await(to, unix.POLLIN)
}

// message returns the length, the data and the flags of the result of recvmsg.
func message(fd, size, flags int) (int, []byte, int, error) {
	b := make([]byte, size)
	n, _, returned, _, err := unix.Recvmsg(fd, b, nil, flags)
	return n, b[:min(max(n, 0), size)], returned, err
}

func udpErrors() {
	fd := udp()
	show(events(fd))
	show(read(fd, 1))
	show(write(fd, "x"))
	show(unix.Listen(fd, 1))
	show(acceptError(fd))
	show(errorOf(unix.Getpeername(fd)))
	show(unix.Bind(fd, loopback(0)))
	show(unix.Bind(socket(unix.AF_INET, unix.SOCK_DGRAM), address(fd)))
	show(unix.Sendto(fd, make([]byte, 65508), 0, address(fd)))
	show(unix.Sendto(fd, nil, 0, loopback(0)))
	show(unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_NODELAY, 1))
	show(unix.Shutdown(fd, unix.SHUT_WR))
}

func datagrams() {
	a, b := udp(), udp()
	sendTo(a, b, []byte("first"))
	show(events(b))
	show(unread(b))
	show(message(b, 2, unix.MSG_PEEK))
	show(message(b, 2, unix.MSG_PEEK|unix.MSG_TRUNC))
	show(read(b, 0))
	show(message(b, 3, 0))
	show(read(b, 10))
	sendTo(a, b, nil)
	n, from, err := unix.Recvfrom(b, make([]byte, 1), 0)
	show(n, same(from, address(a)), err)
	sendTo(a, b, pattern(65507))
	show(read(b, 1<<16))
	sendTo(b, b, []byte("self"))
	show(read(b, 10))
	must(unix.SetNonblock(b, false))
	wait := background(func() string { return describe(read(b, 10)) })
	show(unix.SendmsgBuffers(a, [][]byte{[]byte("one"), []byte("two")}, nil, address(b), 0))
	show(wait())
}

// segmentedDatagrams sends several datagrams with one call, as QUIC libraries do.
func segmentedDatagrams() {
	a, b := udp(), udp()
	receive := func(count int) {
		for range count {
			await(b, unix.POLLIN)
			show(read(b, 10))
		}
	}
	show(unix.GetsockoptInt(a, unix.SOL_UDP, unix.UDP_SEGMENT))
	show(unix.SetsockoptInt(a, unix.SOL_UDP, unix.UDP_GRO, 1))
	show(unix.SetsockoptInt(a, unix.SOL_UDP, unix.UDP_SEGMENT, 1<<16))
	show(unix.SetsockoptInt(a, unix.SOL_UDP, unix.UDP_SEGMENT, 3))
	show(unix.Sendto(a, make([]byte, 3000), 0, address(b)))
	show(unix.Sendto(a, []byte("abcdefg"), 0, address(b)))
	receive(3)
	sizeFive := []byte{18, 8: unix.SOL_UDP, 12: unix.UDP_SEGMENT, 16: 5, 23: 0} // a struct cmsghdr and its data
	show(unix.SendmsgN(a, []byte("abcdefg"), sizeFive, address(b), 0))
	receive(2)
	show(read(b, 10))
}

func connectedUDP() {
	a, b, stranger := udp(), udp(), udp()
	show(unix.Connect(a, address(b)))
	show(same(get(unix.Getpeername(a)), address(b)))
	show(unix.Writev(a, [][]byte{[]byte("one"), []byte("two")}))
	await(b, unix.POLLIN)
	show(read(b, 10))
	must(unix.Sendto(stranger, []byte("dropped"), 0, address(a)))
	sendTo(b, a, []byte("reply"))
	show(read(a, 10))
	sendTo(a, stranger, []byte("other"))
	show(read(stranger, 10))
	show(unix.Shutdown(a, unix.SHUT_WR))
	show(write(a, "x"))
}

func unreachablePort() {
	a, deaf := udp(), udp()
	must(unix.Connect(deaf, address(deaf))) // it keeps the port from other programs, but does not receive from a
	must(unix.Connect(a, address(deaf)))
	for i, next := range []func() error{
		func() error { return errorOf(read(a, 1)) },
		func() error { return errorOf(write(a, "x")) },
		func() error { return pendingError(a) },
	} {
		get(write(a, "x"))
		await(a, unix.POLLERR)
		showAs(i)(events(a))
		showAs(i)(next())
		showAs(i)(read(a, 1))
	}
}

func fullReceiveBuffer() {
	const sent = 100
	a, b := udp(), udp()
	must(unix.SetsockoptInt(b, unix.SOL_SOCKET, unix.SO_RCVBUF, 4096))
	for range sent {
		sendTo(a, b, pattern(1000))
	}
	received := 0
	for errorOf(read(b, 1000)) == nil {
		received++
	}
	show(received > 0, received < sent)
}
