//go:build linux

package sizetest

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"runtime"
	"sync"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/host"
	"faultlab/nodes/replicated"
	"faultlab/nodes/wire"
)

// attemptTimeout is how long Call waits for a reply before it repeats the request.
const attemptTimeout = 3 * time.Second

// Call sends a request to a node, and returns the reply of type R. For at most a minute, it repeats the request after a
// timeout, a lost connection, NotNow, NotYet or a transient wire.Error. Any other reply is an error.
func Call[R any](c *Cluster, to nodes.ID, request any) (R, error) {
	for began := time.Now(); ; time.Sleep(50 * time.Millisecond) {
		ctx, cancel := context.WithTimeout(c.tb.Context(), attemptTimeout)
		reply, err := c.exchange(ctx, "c", to, c.codec, request)
		cancel()
		if err == nil && !transient(reply) {
			return expect[R](reply, nil)
		}
		if c.tb.Context().Err() != nil || c.tb.Failed() || time.Since(began) > waitTimeout {
			return expect[R](reply, err)
		}
	}
}

// Must is like [Call], but fails the benchmark on an error.
func Must[R any](c *Cluster, to nodes.ID, request any) R {
	c.tb.Helper()
	reply, err := Call[R](c, to, request)
	if err != nil {
		c.tb.Fatalf("%T to %s: %v", request, to, err)
	}
	return reply
}

// Once is like [Call], but sends the request only once.
func Once[R any](ctx context.Context, c *Cluster, to nodes.ID, request any) (R, error) {
	return expect[R](c.exchange(ctx, "c", to, c.codec, request))
}

func transient(reply any) bool {
	switch r := reply.(type) {
	case replicated.NotNow, replicated.NotYet:
		return true
	case wire.Error:
		return r.Code == wire.Unavailable || !r.Code.Definite()
	}
	return false
}

func expect[R any](reply any, err error) (R, error) {
	typed, ok := reply.(R)
	if err == nil && !ok {
		err = fmt.Errorf("got %T %.300s, want %T", reply, fmt.Sprintf("%+v", reply), typed)
	}
	return typed, err
}

// A conn carries concurrent requests to one node, and that node's reports.
type conn struct {
	net.Conn
	waiting sync.Map    // by msg_id: chan []byte
	lines   chan []byte // to be written
	closed  chan struct{}
}

// writeLines sends requests that are ready at the same time in one write, as gRPC does for etcd's clients.
func (c *conn) writeLines() {
	for w := bufio.NewWriterSize(c, 1<<16); ; {
		select {
		case line := <-c.lines:
			_, _ = w.Write(line) // the reader notices a lost connection
		case <-c.closed:
			return
		}
		if len(c.lines) == 0 {
			runtime.Gosched()
		}
		if len(c.lines) == 0 {
			_ = w.Flush()
		}
	}
}

func (c *Cluster) dial(id nodes.ID) *conn {
	link := &conn{lines: make(chan []byte, 1024), closed: make(chan struct{})}
	Retry(c.tb, func() (err error) {
		link.Conn, err = net.Dial("tcp", c.addresses[id])
		return err
	})
	c.tb.Cleanup(func() {
		link.Close()
		<-link.closed
	})
	go link.writeLines()
	go func() {
		defer close(link.closed)
		for lines := bufio.NewReaderSize(link, 1<<16); ; {
			line, err := lines.ReadBytes('\n')
			if err != nil {
				return
			}
			m, _ := wire.ReadMessage(line) // an invalid line answers no request
			if reply, ok := link.waiting.LoadAndDelete(m.InReplyTo); ok {
				reply.(chan []byte) <- m.Body
			} else if m.Dest == host.Lab {
				c.observe(id, m.Body)
			}
		}
	}()
	return link
}

func (c *Cluster) exchange(ctx context.Context, from, to nodes.ID, codec *wire.Codec, request any) (any, error) {
	link := c.nodes[to].conn.Load()
	if link == nil {
		return nil, fmt.Errorf("%s is down", to)
	}
	body, err := codec.Encode(request)
	if err != nil {
		panic(err) // the benchmark sent a type that the design lacks
	}
	id := c.lastID.Add(1)
	line, _ := wire.Message{Src: from, Dest: to, ID: id, Body: body}.Append(nil) // an encoded body is valid
	reply := make(chan []byte, 1)
	link.waiting.Store(id, reply)
	defer link.waiting.Delete(id)
	select {
	case link.lines <- line:
	case <-link.closed:
	case <-ctx.Done():
	}
	select {
	case <-ctx.Done():
		return nil, fmt.Errorf("wait for the reply of %s to %T: %w", to, request, ctx.Err())
	case <-link.closed:
		return nil, fmt.Errorf("%s closed the connection", to)
	case body := <-reply:
		return codec.Decode(body)
	}
}
