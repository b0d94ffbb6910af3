package gateway

import (
	"fmt"
	"net/netip"
	"slices"
	"time"
)

// maxPipelined limits the unanswered requests that a Conn follows.
const maxPipelined = 1024

// A Conn is the server's end of a connection. The request that a fault hits is its last. The zero value passes all bytes on.
type Conn struct {
	gateway           *Gateway
	caller            netip.Addr
	requests, replies stream
	pending           []string      // the unanswered requests, as "POST /orders"
	readAt            time.Duration // of the first of them
	closed            bool          // the service sends no more, although it may still read and discard requests

	fault    *Fault
	received bool   // the request that the fault hit is complete
	held     []byte // the start of its reply
	finished bool
}

// Accept returns the Conn for a new connection.
func (g *Gateway) Accept(caller netip.Addr) Conn {
	g.NoteCaller(caller)
	return Conn{gateway: g, caller: caller}
}

// Form returns the form of the fault that has hit the connection, or "".
func (c *Conn) Form() string {
	if c.fault == nil {
		return ""
	}
	return c.fault.Form
}

// Finished reports whether the gateway has returned its last byte for the client. The caller then sends a FIN.
func (c *Conn) Finished() bool { return c.finished }

// Receive takes bytes of the client. It returns the bytes for the service, and the gateway's own reply.
func (c *Conn) Receive(data []byte) (forward, reply []byte) {
	if c.gateway == nil {
		return data, nil
	}
	s, passed := &c.requests, 0
	for rest := data; len(rest) > 0 && !c.received; {
		before, unseen := s.part, len(s.line) == 0
		n, complete := s.next(rest, "")
		rest = rest[n:]
		if before == startLine && s.part == header {
			c.gateway.plain = true
			if unseen && len(c.pending) == 0 {
				c.fault = c.gateway.pick(c.caller)
			}
			c.pending = append(c.pending, s.start)
		}
		c.received = c.fault != nil && complete
		if c.Form() != ErrorBefore {
			passed += n
		} else if complete || s.part == opaque || s.expects && s.part != header {
			c.received = true
			reply = c.fail()
		}
	}
	if s.part == opaque || len(c.pending) > maxPipelined {
		c.giveUp()
	}
	return data[:passed], reply
}

// Send takes bytes of the service, and returns the bytes for the client.
func (c *Conn) Send(data []byte) []byte {
	if c.fault != nil {
		return c.sendFaulty(data)
	}
	for rest := data; len(rest) > 0 && c.gateway != nil; {
		if len(c.pending) == 0 {
			c.giveUp()
			break
		}
		n, complete := c.replies.next(rest, c.pending[0])
		rest = rest[n:]
		if c.replies.part == opaque {
			c.giveUp()
		} else if complete && !c.replies.interim() {
			c.pending = c.pending[1:]
			c.Release()
		}
	}
	return data
}

// sendFaulty is Send for the reply to a request that a fault has hit.
func (c *Conn) sendFaulty(data []byte) (out []byte) {
	for s := &c.replies; len(data) > 0 && !c.finished && len(c.pending) > 0; {
		before := s.part
		n, complete := s.next(data, c.pending[0])
		c.held = append(c.held, data[:n]...)
		data = data[n:]
		switch {
		case complete && s.interim():
			out = append(out, c.held...)
			c.held = nil
		case !complete && s.part <= header && len(c.held) < maxLineBytes:
		case c.Form() == NoAnswer:
			c.pending = nil
		case c.Form() != CutBody:
			out = append(out, c.fail()...)
		case before == body || before == chunk:
			out = append(out, c.held[:len(c.held)-(n+1)/2]...)
			c.finished = true
		case s.part != body && s.part != chunkSize && s.part != chunk: // no client could detect a cut, so all is lost
			c.finished = true
		}
	}
	return out
}

// fail returns the error reply of the fault.
func (c *Conn) fail() []byte {
	c.finished = true
	status, retry := c.fault.Status, ""
	if status == 429 || status == 503 {
		retry = "Retry-After: 1\r\n"
	}
	return fmt.Appendf(nil, "HTTP/1.1 %d %s\r\n%sContent-Length: 0\r\nConnection: close\r\n\r\n", status, StatusText(status), retry)
}

// giveUp stops following a connection that has another protocol.
func (c *Conn) giveUp() {
	if c.fault == nil {
		c.gateway.other = true
		c.Release()
		*c = Conn{}
	}
}

// ReadAll notes that the service has read all bytes so far.
func (c *Conn) ReadAll() {
	whole := len(c.pending) == 1 && c.requests.part == startLine
	if whole && c.fault == nil && !c.closed && !slices.Contains(c.gateway.busy, c) {
		c.readAt = c.gateway.Now()
		c.gateway.busy = append(c.gateway.busy, c)
	}
}

// Release notes that the service owes no reply to the current request, for example because the client has left.
func (c *Conn) Release() {
	if g := c.gateway; g != nil {
		g.busy = slices.DeleteFunc(g.busy, func(other *Conn) bool { return other == c })
	}
}

// Close notes that the service sends no more.
func (c *Conn) Close() {
	c.closed = true
	if c.gateway != nil && c.replies.part != untilClose {
		c.gateway.drop(c, false)
	}
	c.Release()
}
