package holder

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"
)

// A Client sends requests to one sidecar. It sends them one at a time, except for requests that wait for probe packets.
type Client struct {
	address string
	mu      sync.Mutex
	conn    net.Conn
	in      *bufio.Scanner
	n       int
}

// Dial returns a client of the sidecar at the given address. The client connects on its first request.
func Dial(address string) *Client { return &Client{address: address} }

// A Refused is the error for a request that the sidecar received but could not carry out.
type Refused struct{ Why string }

func (r *Refused) Error() string { return r.Why }

// Do sends a request and returns the answer. If the sidecar reports an error, that error is a *Refused. Do retries once
// after a connection error, which is safe because requests may be repeated.
func (c *Client) Do(ctx context.Context, r Request) (Answer, error) {
	if r.Heard != nil { // it blocks, so it gets its own connection
		alone := Dial(c.address)
		defer alone.Close()
		return alone.once(ctx, r)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	a, err := c.once(ctx, r)
	if err != nil && ctx.Err() == nil && !errors.As(err, new(*Refused)) {
		a, err = c.once(ctx, r)
	}
	return a, err
}

// Patiently retries [Client.Do] until the sidecar answers or ctx is done. It is for a sidecar that is still starting.
func (c *Client) Patiently(ctx context.Context, r Request) (Answer, error) {
	for {
		a, err := c.Do(ctx, r)
		if err == nil || errors.As(err, new(*Refused)) {
			return a, err
		}
		select {
		case <-ctx.Done():
			return a, err
		case <-time.After(5 * time.Millisecond):
		}
	}
}

func (c *Client) once(ctx context.Context, r Request) (a Answer, err error) {
	if c.conn == nil {
		var d net.Dialer
		if c.conn, err = d.DialContext(ctx, "tcp", c.address); err != nil {
			c.conn = nil
			return a, err
		}
		c.in = bufio.NewScanner(c.conn)
		c.in.Buffer(nil, 1<<20)
	}
	defer func() {
		if err != nil && !errors.As(err, new(*Refused)) && c.conn != nil {
			c.conn.Close()
			c.conn = nil
		}
	}()
	conn := c.conn
	stop := context.AfterFunc(ctx, func() { conn.SetDeadline(time.Unix(1, 0)) })
	defer stop()
	c.n++
	r.ID = c.n
	text, err := json.Marshal(r)
	if err != nil {
		return a, err
	}
	if _, err := conn.Write(append(text, '\n')); err != nil {
		return a, err
	}
	for c.in.Scan() {
		a = Answer{}
		if err := json.Unmarshal(c.in.Bytes(), &a); err != nil {
			return a, fmt.Errorf("sidecar: %w", err)
		}
		if a.ID != r.ID {
			continue // the answer to an abandoned request
		}
		if a.Error != "" {
			return a, &Refused{a.Error}
		}
		return a, nil
	}
	if err := c.in.Err(); err != nil {
		return a, err
	}
	return a, errors.New("sidecar: the connection was closed")
}

// Close closes the connection. It first waits for a call of Do that is using the connection.
func (c *Client) Close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.conn != nil {
		c.conn.Close()
		c.conn = nil
	}
}
