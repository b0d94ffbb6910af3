// Package store is the database of the app-* programs. It holds versioned numbers by key, and one table of rows.
// Every change is durable before it is visible.
package store

import (
	"slices"
	"sync"

	"textbook/internal/disk"
	"textbook/internal/rpc"
)

// An Item is a number with its version. A key that was never written has the zero Item.
type Item struct{ Value, Version int }

// A change is a request to write, and also a record of the log.
type change struct {
	Key       string `json:",omitzero"` // of a row: its optional idempotency key
	Value     int
	Row       bool `json:",omitzero"`
	IfVersion *int `json:",omitzero"`
	IfGreater bool `json:",omitzero"`
}

type server struct {
	mu       sync.Mutex
	log      disk.Log[change]
	items    map[string]Item
	rows     []int
	inserted map[string]bool // by idempotency key
}

// Serve runs the store. It does not return.
func Serve() {
	s := &server{items: map[string]Item{}, inserted: map[string]bool{}}
	s.log = disk.Open(s.apply)
	rpc.Serve(map[string]rpc.Handler{"get": rpc.Handle(s.get), "rows": rpc.Handle(s.list), "write": rpc.Handle(s.write)})
}

func (s *server) get(key string) (Item, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.items[key], nil
}

func (s *server) list(struct{}) ([]int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.rows), nil
}

func (s *server) write(c change) (any, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch item := s.items[c.Key]; {
	case c.IfVersion != nil && *c.IfVersion != item.Version:
		return nil, rpc.Rejected("the version has changed")
	case c.IfGreater && c.Value <= item.Value, c.Row && s.inserted[c.Key]:
		return nil, nil
	}
	s.log.Commit(c)
	s.apply(c)
	return nil, nil
}

func (s *server) apply(c change) {
	if !c.Row {
		s.items[c.Key] = Item{Value: c.Value, Version: s.items[c.Key].Version + 1}
		return
	}
	s.rows = append(s.rows, c.Value)
	if c.Key != "" {
		s.inserted[c.Key] = true
	}
}
