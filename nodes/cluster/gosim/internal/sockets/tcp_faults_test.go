//go:build linux && (amd64 || arm64)

package sockets

import (
	"net/netip"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"faultlab/internal/gateway"
)

func TestHalfOpenConnectionEndsAsOnLinux(t *testing.T) {
	for _, healed := range []bool{false, true} {
		n := newTestNetwork(t, 1)
		heal := n.b.HalfOpen(nil)
		client, server := n.connect()
		client.Put([]byte("request"), -1)
		n.runFor(time.Hour)
		if client.state != established || server.err != unix.ECONNRESET {
			t.Fatalf("the client has error %d, and the server %d", client.err, server.err)
		}
		client.Put([]byte("again"), -1)
		want := unix.ETIMEDOUT
		if healed && heal() == 1 {
			want = unix.ECONNRESET
		}
		n.runFor(20 * time.Minute)
		if client.err != want || heal() != 1 {
			t.Errorf("the client has error %d, want %v", client.err, want)
		}
		client.Close()
		server.Close()
		n.expectNothingLeft()
	}
}

func TestSilentConnectionOutlastsItsFaultAndEndsAsOnLinux(t *testing.T) {
	for _, c := range []struct {
		name              string
		reused, keepAlive bool
		userTimeoutMillis int
		endsAfter         time.Duration // 0: never
	}{
		{name: "new"},
		{name: "new, with keep-alive", keepAlive: true, endsAfter: 150 * time.Second},
		{name: "reused", reused: true, endsAfter: giveUpAfter},
		{name: "reused, with keep-alive", reused: true, keepAlive: true, endsAfter: giveUpAfter},
		{name: "reused, with TCP_USER_TIMEOUT", reused: true, userTimeoutMillis: 20_000, endsAfter: 20 * time.Second},
	} {
		n := newTestNetwork(t, 1)
		client, server := n.connect()
		o := &client.options
		o.keepAlive, o.keepIdleSeconds, o.keepIntervalSeconds = c.keepAlive, 15, 15 // as in Go
		o.userTimeoutMS = c.userTimeoutMillis
		if c.reused {
			client.Put([]byte("earlier"), -1)
			n.runFor(time.Second)
		}
		heal := n.b.Silence([]netip.Addr{n.a.machine.Address})
		client.Put([]byte("request"), -1)
		sent := n.Now()
		n.runFor(time.Second)
		if heal() != 1 || server.err != unix.ECONNRESET {
			t.Fatalf("%s: the server has error %d", c.name, server.err)
		}
		n.b.PowerOff()
		n.b.PowerOn()
		for client.state == established && n.Now() < time.Hour {
			n.runFor(time.Second)
		}
		took := n.Now() - sent
		switch {
		case c.endsAfter == 0 && client.state == established:
		case client.err != unix.ETIMEDOUT || took < c.endsAfter || took > c.endsAfter+c.endsAfter/50+2*time.Second:
			t.Errorf("%s: the client has error %d after %s, want a timeout after %s", c.name, client.err, took, c.endsAfter)
		}
		client.Close()
		server.Close()
		n.expectNothingLeft()
	}
}

func TestSilenceTakesOneConnectionOfEachCaller(t *testing.T) {
	n := newTestNetwork(t, 1)
	other := netip.MustParseAddr("10.0.0.9")
	listener := n.listen(1)
	request := func(want tcpState) {
		t.Helper()
		client := n.dial()
		n.runFor(time.Second)
		server := listener.nextAccepted()
		client.Put([]byte("request"), -1)
		n.runFor(time.Second)
		if server.state != want {
			t.Errorf("the server's end has state %d, want %d", server.state, want)
		}
	}
	healOther := n.b.Silence([]netip.Addr{other})
	request(established)
	heal := n.b.Silence([]netip.Addr{other, n.a.machine.Address})
	request(closed)
	request(established)
	if heal() != 1 || healOther() != 0 {
		t.Errorf("the faults hit %d and %d connections, want 1 and 0", heal(), healOther())
	}
}

func TestGatewayCountsTheSenderOfADatagramAsACaller(t *testing.T) {
	n := newTestNetwork(t, 1)
	a, b := n.a.machine.Address, n.b.machine.Address
	n.a.sendUDP(n.b, &udpPacket{from: netip.AddrPortFrom(a, 40000), to: netip.AddrPortFrom(b, 53), data: []byte("query")})
	n.runFor(time.Second)
	if !n.b.Gateway.CalledBy(a) || n.a.Gateway.CalledBy(b) {
		t.Errorf("a calls b: %t; b calls a: %t", n.b.Gateway.CalledBy(a), n.a.Gateway.CalledBy(b))
	}
}

func TestUnansweredRequestOutlastsTheFaultAndTheServer(t *testing.T) {
	n := newTestNetwork(t, 1)
	heal := n.b.Gateway.Inject(gateway.Fault{Form: gateway.NoAnswer, Callers: []netip.Addr{n.a.machine.Address}})
	client, server := n.connect()
	client.Put([]byte("GET / HTTP/1.0\r\n\r\n"), -1)
	n.runFor(time.Second)
	heal()
	_, err := server.receive(100, false)
	n.check(err)
	server.Put([]byte("HTTP/1.0 200 OK\r\n\r\npaid"), -1)
	server.Close()
	n.runFor(time.Hour)
	if m, err := client.receive(100, false); err != unix.EAGAIN {
		t.Errorf("the client read %q: %v", m.data, err)
	}
	client.Close()
	n.expectNothingLeft()
}
