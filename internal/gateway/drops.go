package gateway

import (
	"net/netip"
	"slices"
	"time"
)

// This file reports the accepted requests that a service never answers.

// A Drop is an accepted request whose connection the service has closed before the end of the reply.
type Drop struct {
	Request  string        // such as "POST /orders"
	Open     time.Duration // the time since the service read the request
	Replying bool          // the service had started its reply
	Killed   bool          // a fault has ended the service's process
}

// Watch makes the gateway call report for each Drop from now on, or no function if report is nil.
func (g *Gateway) Watch(report func(Drop)) { g.report = report }

// Kill notes that a fault is about to end the service's process.
func (g *Gateway) Kill() {
	for _, c := range g.busy {
		g.drop(c, true)
	}
	g.busy = nil
}

// drop reports the current request of c, if the service has accepted one.
func (g *Gateway) drop(c *Conn, killed bool) {
	if g.report != nil && slices.Contains(g.Accepted(), c) {
		g.report(Drop{Request: c.pending[0], Open: g.Now() - c.readAt, Replying: c.replies.part != startLine, Killed: killed})
	}
}

// AcceptedWithin reports whether the service has an unanswered request that it accepted at most d ago.
func (g *Gateway) AcceptedWithin(d time.Duration) bool {
	return slices.ContainsFunc(g.Accepted(), func(c *Conn) bool { return g.Now() <= c.readAt+acceptDelay+d })
}

// NoteCaller notes that a host has opened a connection or sent a datagram to the service.
func (g *Gateway) NoteCaller(host netip.Addr) {
	if !g.CalledBy(host) {
		g.callers = append(g.callers, host)
	}
}

// CalledBy reports whether a host has ever opened a connection or sent a datagram to the service.
func (g *Gateway) CalledBy(host netip.Addr) bool { return slices.Contains(g.callers, host) }
