// Package gateway models a reverse proxy in front of a simulated service. It follows the plain HTTP/1 requests to the
// service, and changes no byte unless a fault hits a request. The nemesis starts the faults, and the simulated TCP
// passes the bytes of each accepted connection through a [Conn].
package gateway

import (
	"math/rand/v2"
	"net/netip"
	"slices"
	"time"
)

// The forms of a Fault.
const (
	ErrorBefore = "error-before" // the service never sees the request
	ErrorAfter  = "error-after"  // an error replaces the service's reply
	CutBody     = "cut-body"     // the connection closes in the middle of the reply
	NoAnswer    = "no-answer"    // the reply is dropped, and the connection stays open until the client closes it
)

// NotPlain follows the name of a service for which [Gateway.Opaque] is true. Run folders store the text.
const NotPlain = " got traffic, but no plain HTTP/1: lab cannot read TLS, HTTP/2, gRPC or other protocols"

// StatusText returns the reason phrase of a status, or "" if a Fault cannot have that status.
func StatusText(status int) string {
	return map[int]string{
		429: "Too Many Requests", 500: "Internal Server Error", 502: "Bad Gateway", 503: "Service Unavailable",
		504: "Gateway Timeout",
	}[status]
}

// A Fault hits the first request of its callers, and a share of the later ones.
type Fault struct {
	Form     string
	Status   int // of ErrorBefore and ErrorAfter
	PerMille int
	Callers  []netip.Addr

	hits int // the number of requests so far
}

// A Gateway is the proxy of one machine. The caller sets Now and Rand.
type Gateway struct {
	Now  func() time.Duration
	Rand *rand.Rand

	faults       []*Fault
	busy         []*Conn // the connections whose first unanswered request the service has read
	plain, other bool    // it has seen an HTTP/1 request; it has seen another protocol

	callers []netip.Addr // see CalledBy
	report  func(Drop)   // see Watch
}

// Inject applies f until heal is called. A request that f has hit stays affected.
func (g *Gateway) Inject(f Fault) (heal func() (hits int)) {
	g.faults = append(g.faults, &f)
	return func() int {
		g.faults = slices.DeleteFunc(g.faults, func(other *Fault) bool { return other == &f })
		return f.hits
	}
}

// pick returns the fault that hits a new request, or nil.
func (g *Gateway) pick(caller netip.Addr) *Fault {
	for _, f := range g.faults {
		if slices.Contains(f.Callers, caller) && (f.hits == 0 || g.Rand.IntN(1000) < f.PerMille) {
			f.hits++
			return f
		}
	}
	return nil
}

// Plain reports whether the service has ever received an HTTP/1 request.
func (g *Gateway) Plain() bool { return g.plain }

// Opaque reports whether the service has received traffic, but never an HTTP/1 request.
func (g *Gateway) Opaque() bool { return g.other && !g.plain }

// acceptDelay is the time from the read of a request until it counts as accepted. Correct servers, such as Go's, drop
// a request that they are still parsing when their shutdown starts.
const acceptDelay = time.Millisecond

// Accepted returns the connections with a request that the service has accepted, and has not answered yet.
func (g *Gateway) Accepted() []*Conn {
	return slices.DeleteFunc(slices.Clone(g.busy), func(c *Conn) bool { return g.Now() < c.readAt+acceptDelay })
}
