// Edge servers answer reads from memory while they hold a read lease on the key. Before the origin server changes a key,
// it recalls the leases on that key. It rejects the write if a lease has neither been returned nor expired.
package main

import (
	"os"
	"sync"
	"time"

	"textbook/internal/rpc"
	"textbook/internal/service"
)

func main() {
	switch os.Args[1] {
	case "edge":
		serveEdge()
	case "origin":
		serveOrigin()
	}
}

type update struct{ Key, Value int }

type fetch struct {
	Key  int
	Edge string
}

type grant struct {
	Value int
	Lease time.Duration // zero if the edge must not keep the value
}

// A slot is an edge's state of one key.
type slot struct {
	value   int
	expires time.Time
	recalls int // lets a read detect that a recall has overtaken its grant
}

type edge struct {
	name   string
	origin rpc.Client

	mu    sync.Mutex
	slots map[int]slot
}

func serveEdge() {
	e := &edge{name: service.Name(), slots: map[int]slot{}}
	rpc.Serve(map[string]rpc.Handler{
		"read": rpc.Handle(e.read), "write": rpc.Handle(e.write), "recall": service.Locked(&e.mu, e.recall),
	})
}

func (e *edge) read(key int) (int, error) {
	// The edge counts a lease from before its request, so the lease ends here before it ends at the origin.
	start := time.Now()
	e.mu.Lock()
	cached := e.slots[key]
	e.mu.Unlock()
	if start.Before(cached.expires) {
		return cached.value, nil
	}
	var g grant
	if err := e.origin.Call("origin", "fetch", fetch{Key: key, Edge: e.name}, &g); err != nil {
		return 0, err
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if g.Lease > 0 && e.slots[key].recalls == cached.recalls {
		e.slots[key] = slot{value: g.Value, expires: start.Add(g.Lease), recalls: cached.recalls}
	}
	return g.Value, nil
}

func (e *edge) write(in update) (any, error) { return nil, e.origin.Call("origin", "write", in, nil) }

func (e *edge) recall(key int) (any, error) {
	e.slots[key] = slot{recalls: e.slots[key].recalls + 1}
	return nil, nil
}
