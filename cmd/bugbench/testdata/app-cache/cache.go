package main

import (
	"crypto/rand"
	"sync"
	"time"

	"textbook/internal/bug"
	"textbook/internal/rpc"
	"textbook/internal/scale"
)

func lateFill() bool {
	return bug.On("late-fill")
}

// An entry is a cached value, or a placeholder after a miss. A fill must present the token of the placeholder, as with
// the leases of memcached. An invalidation removes the entry, and so revokes its token.
type entry struct {
	Filled  bool
	Value   int
	Token   string `json:",omitzero"`
	expires time.Time
}

type fillRequest struct {
	Key   string
	Value int
	Token string
}

// A cache keeps its entries only in memory.
type cache struct {
	ttl time.Duration

	mu      sync.Mutex
	entries map[string]entry
}

func runCache() {
	c := &cache{ttl: scale.Duration(), entries: map[string]entry{}}
	rpc.Serve(map[string]rpc.Handler{
		"get": rpc.Handle(c.get), "fill": rpc.Handle(c.fill), "invalidate": rpc.Handle(c.invalidate),
	})
}

func (c *cache) get(key string) (entry, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if e, ok := c.entries[key]; !ok || e.Filled && time.Now().After(e.expires) {
		c.entries[key] = entry{Token: rand.Text()}
	}
	return c.entries[key], nil
}

// fill stores a value, and reports whether it did. It never replaces a cached value.
func (c *cache) fill(in fillRequest) (bool, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if e := c.entries[in.Key]; e.Filled || e.Token != in.Token && !lateFill() {
		return false, nil
	}
	c.entries[in.Key] = entry{Filled: true, Value: in.Value, expires: time.Now().Add(c.ttl)}
	return true, nil
}

func (c *cache) invalidate(key string) (any, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.entries, key)
	return nil, nil
}
