package main

import (
	"sync"
	"time"

	"textbook/internal/disk"
	"textbook/internal/rpc"
)

type lockRequest struct {
	Owner string
	TTL   time.Duration
}

type lease struct {
	Owner   string
	Expires time.Time
}

// A lockServer has one durable lease. It does not know the other lock servers.
type lockServer struct {
	mu    sync.Mutex
	log   disk.Log[lease]
	lease lease
}

func runLockServer() {
	s := &lockServer{}
	s.log = disk.Open(func(l lease) { s.lease = l })
	rpc.Serve(map[string]rpc.Handler{"acquire": rpc.Handle(s.acquire), "release": rpc.Handle(s.release)})
}

func (s *lockServer) acquire(in lockRequest) (bool, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if time.Now().Before(s.lease.Expires) {
		return false, nil
	}
	s.lease = lease{Owner: in.Owner, Expires: time.Now().Add(in.TTL)}
	s.log.Commit(s.lease)
	return true, nil
}

func (s *lockServer) release(in lockRequest) (any, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.lease.Owner == in.Owner {
		s.lease = lease{}
		s.log.Commit(s.lease)
	}
	return nil, nil
}
