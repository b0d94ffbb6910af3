//go:build linux && (amd64 || arm64)

package sockets

import (
	"net/netip"
	"slices"

	"golang.org/x/sys/unix"

	"faultlab/internal/gateway"
)

// This file has the faults that act on single connections.

// breakable reports whether the socket is connected to another host that is not spared.
func (s *tcpSocket) breakable(spared []netip.Addr) bool {
	return s.state == established && s.peer != s.host && !slices.Contains(spared, s.remote.Addr().Unmap())
}

// Reset breaks the established TCP connections to other hosts, except those to the spared addresses.
func (h *Host) Reset(spared []netip.Addr) {
	for _, s := range h.sortedConnections() {
		if s.breakable(spared) {
			s.abort(unix.ECONNRESET)
		}
	}
}

// A halfOpen is an active fault of [Host.HalfOpen].
type halfOpen struct {
	spared []netip.Addr
	lost   map[flow]bool
}

// HalfOpen is like Reset, but does not notify the peers. If there is no connection, it takes the next one that receives
// data. The peers' packets are dropped until heal is called, and are then answered with a reset. heal returns the
// number of connections.
func (h *Host) HalfOpen(spared []netip.Addr) (heal func() int) {
	f := &halfOpen{spared, map[flow]bool{}}
	h.halfOpen = append(h.halfOpen, f)
	for _, s := range h.sortedConnections() {
		f.take(s)
	}
	return func() int {
		h.halfOpen = slices.DeleteFunc(h.halfOpen, func(other *halfOpen) bool { return other == f })
		return len(f.lost)
	}
}

func (f *halfOpen) take(s *tcpSocket) {
	if s.breakable(f.spared) && !s.orphan {
		f.lost[flow{s.local, s.remote}] = true
		s.sendAck() // a peer that waits for a reply then has nothing to retransmit
		s.end(unix.ECONNRESET)
	}
}

// intercept passes bytes of the peer through the gateway, and returns the bytes that the program gets.
func (s *tcpSocket) intercept(data []byte) []byte {
	before := s.http.Form()
	data, reply := s.http.Receive(data)
	if form := s.http.Form(); form != before && s.traced != nil {
		s.traced.Intercepted("hit by http:"+form, form == gateway.ErrorBefore)
	}
	if reply != nil && !s.writeShut {
		s.enqueue(reply)
	}
	return data
}

// withholdsFIN reports whether the gateway keeps the connection open, even if the program has closed it.
func (s *tcpSocket) withholdsFIN() bool { return s.http.Form() == gateway.NoAnswer && !s.finReceived }
