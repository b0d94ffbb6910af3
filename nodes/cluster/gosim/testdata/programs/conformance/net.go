package main

import (
	"io"
	"net"
	"os"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// netCases use package net, and with it Go's poller.
func netCases() []func() {
	return []func(){dialErrors, echo, deadlines, closeWakes, resetByPeer, packets, proxy, loopbackDevice}
}

func listen() net.Listener { return get(net.Listen("tcp", "127.0.0.1:0")) }

func connect(l net.Listener) (client, server net.Conn) {
	defer l.Close()
	return get(net.Dial(l.Addr().Network(), l.Addr().String())), get(l.Accept())
}

func dialErrors() {
	silent := &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: port(bound(tcp()))}
	show(errorOf(net.Dial("tcp", silent.String())))
	show(errorOf(net.Listen("tcp", silent.String())))
	show(errorOf(net.Dial("unix", "absent")))
}

func echo() {
	for _, l := range []net.Listener{listen(), get(net.Listen("unix", "s"))} {
		client, server := connect(l)
		go func() {
			defer server.Close()
			_, _ = io.Copy(server, server) // the client checks the result
		}()
		wait := background(func() string {
			n, err := client.Write(pattern(2 << 20))
			return describe(n, err, client.(interface{ CloseWrite() error }).CloseWrite())
		})
		show(io.ReadAll(client))
		show(wait())
		show(client.Close())
	}
	show(stat("s"))
}

func deadlines() {
	l := listen().(*net.TCPListener)
	must(l.SetDeadline(time.Now().Add(time.Millisecond)))
	show(errorOf(l.Accept()))
	must(l.SetDeadline(time.Time{}))
	client, server := connect(l)
	defer client.Close()
	defer server.Close()
	show(lasts(func(d time.Duration) {
		must(client.SetReadDeadline(time.Now().Add(d)))
		show(client.Read(make([]byte, 1)))
	}))
	get(server.Write([]byte("x")))
	show(client.Read(make([]byte, 1)))
	must(client.SetReadDeadline(time.Time{}))
	show(client.Read(make([]byte, 1)))
	must(client.SetWriteDeadline(time.Now().Add(10 * time.Millisecond)))
	var err error
	for chunk := pattern(1 << 20); err == nil; {
		_, err = client.Write(chunk)
	}
	show(err)
}

func closeWakes() {
	l := listen()
	wait := background(func() string { return describe(errorOf(l.Accept())) })
	must(l.Close())
	show(wait())
	client, server := connect(listen())
	wait = background(func() string { return describe(client.Read(make([]byte, 1))) })
	waitForPeer := background(func() string { return describe(server.Read(make([]byte, 1))) })
	must(client.Close())
	show(wait())
	show(waitForPeer())
}

func resetByPeer() {
	client, server := connect(listen())
	wait := background(func() string { return describe(client.Read(make([]byte, 1))) })
	must(server.(*net.TCPConn).SetLinger(0))
	must(server.Close())
	show(wait())
	show(client.Write([]byte("x")))
}

func packets() {
	server := get(net.ListenPacket("udp", "127.0.0.1:0"))
	client := get(net.Dial("udp", server.LocalAddr().String()))
	show(server.(*net.UDPConn).SetReadBuffer(2 << 20))
	show(client.Write([]byte("ping")))
	b := make([]byte, 10)
	n, from, err := server.ReadFrom(b)
	show(b[:n], from.String() == client.LocalAddr().String(), err)
	show(server.WriteTo([]byte("truncated"), from))
	show(client.Read(b[:4]))
}

// proxy copies from a file to a socket to a socket to a file, for which Go tries sendfile and splice.
func proxy() {
	must(os.WriteFile("from", pattern(500_000), 0o644))
	source, in := connect(listen())
	out, sink := connect(listen())
	sent := background(func() string { defer source.Close(); return describe(io.Copy(source, get(os.Open("from")))) })
	relayed := background(func() string { defer out.Close(); return describe(io.Copy(out, in)) })
	show(io.Copy(get(os.Create("to")), sink))
	show(sent(), relayed())
	show(os.ReadFile("to"))
}

// loopbackDevice reads the properties of an interface as Java does.
func loopbackDevice() {
	fd := socket(unix.AF_INET, unix.SOCK_DGRAM)
	control := func(name string, request uint) (*unix.Ifreq, error) {
		r := get(unix.NewIfreq(name))
		r.SetUint32(1)
		return r, unix.IoctlIfreq(fd, request, r)
	}
	show(errorOf(control("absent", unix.SIOCGIFFLAGS)))
	show(get(control("", unix.SIOCGIFNAME)).Name())
	show(get(control("lo", unix.SIOCGIFINDEX)).Uint32())
	show(get(control("lo", unix.SIOCGIFFLAGS)).Uint16(), get(control("lo", unix.SIOCGIFHWADDR)).Uint16())
	for _, request := range []uint{unix.SIOCGIFADDR, unix.SIOCGIFNETMASK, unix.SIOCGIFBRDADDR} {
		showAs(request)(get(control("lo", request)).Inet4Addr())
	}
	first := make([]byte, 50)
	list := struct {
		size   int32
		buffer *byte
	}{int32(len(first)), &first[0]}
	get(result(unix.Syscall(unix.SYS_IOCTL, uintptr(fd), unix.SIOCGIFCONF, uintptr(unsafe.Pointer(&list)))))
	show(list.size, first[:24])
	show(unix.SetsockoptInt(fd, unix.SOL_IP, unix.IP_RECVERR, 1))
	show(unix.SetsockoptInt(fd, unix.SOL_IP, unix.IP_FREEBIND, 1))
}
