// The server has one lock with fencing tokens, the resource that the lock protects, and renewable leases. Deadlines
// are not stored: after a restart, the lock and each lease get their full TTL again.
package main

import (
	"sync"
	"time"

	"textbook/internal/bug"
	"textbook/internal/disk"
	"textbook/internal/rpc"
)

// A record is a change of the state. A request has the same fields, without Op.
type record struct {
	Op    string
	Owner string `json:",omitzero"`
	Token int    `json:",omitzero"`
	ID    int    `json:",omitzero"` // of a lease
	TTL   int    `json:",omitzero"` // in seconds
}

func (r record) deadline() time.Time { return time.Now().Add(time.Duration(r.TTL) * time.Second) }

type server struct {
	mu      sync.Mutex
	log     disk.Log[record]
	holder  string
	expires time.Time
	token   int               // the highest token granted
	fence   int               // the highest token that the resource has accepted
	leases  map[int]time.Time // the deadline of each lease
}

func main() {
	s := &server{leases: map[int]time.Time{}}
	s.log = disk.Open(s.apply)
	switch {
	case bug.On("holder-not-durable"):
		s.holder = ""
	case bug.On("token-not-durable"):
		s.token = 0
	case bug.On("fence-not-durable"):
		s.fence = 0
	}
	rpc.Serve(map[string]rpc.Handler{
		"acquire": s.locked(s.acquire), "release": s.locked(s.release), "use": s.locked(s.use),
		"grant": s.locked(s.grant), "renew": s.locked(s.renew), "alive": s.locked(s.alive),
	})
}

// locked returns a handler that calls f with the mutex held.
func (s *server) locked(f func(record) any) rpc.Handler {
	return rpc.Handle(func(in record) (any, error) {
		s.mu.Lock()
		defer s.mu.Unlock()
		return f(in), nil
	})
}

func (s *server) apply(r record) {
	switch r.Op {
	case "acquire":
		s.holder = r.Owner
		s.expires = r.deadline()
		s.token = r.Token
	case "release":
		s.holder = ""
	case "use":
		s.fence = r.Token
	case "grant":
		s.leases[r.ID] = r.deadline()
	case "expire":
		delete(s.leases, r.ID)
	}
}

func (s *server) commit(op string, r record) {
	r.Op = op
	s.log.Commit(r)
	s.apply(r)
}

func (s *server) acquire(in record) any {
	if s.holder != "" && time.Now().Before(s.expires) {
		return nil
	}
	in.Token = s.token + 1
	s.commit("acquire", in)
	return in.Token
}

func (s *server) release(in record) any {
	if in.Owner == s.holder || bug.On("anyone-releases") {
		s.commit("release", in)
	}
	return nil
}

func (s *server) use(in record) any {
	if in.Token > s.fence {
		s.commit("use", in)
	}
	return in.Token == s.fence
}

func (s *server) grant(in record) any {
	s.commit("grant", in)
	return in.ID
}

func (s *server) renew(in record) any {
	if !bug.On("renewal-after-expiry") && s.expired(in.ID) {
		return false
	}
	s.leases[in.ID] = in.deadline()
	return true
}

func (s *server) alive(in record) any { return !s.expired(in.ID) }

// expired reports whether the lease is gone. It logs an expiry first, so that a restart cannot revive the lease.
func (s *server) expired(id int) bool {
	deadline, exists := s.leases[id]
	if exists && time.Now().After(deadline) {
		s.commit("expire", record{ID: id})
		return true
	}
	return !exists
}
