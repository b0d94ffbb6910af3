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
