package host

import (
	"io"
	"net"
	"sync"
	"sync/atomic"

	"faultlab/nodes/internal/rawio"
)

// This file limits the connections of clients, so that the disk and the peers always get file descriptors.

// clientsMax is the number of connections that a node keeps if it may open many files.
const clientsMax = 4096

// clients holds the accepted connections, except those of peers and of the lab. If there are too many, it closes the least
// useful one; see [client.rank]. A new peer or client can therefore always connect.
type clients struct {
	most   int
	events atomic.Int64 // counts connections and reads, and so serves as a clock

	mu  sync.Mutex
	all map[*client]bool
}

// newClients leaves half of the file descriptors to the rest of the node.
func newClients() *clients {
	return &clients{most: int(min(openFilesMax()/2, clientsMax)), all: map[*client]bool{}}
}

// A client is a connection that records its use.
type client struct {
	net.Conn
	r  io.Reader
	of *clients
	// rank is when it last received data. Before that, it is minus the time of its start, so that a flood of leaked
	// connections replaces its own newest member.
	rank atomic.Int64
}

// add makes room for a new connection.
func (cs *clients) add(conn net.Conn) *client {
	c := &client{Conn: conn, r: rawio.Reader(conn), of: cs}
	c.rank.Store(-cs.events.Add(1))
	var least *client
	cs.mu.Lock()
	if len(cs.all) >= cs.most {
		for other := range cs.all {
			if least == nil || other.rank.Load() < least.rank.Load() {
				least = other
			}
		}
	}
	cs.all[c] = true
	cs.mu.Unlock()
	if least != nil {
		least.Close()
	}
	return c
}

func (c *client) Read(p []byte) (int, error) {
	n, err := c.r.Read(p)
	c.rank.Store(c.of.events.Add(1))
	return n, err
}

// exempt keeps the connection open, however long it is silent.
func (c *client) exempt() {
	c.of.mu.Lock()
	defer c.of.mu.Unlock()
	delete(c.of.all, c)
}

func (c *client) Close() error {
	c.exempt()
	return c.Conn.Close()
}
