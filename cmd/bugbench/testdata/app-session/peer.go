package main

import (
	"log"
	"sync/atomic"
	"time"

	"textbook/internal/bug"
	"textbook/internal/rpc"
	"textbook/internal/scale"
	"textbook/internal/store"
)

const (
	numberKey     = "invoice"
	maxRetryDelay = time.Second
	errNotLeader  = rpc.Rejected("not the leader")
)

func staleLeader() bool {
	return bug.On("stale-leader")
}

// A term is the state of a leader during one session.
type term struct {
	number  atomic.Int64              // the highest number in use
	expires atomic.Pointer[time.Time] // the earliest time at which the session can end
}

// valid reports whether the leader may still act in this term.
func (t *term) valid() bool {
	return t != nil && (staleLeader() || time.Now().Before(*t.expires.Load()))
}

type peer struct {
	timeout     time.Duration
	coordinator rpc.Client
	store       store.Client
	session     int                  // 0 if the peer has none; only heartbeat uses it
	term        atomic.Pointer[term] // nil on a follower
}

func runPeer() {
	p := &peer{timeout: scale.Duration()}
	go func() {
		for {
			delay := p.timeout / 3
			if err := p.heartbeat(); err != nil {
				log.Printf("keep the session alive: %v", err)
				delay = min(delay, maxRetryDelay)
			}
			time.Sleep(delay)
		}
	}()
	rpc.Serve(map[string]rpc.Handler{
		"generate": rpc.Handle(p.generate),
		"leader":   rpc.Handle(func(struct{}) (bool, error) { return p.term.Load().valid(), nil }),
	})
}

// heartbeat opens or extends the session, and starts or ends a term according to the reply.
func (p *peer) heartbeat() error {
	if p.session == 0 {
		if err := p.coordinator.Call(coordinatorHost, "open", nil, &p.session); err != nil {
			return err
		}
	}
	expires := time.Now().Add(p.timeout)
	var reply status
	if err := p.coordinator.Call(coordinatorHost, "heartbeat", p.session, &reply); err != nil {
		return err
	}
	switch current := p.term.Load(); {
	case !reply.Alive:
		log.Printf("session %d has ended", p.session)
		p.term.Store(nil)
		p.session = 0
	case current != nil:
		current.expires.Store(&expires)
	case reply.Leads:
		saved, err := p.store.Get(numberKey)
		if err != nil {
			return err
		}
		next := &term{}
		next.number.Store(int64(saved.Value))
		next.expires.Store(&expires)
		p.term.Store(next)
		log.Printf("leading in session %d, after number %d", p.session, saved.Value)
	}
	return nil
}

func (p *peer) generate(struct{}) (int, error) {
	current := p.term.Load()
	if !current.valid() {
		return 0, errNotLeader
	}
	number := int(current.number.Add(1))
	if err := p.store.Raise(numberKey, number); err != nil {
		return 0, err
	}
	// The next leader is sure to see the number only if it was saved before the session ended.
	if !current.valid() {
		return 0, errNotLeader
	}
	return number, nil
}
