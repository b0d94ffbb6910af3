package main

import (
	"maps"
	"slices"
	"sync"
	"time"

	"textbook/internal/disk"
	"textbook/internal/rpc"
	"textbook/internal/scale"
)

// A status is the reply to a heartbeat.
type status struct{ Alive, Leads bool }

// A record logs the start or the end of a session.
type record struct {
	Session int
	Ended   bool `json:",omitzero"`
}

// A coordinator keeps sessions. As in ZooKeeper, a restart gives each session its full timeout again.
type coordinator struct {
	timeout time.Duration

	mu        sync.Mutex
	log       disk.Log[record]
	newest    int
	deadlines map[int]time.Time // by session
}

func runCoordinator() {
	c := &coordinator{timeout: scale.Duration(), deadlines: map[int]time.Time{}}
	c.log = disk.Open(c.apply)
	rpc.Serve(map[string]rpc.Handler{"open": rpc.Handle(c.open), "heartbeat": rpc.Handle(c.heartbeat)})
}

func (c *coordinator) apply(r record) {
	if r.Ended {
		delete(c.deadlines, r.Session)
		return
	}
	c.newest = r.Session
	c.deadlines[r.Session] = time.Now().Add(c.timeout)
}

func (c *coordinator) commit(r record) {
	c.log.Commit(r)
	c.apply(r)
}

func (c *coordinator) open(struct{}) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.commit(record{Session: c.newest + 1})
	return c.newest, nil
}

// heartbeat ends all expired sessions, and then extends the given session if it is still alive.
func (c *coordinator) heartbeat(session int) (status, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for id, deadline := range c.deadlines {
		if time.Now().After(deadline) {
			c.commit(record{Session: id, Ended: true})
		}
	}
	if _, alive := c.deadlines[session]; !alive {
		return status{}, nil
	}
	c.deadlines[session] = time.Now().Add(c.timeout)
	oldest := slices.Min(slices.Collect(maps.Keys(c.deadlines)))
	return status{Alive: true, Leads: session == oldest}, nil
}
