package main

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"textbook/internal/bug"
	"textbook/internal/rpc"
	"textbook/internal/scale"
	"textbook/internal/service"
)

type api struct {
	client   rpc.Client
	replicas []string

	mu    sync.Mutex
	heard map[string]time.Time // when each replica last answered a heartbeat
}

func serveAPI() {
	a := &api{replicas: service.Hosts("REPLICAS"), heard: map[string]time.Time{}}
	for _, host := range a.replicas {
		a.markAlive(host)
		go service.Repeat("ping "+host, func() error { return a.ping(host) })
	}
	rpc.Serve(map[string]rpc.Handler{"read": rpc.Handle(a.read), "write": rpc.Handle(a.write)})
}

func (a *api) ping(host string) error {
	if err := a.client.Call(host, "ping", nil, nil); err != nil {
		return err
	}
	a.markAlive(host)
	return nil
}

func (a *api) markAlive(host string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.heard[host] = time.Now()
}

// alive returns the replicas that have answered a heartbeat within the timeout.
func (a *api) alive() []string {
	a.mu.Lock()
	defer a.mu.Unlock()
	dead := func(host string) bool { return time.Since(a.heard[host]) > scale.Duration() }
	return slices.DeleteFunc(slices.Clone(a.replicas), dead)
}

// quorum sends a request to the live replicas, waits for a majority, and returns the newest entry in their replies.
func (a *api) quorum(method string, in any) (entry, error) {
	hosts := a.alive()
	// The bug: a majority of the live replicas need not intersect the majority of another API server.
	needed := len(hosts)/2 + 1
	if !bug.On("quorum-shrinks") {
		needed = len(a.replicas)/2 + 1
	}
	type result struct {
		entry entry
		err   error
	}
	results := make(chan result, len(hosts))
	for _, host := range hosts {
		go func() {
			var r result
			r.err = a.client.Call(host, method, in, &r.entry)
			results <- r
		}()
	}
	var replies []entry
	for range hosts {
		if r := <-results; r.err == nil {
			replies = append(replies, r.entry)
		}
		if len(replies) == needed {
			return slices.MaxFunc(replies, compareVersions), nil
		}
	}
	return entry{}, fmt.Errorf("%s: got %d of %d replies", method, len(replies), needed)
}

// read writes the newest entry back to a majority, so that no later read returns an older one.
func (a *api) read(key int) (int, error) {
	newest, err := a.quorum("get", key)
	if err != nil {
		return 0, err
	}
	_, err = a.quorum("put", newest)
	return newest.Value, err
}

func (a *api) write(in entry) (any, error) {
	newest, err := a.quorum("get", in.Key)
	if err != nil {
		return nil, rpc.Rejected(err.Error())
	}
	_, err = a.quorum("put", newest.successor(in.Value))
	return nil, err
}
