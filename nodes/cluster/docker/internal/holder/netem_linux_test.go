package holder

import (
	"encoding/binary"
	"net"
	"net/netip"
	"runtime"
	"testing"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// privateLoopback moves the test to a new network namespace, and returns the index of its interface. It needs root.
func privateLoopback(t *testing.T) int {
	runtime.LockOSThread() // and never unlocked: the thread is of a network of its own, and ends with the test
	if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
		t.Skip("NOT tested, since a network of its own takes root: ", err)
	}
	lo, err := netlink.LinkByName("lo")
	if err == nil {
		err = netlink.LinkSetUp(lo)
	}
	if err != nil {
		t.Fatal(err)
	}
	return lo.Attrs().Index
}

// A token bucket also holds packets back, so it covers kernels that lack netem.
func TestHealingADelayKeepsTheQueuedPackets(t *testing.T) {
	bucket := func(attrs netlink.QdiscAttrs, _ Out) netlink.Qdisc {
		return &netlink.Tbf{QdiscAttrs: attrs, Rate: 20_000, Limit: 1 << 20, Buffer: netlink.Xmittime(20_000, 1100)}
	}
	for name, queue := range map[string]func(netlink.QdiscAttrs, Out) netlink.Qdisc{"netem": netem, "tbf": bucket} {
		t.Run(name, func(t *testing.T) {
			s := &shaper{link: privateLoopback(t), queue: queue}
			slow := Out{To: netip.MustParseAddr("127.0.0.1"), Delay: time.Second}
			other := Out{To: netip.MustParseAddr("127.0.0.2"), Delay: time.Second}
			if err := s.set([]Out{other, slow}); err != nil {
				t.Skip("NOT tested, since this kernel lacks the queue: ", err)
			}
			conn, err := net.ListenUDP("udp4", &net.UDPAddr{IP: slow.To.AsSlice()})
			if err != nil {
				t.Fatal(err)
			}
			defer conn.Close()
			const queued = 20
			packet := make([]byte, 1000)
			for range queued {
				conn.WriteTo(packet, conn.LocalAddr())
			}
			for _, outs := range [][]Out{{slow}, nil, {slow, other}, {other}} {
				if err := s.set(outs); err != nil {
					t.Fatal(err)
				}
			}
			conn.WriteTo([]byte("healed"), conn.LocalAddr())
			conn.SetReadDeadline(time.Now().Add(10 * time.Second))
			size := 0
			for n := range queued + 1 {
				if size, err = conn.Read(packet); err != nil {
					t.Fatalf("only %d packets arrived: %v", n, err)
				}
			}
			if size != len(packet) {
				t.Error("a packet that was sent after the heal waited for the queue")
			}
		})
	}
}

// Packets that are late by different times arrive in their order. It needs a kernel with netem.
func TestJitterKeepsTheOrderOfPackets(t *testing.T) {
	s := &shaper{link: privateLoopback(t), queue: netem}
	to := netip.MustParseAddr("127.0.0.1")
	if err := s.set([]Out{{To: to, Delay: 2 * time.Millisecond, Jitter: 10 * time.Millisecond}}); err != nil {
		t.Skip("NOT tested, since this kernel has no netem: ", err)
	}
	in, err := net.ListenUDP("udp4", &net.UDPAddr{IP: to.AsSlice()})
	if err != nil {
		t.Fatal(err)
	}
	defer in.Close()
	out, err := net.DialUDP("udp4", nil, in.LocalAddr().(*net.UDPAddr))
	if err != nil {
		t.Fatal(err)
	}
	defer out.Close()
	const packets = 200
	for n := range uint32(packets) {
		if _, err := out.Write(binary.BigEndian.AppendUint32(nil, n)); err != nil {
			t.Fatal(err)
		}
	}
	buffer := make([]byte, 4)
	in.SetReadDeadline(time.Now().Add(10 * time.Second))
	for want := range uint32(packets) {
		if _, err := in.Read(buffer); err != nil {
			t.Fatalf("packet %d: %v", want, err)
		}
		if got := binary.BigEndian.Uint32(buffer); got != want {
			t.Fatalf("packet %d came where %d was next", got, want)
		}
	}
}
