package holder

import (
	"net"
	"net/netip"
	"testing"
)

func TestCountIncludesDroppedPacketsButNoProbes(t *testing.T) {
	privateLoopback(t)
	f := newKernel()
	defer f.close()
	if !f.can().Cut {
		t.Skip("NOT tested: ", f.can().Why)
	}
	sender, silent := netip.MustParseAddr("127.0.0.1"), netip.MustParseAddr("127.0.0.2")
	if _, err := f.count([]netip.Addr{silent, sender}); err != nil {
		t.Fatal(err)
	}
	if err := f.in([]Link{{From: sender, Cut: true}}); err != nil {
		t.Fatal(err)
	}
	conn, err := net.ListenUDP("udp4", net.UDPAddrFromAddrPort(netip.AddrPortFrom(sender, 0)))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	for _, port := range []uint16{Port, Port + 1, Port + 1} {
		if _, err := conn.WriteToUDPAddrPort([]byte("x"), netip.AddrPortFrom(sender, port)); err != nil {
			t.Fatal(err)
		}
	}
	if counts, err := f.count([]netip.Addr{sender}); err != nil || len(counts) != 2 || counts[sender] != 2 || counts[silent] != 0 {
		t.Errorf("counted %v, %v", counts, err)
	}
}
