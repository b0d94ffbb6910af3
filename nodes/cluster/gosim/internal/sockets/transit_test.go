//go:build linux && (amd64 || arm64)

package sockets

import (
	"net/netip"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"faultlab/nodes"
)

func TestCloggedLinkBoundsQueuedUDPBytes(t *testing.T) {
	const size = datagramMax4 + datagramOverhead
	const fit = transitMax / size
	n := newTestNetwork(t, 1)
	to := netip.AddrPortFrom(n.b.machine.Address, 80)
	s := n.b.newUDPSocket(unix.AF_INET)
	n.check(s.bind(nil, s.encode(to)))
	s.options.receiveBuffer = memoryMax
	heal := n.degrade(nodes.Quality{Hold: true, DuplicatePerMille: 1000})
	p := &udpPacket{from: netip.AddrPortFrom(n.a.machine.Address, 80), to: to, data: make([]byte, datagramMax4)}
	for range fit + 100 {
		n.a.sendUDP(n.b, p)
	}
	heal()
	if n.runFor(time.Second); len(s.received.messages) != 2*fit || n.a.transit.bytes != 0 {
		t.Errorf("%d packets arrived, want %d; %d bytes are left", len(s.received.messages), 2*fit, n.a.transit.bytes)
	}
}
