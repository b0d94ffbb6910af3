package host

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"time"

	"faultlab/nodes/wire"
)

// Limits of an HTTP connection.
const (
	httpHeaderMax = 16 << 10 // bytes
	httpReadTime  = 10 * time.Second
	httpIdleTime  = 2 * time.Minute
)

func newHTTPAdapter(h *Host) (*httpAdapter, error) {
	requests, err := wire.New(h.cfg.HTTP.Requests...)
	if err != nil {
		return nil, fmt.Errorf("host: HTTP requests of %s: %w", h.cfg.System.Name, err)
	}
	a := &httpAdapter{h: h, requests: requests}
	a.server = &http.Server{
		Handler: a, ConnState: a.connState, MaxHeaderBytes: httpHeaderMax,
		ReadTimeout: httpReadTime, WriteTimeout: 2 * httpReplyTimeMax, IdleTimeout: httpIdleTime,
	}
	return a, nil
}

// open starts serving. It must be called before the transport is opened.
func (a *httpAdapter) open(t Transport) {
	clients := newClients()
	if shared, ok := t.(*tcp); ok {
		shared.serveHTTP, clients = a.serveConn, shared.clients
	}
	if l := a.h.cfg.HTTP.Listener; l != nil {
		go a.server.Serve(httpListener{l, clients})
	}
}

// close sends the pending replies, and closes all connections.
func (a *httpAdapter) close() {
	ctx, cancel := context.WithTimeout(context.Background(), closeTime)
	defer cancel()
	_ = a.server.Shutdown(ctx)
	_ = a.server.Close()
}

// serveConn serves a connection of the TCP transport until it is closed. r includes the bytes that the transport has read.
func (a *httpAdapter) serveConn(conn net.Conn, r io.Reader) {
	l := &singleListener{conn: &httpConn{Conn: conn, r: r, closed: make(chan struct{})}}
	_ = a.server.Serve(l)
	if l.accepted {
		<-l.conn.closed
	}
}

// connState reports a timeout in a request's header to the client, which net/http would only disconnect.
func (a *httpAdapter) connState(conn net.Conn, state http.ConnState) {
	c := conn.(*httpConn)
	switch {
	case state == http.StateIdle:
		c.timedOut = false
	case state == http.StateActive && c.timedOut:
		fmt.Fprintf(c, "HTTP/1.1 408 Request Timeout\r\nContent-Type: application/json\r\nConnection: close\r\n\r\n%s\n",
			a.tooSlow().body)
		c.Close()
	case state == http.StateClosed:
		close(c.closed)
	}
}

// An httpConn is a connection that records whether its last read timed out.
type httpConn struct {
	net.Conn
	r        io.Reader
	timedOut bool
	closed   chan struct{}
}

func (c *httpConn) Read(p []byte) (int, error) {
	n, err := c.r.Read(p)
	c.timedOut = errors.Is(err, os.ErrDeadlineExceeded)
	return n, err
}

// An httpListener wraps each connection in an httpConn, and counts it among the clients.
type httpListener struct {
	net.Listener
	clients *clients
}

func (l httpListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	c := l.clients.add(conn)
	return &httpConn{Conn: c, r: c, closed: make(chan struct{})}, nil
}

// A singleListener hands one open connection to an http.Server.
type singleListener struct {
	conn     *httpConn
	accepted bool
}

func (l *singleListener) Accept() (net.Conn, error) {
	if l.accepted {
		return nil, net.ErrClosed
	}
	l.accepted = true
	return l.conn, nil
}

func (l *singleListener) Addr() net.Addr { return l.conn.LocalAddr() }
func (l *singleListener) Close() error   { return nil }
