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
		s.forget()
	}
}

// forget ends the connection at this end only.
func (s *tcpSocket) forget() {
	s.sendAck() // a peer that waits for a reply then has nothing to retransmit
	s.end(unix.ECONNRESET)
}

// ignores reports whether the packets of a connection that the host has lost get no reset.
func (h *Host) ignores(lost flow) bool {
	return h.silent[lost] || slices.ContainsFunc(h.halfOpen, func(f *halfOpen) bool { return f.lost[lost] })
}

// A silencer is an active fault of [Host.Silence].
type silencer struct {
	callers []netip.Addr // those that have lost no connection yet
}

// Silence makes the host lose one connection of each caller: the next on which the caller sends data before heal is
// called. The caller's packets on that connection never get a reply, even after heal or a reboot. heal returns the
// number of connections.
func (h *Host) Silence(callers []netip.Addr) (heal func() int) {
	f := &silencer{slices.Clone(callers)}
	h.silencers = append(h.silencers, f)
	return func() int {
		h.silencers = slices.DeleteFunc(h.silencers, func(other *silencer) bool { return other == f })
		return len(callers) - len(f.callers)
	}
}

// silences reports whether a [silencer] takes the connection at the arrival of p, and handles p in that case.
//
// A connection that has carried data was lost while it was idle, so the caller retransmits p until TCP gives up. A new
// connection is lost just after p was acknowledged, so only keep-alive probes can end it.
func (h *Host) silences(s *tcpSocket, p *tcpPacket) bool {
	isCaller := func(a netip.Addr) bool { return a == s.remote.Addr().Unmap() }
	i := slices.IndexFunc(h.silencers, func(f *silencer) bool { return slices.ContainsFunc(f.callers, isCaller) })
	if i < 0 || len(p.data) == 0 || p.seq != s.receiveNext || s.peer == h || s.orphan {
		return false
	}
	if s.receiveNext == s.receiveFirst+1 {
		s.handle(p)
		s.setTimer()
		if s.state != established {
			return true
		}
	}
	h.silencers[i].callers = slices.DeleteFunc(h.silencers[i].callers, isCaller)
	h.silent[flow{s.local, s.remote}] = true
	s.forget()
	return true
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
