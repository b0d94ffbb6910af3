package main

import (
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

func unixCases() []func() {
	return []func(){
		socketFiles, unixConnections, abstractNames, unixStreams, unixClose, unixDatagrams, unixPackets,
		passDescriptors, descriptorsInStream, descriptorsInFlight, peerCredentials, signalOnInput,
	}
}

func socketPair(kind int) (a, b int) {
	fds := get(unix.Socketpair(unix.AF_UNIX, kind|unix.SOCK_NONBLOCK, 0))
	return fds[0], fds[1]
}

func local() int                           { return socket(unix.AF_UNIX, unix.SOCK_STREAM) }
func named(name string) *unix.SockaddrUnix { return &unix.SockaddrUnix{Name: name} }

func socketFiles() {
	server := local()
	create("f", "")
	show(unix.Listen(server, 1))
	show(unix.Bind(server, named("f")))
	show(unix.Bind(server, named("absent/s")))
	show(unix.Bind(server, named("s")))
	show(addressName(address(server)))
	show(stat("s"))
	show(open("s", unix.O_RDWR))
	show(unix.Bind(local(), named("s")))
	show(unix.Connect(local(), named("s")))
	show(unix.Connect(local(), named("f")))
	show(unix.Connect(local(), named("absent")))
	listens(server)
	show(unix.Connect(socket(unix.AF_UNIX, unix.SOCK_DGRAM), named("s")))
	must(os.Rename("s", "moved"))
	must(os.Symlink("moved", "link"))
	show(unix.Connect(local(), named("s")))
	show(unix.Connect(local(), named("link")))
	must(unix.Close(server))
	show(unix.Connect(local(), named("moved")))
	show(unix.Bind(local(), named("moved")))
	show(unix.Unlink("moved"))
	show(unix.Bind(local(), named("moved")))
}

func unixConnections() {
	server, client := local(), local()
	show(events(client))
	show(read(client, 1))
	show(write(client, "x"))
	must(unix.Bind(server, named("s")))
	must(unix.Listen(server, 1))
	show(acceptError(server))
	show(unix.Connect(client, named("s")))
	show(events(server), events(client))
	show(write(client, "early"))
	accepted := accept(server)
	show(read(accepted, 10))
	show(unix.Connect(client, named("s")))
	show(addressName(address(accepted)), addressName(get(unix.Getpeername(accepted))))
	show(addressName(address(client)), addressName(get(unix.Getpeername(client))))
	peer := get(unix.GetsockoptUcred(accepted, unix.SOL_SOCKET, unix.SO_PEERCRED))
	show(int(peer.Pid) == os.Getpid(), int(peer.Uid) == os.Getuid())
	waiting := local()
	show(unix.Connect(waiting, named("s")))
	show(unix.Connect(local(), named("s")))
	show(unix.Connect(local(), named("s")))
	must(unix.Close(server))
	show(events(waiting))
	show(read(waiting, 1))
}

func abstractNames() {
	name := named(fmt.Sprintf("@conformance-%x", get(read(get(open("/dev/urandom", 0)), 16))))
	server := local()
	show(unix.Connect(local(), name))
	show(unix.Bind(server, name))
	show(same(address(server), name))
	show(unix.Bind(local(), name))
	show(unix.Connect(local(), address(listens(server))))
	must(unix.Close(server))
	show(unix.Bind(local(), name))
}

func unixStreams() {
	a, b := socketPair(unix.SOCK_STREAM)
	for range 3 { // the data arrives before the call returns
		show(read(b, 10))
		show(write(a, "abc"))
		show(write(a, "def"))
		show(read(b, 10))
	}
	sent := fill(a)
	show(events(a), events(b))
	show(unix.Shutdown(a, unix.SHUT_WR))
	show(string(get(drain(b))) == string(sent))
	show(events(a), events(b))
	show(write(b, "reply"))
	show(unix.Shutdown(a, unix.SHUT_RD))
	show(write(b, "x"))
	show(read(a, 10))
	show(events(a), events(b))
}

func unixClose() {
	for _, unreadByPeer := range []string{"", "unread"} {
		a, b := socketPair(unix.SOCK_STREAM)
		show := showAs(unreadByPeer)
		get(write(a, unreadByPeer))
		get(write(b, "queued"))
		must(unix.Close(b))
		show(events(a))
		show(write(a, "x"))
		show(read(a, 10))
		show(read(a, 10))
		show(read(a, 10))
	}
}

func unixDatagrams() {
	server, client := socket(unix.AF_UNIX, unix.SOCK_DGRAM), socket(unix.AF_UNIX, unix.SOCK_DGRAM)
	must(unix.Bind(server, named("server")))
	must(unix.Bind(client, named("client")))
	show(write(client, "x"))
	show(unix.Sendto(client, []byte("x"), 0, named("absent")))
	show(unix.Sendto(client, []byte("first"), 0, named("server")))
	show(unix.Connect(client, named("server")))
	show(write(client, "second"))
	n, from, err := unix.Recvfrom(server, make([]byte, 10), 0)
	show(n, addressName(from), err)
	show(message(server, 3, 0))
	show(read(server, 10))
	must(unix.Close(server))
	show(write(client, "x"))
	show(write(client, "x"))
}

func unixPackets() {
	a, b := socketPair(unix.SOCK_SEQPACKET)
	get(write(a, "first"))
	get(write(a, "second"))
	show(message(b, 3, 0))
	must(unix.Close(a))
	show(events(b))
	show(read(b, 10))
	show(read(b, 10))
	show(write(b, "x"))
}
