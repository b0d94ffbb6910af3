package main

// The scenarios of this file use only loopback and the working directory, and also pass on Linux.

import (
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"syscall"
	"time"
)

func settle() { time.Sleep(20 * time.Millisecond) }

func pair(network, address string) (client, server net.Conn) {
	listener := must(net.Listen(network, address))
	defer listener.Close()
	client = must(net.Dial(network, listener.Addr().String()))
	return client, must(listener.Accept())
}

func read(c net.Conn) (string, error) {
	b := make([]byte, 8)
	n, err := c.Read(b)
	return string(b[:max(n, 0)]), err
}

func write(c net.Conn, text string) error { return errorOf(io.WriteString(c, text)) }

// stream checks back-pressure, shutdown and resets.
func stream(network, address string) {
	a, b := pair(network, address)
	check(a.SetWriteDeadline(time.Now().Add(time.Second)))
	written, err := a.Write(make([]byte, 16<<20))
	fails(err, os.ErrDeadlineExceeded)
	check(a.SetWriteDeadline(time.Time{}))
	go func() {
		must(a.Write(make([]byte, 4<<20)))
		check(a.(interface{ CloseWrite() error }).CloseWrite())
	}()
	equal(must(io.Copy(io.Discard, b)), fmt.Sprint(written+4<<20))
	check(write(b, "reply"))
	equal(must(read(a)), "reply")
	fails(write(a, "late"), syscall.EPIPE)

	a, b = pair(network, address)
	check(write(a, "unread"))
	check(write(b, "last"))
	settle()
	check(b.Close())
	settle()
	equal(must(read(a)), "last")
	fails(errorOf(read(a)), syscall.ECONNRESET)
	fails(errorOf(read(a)), io.EOF)
	fails(write(a, "x"), syscall.EPIPE)
}

func tcp() {
	const anyPort = "127.0.0.1:0"
	stream("tcp", anyPort)
	reusePort()

	a, b := pair("tcp", anyPort)
	go func(b net.Conn) { // io.Copy uses splice
		must(io.Copy(b, b))
		check(b.Close())
	}(b)
	go func(a net.Conn) {
		must(a.Write(make([]byte, 1<<20)))
		check(a.(*net.TCPConn).CloseWrite())
	}(a)
	equal(len(must(io.ReadAll(a))), "1048576")

	a, b = pair("tcp", anyPort)
	check(b.Close())
	fails(errorOf(read(a)), io.EOF)
	check(write(a, "the first write after a close succeeds"))
	settle()
	fails(write(a, "x"), syscall.EPIPE)

	a, b = pair("tcp", anyPort)
	check(b.(*net.TCPConn).SetLinger(0))
	check(b.Close())
	fails(errorOf(read(a)), syscall.ECONNRESET)
	fails(errorOf(net.Dial("tcp", a.RemoteAddr().String())), syscall.ECONNREFUSED)

	a, b = pair("tcp", anyPort)
	check(b.Close())
	settle()
	check(a.Close())
	inTimeWait := &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}, Port: b.LocalAddr().(*net.TCPAddr).Port}
	fails(syscall.Bind(must(syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0)), inTimeWait), syscall.EADDRINUSE)
	listener := must(net.Listen("tcp", b.LocalAddr().String())) // Go sets SO_REUSEADDR
	fails(errorOf(net.Listen("tcp", b.LocalAddr().String())), syscall.EADDRINUSE)

	a = must(net.Dial("tcp", listener.Addr().String()))
	check(listener.Close())
	fails(errorOf(read(a)), syscall.ECONNRESET)
}

// reusePort checks that listeners with SO_REUSEPORT share the connections.
func reusePort() {
	const soReusePort = 15
	config := net.ListenConfig{Control: func(_, _ string, c syscall.RawConn) error {
		return c.Control(func(fd uintptr) { check(syscall.SetsockoptInt(int(fd), syscall.SOL_SOCKET, soReusePort, 1)) })
	}}
	first := must(config.Listen(context.Background(), "tcp", "127.0.0.1:0"))
	second := must(config.Listen(context.Background(), "tcp", first.Addr().String()))
	for range 30 {
		must(net.Dial("tcp", first.Addr().String()))
	}
	must(first.Accept())
	must(second.Accept())
}

func udp() {
	server := must(net.ListenUDP("udp", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)}))
	client := must(net.Dial("udp", server.LocalAddr().String()))
	fails(errorOf(client.Write(make([]byte, 65508))), syscall.EMSGSIZE)
	check(write(client, "longer than the buffer"))
	check(write(client, ""))
	check(must(server.SyscallConn()).Control(func(fd uintptr) {
		check(syscall.SetsockoptInt(int(fd), syscall.SOL_IP, syscall.IP_PKTINFO, 1))
	}))
	equal(must(read(server)), "longer t")
	equal(must(read(server)), "")

	check(write(client, "with control data"))
	control := make([]byte, 100)
	n, controlLength, flags, from, err := server.ReadMsgUDP(make([]byte, 4), control)
	check(err)
	equal([]any{n, flags & syscall.MSG_TRUNC, from}, fmt.Sprint([]any{4, syscall.MSG_TRUNC, client.LocalAddr()}))
	equal(must(syscall.ParseSocketControlMessage(control[:controlLength]))[0].Data, "[1 0 0 0 127 0 0 1 127 0 0 1]")
	_, _, err = server.WriteMsgUDP([]byte("reply"), control[:controlLength], from)
	check(err)
	equal(must(read(client)), "reply")

	check(server.SetReadBuffer(4096))
	for range 100 {
		check(write(client, "flood"))
	}
	check(server.SetDeadline(time.Now().Add(100 * time.Millisecond)))
	for n = 0; errorOf(read(server)) == nil; n++ {
	}
	equal(n > 5 && n < 20, "true")

	check(server.Close())
	check(write(client, "to a closed port"))
	fails(errorOf(read(client)), syscall.ECONNREFUSED)
}

func unixSockets() {
	stream("unix", "stream.sock")
	abstract := fmt.Sprint("@lab-test-", os.Getpid())
	a, b := pair("unixpacket", abstract)
	check(write(a, "one"))
	check(write(a, "two"))
	check(a.Close())
	equal([]any{must(read(b)), must(read(b)), errorOf(read(b)), b.LocalAddr()}, "[one two EOF "+abstract+"]")

	server := must(net.ListenPacket("unixgram", "datagram.sock"))
	client := must(net.Dial("unixgram", "datagram.sock"))
	fails(errorOf(net.Dial("unix", "datagram.sock")), syscall.EPROTOTYPE)
	go func() {
		for i := range 1000 { // more than the buffer holds
			check(write(client, fmt.Sprint(i)))
		}
	}()
	time.Sleep(100 * time.Millisecond)
	for i := range 1000 {
		equal(must(read(server.(net.Conn))), fmt.Sprint(i))
	}
	check(server.Close())
	fails(write(client, "x"), syscall.ECONNREFUSED)
	fails(errorOf(net.Dial("unixgram", "datagram.sock")), syscall.ECONNREFUSED)
	fails(errorOf(net.Listen("unix", "datagram.sock")), syscall.EADDRINUSE)
	check(os.Remove("datagram.sock"))
	fails(errorOf(net.Dial("unixgram", "datagram.sock")), syscall.ENOENT)
}

func blocking() {
	listener := must(syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0))
	check(syscall.Bind(listener, &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}))
	check(syscall.Listen(listener, 1))
	client := must(syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0))
	go func() {
		settle()
		check(syscall.Connect(client, must(syscall.Getsockname(listener))))
	}()
	server, _, err := syscall.Accept(listener)
	check(err)
	settle()
	for _, ends := range [][2]int{{client, server}, must(syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM, 0))} {
		go func() {
			must(syscall.Write(ends[0], []byte("ab")))
			settle()
			must(syscall.Write(ends[0], []byte("cd")))
		}()
		b := make([]byte, 4)
		n, _, err := syscall.Recvfrom(ends[1], b, syscall.MSG_WAITALL)
		equal(string(b[:must(n, err)]), "abcd")

		timeout := syscall.NsecToTimeval(int64(50 * time.Millisecond))
		check(syscall.SetsockoptTimeval(ends[1], syscall.SOL_SOCKET, syscall.SO_RCVTIMEO, &timeout))
		check(syscall.SetsockoptTimeval(ends[1], syscall.SOL_SOCKET, syscall.SO_SNDTIMEO, &timeout))
		start := time.Now()
		fails(errorOf(syscall.Read(ends[1], b)), syscall.EAGAIN)
		equal(must(syscall.Write(ends[1], make([]byte, 8<<20))) < 8<<20, "true")
		equal(time.Since(start) >= 90*time.Millisecond, "true")
	}
}
