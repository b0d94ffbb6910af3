package host

import (
	"cmp"
	"io"
	"maps"
	"net"
	"slices"
	"sync"
	"sync/atomic"

	"faultlab/nodes/internal/rawio"
)

// This file limits the connections of clients, so that the disk and the peers always get file descriptors.

// clientsMax is the number of connections that a node keeps if it may open many files.
const clientsMax = 4096

// clients holds the accepted connections, except those of peers and of the lab. If there are too many, it closes the least
// useful one, so that a new peer or client can connect.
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
	r     io.Reader
	of    *clients
	used  atomic.Int64 // when it last received data, or else when it started
	spoke atomic.Bool
}

// add makes room for a new connection.
func (cs *clients) add(conn net.Conn) *client {
	c := &client{Conn: conn, r: rawio.Reader(conn), of: cs}
	c.used.Store(cs.events.Add(1))
	var least *client
	cs.mu.Lock()
	if len(cs.all) >= cs.most {
		least = cs.leastUseful()
	}
	cs.all[c] = true
	cs.mu.Unlock()
	if least != nil {
		least.Close()
	}
	return c
}

// leastUseful returns the connection that has been silent for the longest time. If many connections have never sent anything,
// it returns the newest of those, so that a flood of them replaces only its own members. The caller holds cs.mu.
func (cs *clients) leastUseful() *client {
	byUse := func(a, b *client) int { return cmp.Compare(a.used.Load(), b.used.Load()) }
	all := slices.Collect(maps.Keys(cs.all))
	oldest := slices.MinFunc(all, byUse)
	if mute := slices.DeleteFunc(all, func(c *client) bool { return c.spoke.Load() }); len(mute) > cs.most/4 {
		return slices.MaxFunc(mute, byUse)
	}
	return oldest
}

func (c *client) Read(p []byte) (int, error) {
	n, err := c.r.Read(p)
	c.used.Store(c.of.events.Add(1))
	c.spoke.Store(true)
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
