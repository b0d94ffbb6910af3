//go:build linux && (amd64 || arm64)

package sockets

import (
	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
)

const (
	openFlags  = unix.SOCK_NONBLOCK | unix.SOCK_CLOEXEC
	addressMax = 128  // the size of struct sockaddr_storage
	backlogMax = 4096 // net.core.somaxconn
)

// A call is a system call whose first argument is a socket.
type call struct {
	*kernel.Call
	socket socket
	file   *kernel.Description
}

// handle sets the handler of a call on a socket.
func (h *Host) handle(number int, handler func(call) (int64, error)) {
	h.machine.Handle(number, func(c *kernel.Call) (int64, error) {
		d, err := c.File(0)
		if err != nil {
			return 0, err
		}
		switch f := d.File.(type) {
		case file:
			return handler(call{c, f.socket, d})
		case tcpFile:
			return handler(call{c, f.socket, d})
		}
		return 0, unix.ENOTSOCK
	})
}

func (h *Host) handleSockets() {
	h.machine.Handle(unix.SYS_SOCKET, func(c *kernel.Call) (int64, error) {
		s, err := h.newSocket(c)
		if err != nil {
			return 0, err
		}
		return open(c, s, c.Int(1)&openFlags)
	})
	h.machine.Handle(unix.SYS_SOCKETPAIR, h.socketpair)
	h.handle(unix.SYS_BIND, func(c call) (int64, error) {
		address, err := c.loadAddress(c.Args[1], c.Int(2))
		if err != nil {
			return 0, err
		}
		return 0, c.socket.bind(c.Call, address)
	})
	h.handle(unix.SYS_CONNECT, connect)
	h.handle(unix.SYS_LISTEN, func(c call) (int64, error) {
		err := c.socket.listen(int(min(uint32(c.Args[1]), backlogMax)))
		if err == nil {
			c.socket.base().peerCredentials = credentialsOf(c.Process)
		}
		return 0, err
	})
	h.handle(unix.SYS_ACCEPT, func(c call) (int64, error) { return accept(c, 0) })
	h.handle(unix.SYS_ACCEPT4, func(c call) (int64, error) { return accept(c, c.Int(3)) })
	h.handle(unix.SYS_SHUTDOWN, func(c call) (int64, error) {
		how := c.Int(1)
		if how < unix.SHUT_RD || how > unix.SHUT_RDWR {
			return 0, unix.EINVAL
		}
		return 0, c.socket.shutdown(how != unix.SHUT_WR, how != unix.SHUT_RD)
	})
	h.handle(unix.SYS_GETSOCKNAME, func(c call) (int64, error) {
		return 0, c.storeAddress(c.Args[1], c.Args[2], c.socket.name())
	})
	h.handle(unix.SYS_GETPEERNAME, func(c call) (int64, error) {
		address, err := c.socket.peerName()
		if err != nil {
			return 0, err
		}
		return 0, c.storeAddress(c.Args[1], c.Args[2], address)
	})
}

// newSocket returns the socket that the arguments of socket or socketpair describe.
func (h *Host) newSocket(c *kernel.Call) (socket, error) {
	family, kind, protocol := c.Int(0), c.Int(1)&^openFlags, c.Int(2)
	if kind < 0 || kind > unix.SOCK_PACKET {
		return nil, unix.EINVAL
	}
	switch family {
	case unix.AF_INET, unix.AF_INET6:
		switch {
		case kind == unix.SOCK_STREAM && (protocol == 0 || protocol == unix.IPPROTO_TCP):
			return h.newTCPSocket(family), nil
		case kind == unix.SOCK_DGRAM && (protocol == 0 || protocol == unix.IPPROTO_UDP):
			return h.newUDPSocket(family), nil
		case kind == unix.SOCK_RAW, kind == unix.SOCK_DGRAM && protocol == unix.IPPROTO_ICMP:
			return nil, c.Unsupported(unix.EPERM, "raw and ICMP sockets")
		case kind == unix.SOCK_STREAM, kind == unix.SOCK_DGRAM:
			return nil, unix.EPROTONOSUPPORT // Go tries Multipath TCP first, which many kernels lack
		}
		return nil, unix.ESOCKTNOSUPPORT
	case unix.AF_UNIX:
		switch {
		case protocol != 0 && protocol != unix.AF_UNIX:
			return nil, unix.EPROTONOSUPPORT
		case kind == unix.SOCK_STREAM, kind == unix.SOCK_DGRAM, kind == unix.SOCK_SEQPACKET:
			return h.newUnixSocket(kind).asSocket(), nil
		}
		return nil, unix.ESOCKTNOSUPPORT
	case unix.AF_NETLINK:
		switch {
		case kind != unix.SOCK_RAW && kind != unix.SOCK_DGRAM:
			return nil, unix.ESOCKTNOSUPPORT
		case protocol == unix.NETLINK_ROUTE, protocol == unix.NETLINK_SOCK_DIAG:
			return &netlinkSocket{common: h.newCommon(family, kind, protocol)}, nil
		case protocol == unix.NETLINK_AUDIT: // su and useradd work on a Linux without auditing
			return nil, unix.EPROTONOSUPPORT
		}
		return nil, c.Unsupported(unix.EPROTONOSUPPORT, "netlink protocols other than NETLINK_ROUTE")
	}
	if family <= unix.AF_UNSPEC || family >= unix.AF_MAX {
		return nil, unix.EAFNOSUPPORT
	}
	return nil, c.Unsupported(unix.EAFNOSUPPORT, "sockets of address family %d", family)
}

func connect(c call) (int64, error) {
	address, err := c.loadAddress(c.Args[1], c.Int(2))
	if err != nil {
		return 0, err
	}
	if err := c.announceConnect(address); err != nil {
		return 0, err
	}
	err = c.socket.connect(c.Call, address)
	if err == unix.EINPROGRESS || err == unix.EALREADY || err == unix.EAGAIN {
		if c.State == nil {
			c.State = err // a timeout returns the result of the first attempt
		}
		return 0, c.Wait(c.file, c.socket.base().options.sendTimeout, c.State.(error))
	}
	return 0, err
}

func accept(c call, flags int) (int64, error) {
	if flags&^openFlags != 0 {
		return 0, unix.EINVAL
	}
	if !c.Process.HasFreeDescriptor() { // the connection stays in the queue
		return 0, unix.EMFILE
	}
	s, peer, err := c.socket.accept()
	if err == unix.EAGAIN {
		return 0, c.Wait(c.file, c.socket.base().options.receiveTimeout, err)
	} else if err != nil {
		return 0, err
	}
	fd, err := open(c.Call, s, flags)
	if err == nil && c.Args[1] != 0 {
		err = c.storeAddress(c.Args[1], c.Args[2], peer)
	}
	return fd, err
}

func (c call) loadAddress(pointer uint64, length int) ([]byte, error) {
	if length < 0 || length > addressMax {
		return nil, unix.EINVAL
	}
	address := make([]byte, length)
	c.CopyIn(pointer, address)
	return address, nil
}

// storeAddress stores as much of an address as fits, and its full length.
func (c call) storeAddress(pointer, lengthPointer uint64, address []byte) error {
	var room int32
	if c.Load(lengthPointer, &room); room < 0 {
		return unix.EINVAL
	}
	c.CopyOut(pointer, address[:min(len(address), int(room))])
	if int(room) != len(address) {
		c.Store(lengthPointer, int32(len(address)))
	}
	return nil
}
