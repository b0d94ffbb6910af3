package host

import (
	"net"
	"syscall"

	"golang.org/x/sys/unix"
)

// limitUnacked makes the kernel close a connection that gets no acknowledgements. Otherwise the connection would wait out an
// ever longer retransmission backoff after the link is healed. If the option cannot be set, recovery is only slower.
func limitUnacked(conn net.Conn) {
	c, ok := conn.(syscall.Conn)
	if !ok {
		return
	}
	raw, err := c.SyscallConn()
	if err != nil {
		return
	}
	_ = raw.Control(func(fd uintptr) {
		_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(unackedTime.Milliseconds()))
	})
}
