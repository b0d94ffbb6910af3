package main

import (
	"context"
	cryptorand "crypto/rand"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"textbook/internal/rpc"
)

const (
	lockAttempts = 3
	maxBackoff   = 100 * time.Millisecond
)

// A locker takes leases from a majority of the lock servers.
type locker struct {
	hosts []string
	ttl   time.Duration
	rpc   rpc.Client
}

// acquire takes the lease. The caller must call finish, which either releases the lease or leaves it to expire.
func (l *locker) acquire() (finish func(release bool), err error) {
	for range lockAttempts {
		finish, held := l.try()
		if held {
			return finish, nil
		}
		finish(true)
		time.Sleep(rand.N(maxBackoff))
	}
	return nil, rpc.Rejected("the lock is not available")
}

// try sends one request to each lock server, and returns as soon as a majority has granted or refused the lease.
func (l *locker) try() (finish func(release bool), held bool) {
	start := time.Now()
	request := lockRequest{Owner: cryptorand.Text(), TTL: l.ttl}
	votes := make(chan bool, len(l.hosts))
	finished, cancel := context.WithCancel(context.Background())
	var mustRelease atomic.Bool
	for _, host := range l.hosts {
		go func() {
			var granted bool
			err := l.rpc.Call(host, "acquire", request, &granted)
			votes <- err == nil && granted
			<-finished.Done()
			if mustRelease.Load() && (granted || err != nil) {
				l.rpc.Call(host, "release", request, nil) // If this call fails, the lease expires.
			}
		}()
	}
	finish = func(release bool) {
		mustRelease.Store(release)
		cancel()
	}
	majority := len(l.hosts)/2 + 1
	count := map[bool]int{}
	for count[true] < majority && count[false] < majority {
		count[<-votes]++
	}
	// At least half of the lease must be left for the work.
	return finish, count[true] == majority && time.Since(start) < l.ttl/2
}
