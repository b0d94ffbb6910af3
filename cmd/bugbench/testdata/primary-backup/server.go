package main

import (
	"errors"
	"log"
	"sync"
	"sync/atomic"
	"time"

	"textbook/internal/bug"
	"textbook/internal/disk"
	"textbook/internal/rpc"
)

const (
	errNotPrimary = rpc.Rejected("not the primary")
	errOldView    = rpc.Rejected("old view")
)

// An entry is the value of a key. The version orders writes that reach the backup out of order.
type entry struct{ Value, Version int }

// An update is a log record, and a message from the primary to the backup. It has one entry for a write, all entries
// for a state transfer, and none for a read or a new view.
type update struct {
	View    view
	Entries map[int]entry `json:",omitzero"`
}

type request struct{ Key, Value int }

type server struct {
	name  string
	peers rpc.Client
	acked atomic.Int64 // see ping.Acked

	mu      sync.Mutex
	log     disk.Log[update]
	view    view
	entries map[int]entry
	serving bool // whether this is the primary, and the backup has all its entries
}

func runServer(name string) {
	s := &server{name: name, entries: map[int]entry{}}
	s.log = disk.Open(s.apply)
	views := make(chan view, 1)
	go s.ping(views)
	go func() {
		for v := range views {
			s.adopt(v)
		}
	}()
	rpc.Serve(map[string]rpc.Handler{
		"read": rpc.Handle(s.read), "write": rpc.Handle(s.write), "leader": rpc.Handle(s.leader),
		"replicate": rpc.Handle(s.replicate),
	})
}

func (s *server) apply(u update) {
	if u.View.Number > s.view.Number {
		s.view = u.View
		s.serving = false
		if s.view.Primary != s.name {
			clear(s.entries) // they may include writes that the primary of this view never had
		}
	}
	for key, e := range u.Entries {
		if e.Version > s.entries[key].Version {
			s.entries[key] = e
		}
	}
}

// commit logs and applies an update, unless it changes nothing.
func (s *server) commit(u update) {
	if u.View.Number > s.view.Number || len(u.Entries) > 0 {
		s.log.Commit(u)
		s.apply(u)
	}
}

// ping never takes the mutex, so that a primary that waits for its backup does not seem dead.
func (s *server) ping(views chan<- view) {
	for range time.Tick(pingEvery) {
		var v view
		if s.peers.Call(viewHost, "ping", ping{s.name, int(s.acked.Load())}, &v) == nil {
			select {
			case views <- v:
			default:
			}
		}
	}
}

// adopt enters a view if it is new. A primary then transfers its state, if the backup may lack a part of it.
func (s *server) adopt(v view) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.commit(update{View: v})
	if s.view.Primary == s.name && !s.serving && s.forward(update{s.view, s.entries}) == nil {
		s.serving = true
		s.acked.Store(int64(s.view.Number))
		log.Printf("serving as the primary of view %d", s.view.Number)
	}
}

// forward sends an update to the backup. Without a backup, no server can be promoted, so the primary acts alone.
func (s *server) forward(u update) error {
	if u.View.Backup == "" {
		return nil
	}
	return s.peers.Call(u.View.Backup, "replicate", u, nil)
}

func (s *server) replicate(u update) (any, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if u.View.Number < s.view.Number && !bug.On("backup-accepts-old-view") {
		return nil, errOldView
	}
	s.commit(u)
	return nil, nil
}

func (s *server) leader(struct{}) (bool, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.view.Primary == s.name, nil
}

func (s *server) read(in request) (int, error) {
	s.mu.Lock()
	serving := s.serving
	confirm := update{View: s.view}
	value := s.entries[in.Key].Value
	s.mu.Unlock()
	switch {
	case !serving:
		return 0, errNotPrimary
	case bug.On("read-at-deposed-primary"):
		return value, nil
	}
	return value, s.forward(confirm)
}

func (s *server) write(in request) (any, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.serving {
		return nil, errNotPrimary
	}
	u := update{s.view, map[int]entry{in.Key: {in.Value, s.entries[in.Key].Version + 1}}}
	s.commit(u)
	if bug.On("ack-before-replication") {
		go func() {
			if s.forward(u) != nil {
				s.mu.Lock()
				defer s.mu.Unlock()
				s.serving = false
			}
		}()
	} else if s.forward(u) != nil {
		s.serving = false // until the next state transfer
		if !bug.On("replication-error-ignored") {
			return nil, errors.New("the backup did not confirm the write")
		}
	}
	return nil, nil
}
