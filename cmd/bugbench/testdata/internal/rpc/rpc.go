// Package rpc sends requests and replies as JSON lines over TCP. It never retries a request. A request that has timed
// out may still arrive, even after a later one.
package rpc

import (
	"context"
	"encoding/json"
	"errors"
	"log"
	"net"
	"sync"
	"time"
)

const (
	port    = ":7000"
	timeout = time.Second // of a call between servers
)

// Rejected is the error of a request that had no effect. Any other error leaves the outcome unknown.
type Rejected string

func (r Rejected) Error() string { return string(r) }

type request[T any] struct {
	Method string
	Body   T
}

type reply[T any] struct {
	Body     T
	Error    string `json:",omitempty"`
	Rejected bool   `json:",omitempty"`
}

// A Handler executes one request.
type Handler func(json.RawMessage) (any, error)

// Handle returns a handler that decodes the request and calls f.
func Handle[In, Out any](f func(In) (Out, error)) Handler {
	return func(body json.RawMessage) (any, error) {
		var in In
		if err := json.Unmarshal(body, &in); err != nil {
			return nil, Rejected(err.Error())
		}
		return f(in)
	}
}

// Serve executes requests, with one goroutine per connection. It does not return.
func Serve(methods map[string]Handler) {
	listener, err := net.Listen("tcp", port)
	if err != nil {
		log.Fatal(err)
	}
	for {
		c, err := listener.Accept()
		if err != nil {
			log.Fatal(err)
		}
		go wrap(c).serve(methods)
	}
}

type conn struct {
	net.Conn
	in  *json.Decoder
	out *json.Encoder
}

func wrap(c net.Conn) *conn { return &conn{c, json.NewDecoder(c), json.NewEncoder(c)} }

func (c *conn) serve(methods map[string]Handler) {
	defer c.Close()
	for {
		var in request[json.RawMessage]
		if c.in.Decode(&in) != nil || methods[in.Method] == nil {
			return
		}
		body, err := methods[in.Method](in.Body)
		out := reply[any]{Body: body}
		if err != nil {
			_, rejected := errors.AsType[Rejected](err)
			out = reply[any]{Error: err.Error(), Rejected: rejected}
		}
		if c.out.Encode(out) != nil {
			return
		}
	}
}

// A Client keeps one idle connection per host. The zero value is ready for concurrent use.
type Client struct{ idle sync.Map }

// Call is CallContext with the timeout for calls between servers.
func (c *Client) Call(host, method string, in, out any) error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return c.CallContext(ctx, host, method, in, out)
}

// CallContext sends a request, and decodes the reply into out unless out is nil.
func (c *Client) CallContext(ctx context.Context, host, method string, in, out any) error {
	link, err := c.connect(ctx, host)
	if err != nil {
		return Rejected(err.Error())
	}
	deadline, _ := ctx.Deadline()
	link.SetDeadline(deadline)
	result := reply[any]{Body: out}
	if err = link.out.Encode(request[any]{method, in}); err == nil {
		err = link.in.Decode(&result)
	}
	if err != nil {
		link.Close()
		return err
	}
	if previous, ok := c.idle.Swap(host, link); ok {
		previous.(*conn).Close()
	}
	switch {
	case result.Rejected:
		return Rejected(result.Error)
	case result.Error != "":
		return errors.New(result.Error)
	}
	return nil
}

func (c *Client) connect(ctx context.Context, host string) (*conn, error) {
	if link, ok := c.idle.LoadAndDelete(host); ok {
		return link.(*conn), nil
	}
	link, err := new(net.Dialer).DialContext(ctx, "tcp4", host+port)
	if err != nil {
		return nil, err
	}
	return wrap(link), nil
}
