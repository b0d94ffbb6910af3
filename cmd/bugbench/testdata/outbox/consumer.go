package main

import (
	"sync"

	"textbook/internal/bug"
	"textbook/internal/disk"
	"textbook/internal/rpc"
)

type consumer struct {
	mu     sync.Mutex
	log    disk.Log[message]
	seen   map[string]bool // by idempotency key
	values []int
}

func runConsumer() {
	c := &consumer{seen: map[string]bool{}}
	c.log = disk.Open(c.apply)
	rpc.Serve(map[string]rpc.Handler{"deliver": rpc.Handle(c.deliver), "read": rpc.Handle(c.read)})
}

func (c *consumer) apply(m message) {
	c.seen[m.Key] = true
	if m.Value != 0 {
		c.values = append(c.values, m.Value)
	}
}

func (c *consumer) deliver(m message) (any, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.seen[m.Key]:
		return nil, nil
	case bug.On("dedup-in-memory"):
		c.log.Commit(message{Value: m.Value})
	case bug.On("dedup-not-atomic"):
		c.log.Commit(message{Value: m.Value})
		c.log.Commit(message{Key: m.Key})
	default:
		c.log.Commit(m)
	}
	c.apply(m)
	return nil, nil
}

func (c *consumer) read(struct{}) ([]int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.values, nil
}
