package main

import (
	"math/rand/v2"
	"sync"
	"sync/atomic"

	"textbook/internal/bug"
	"textbook/internal/disk"
	"textbook/internal/rpc"
)

type status int

const (
	aborted status = iota // also presumed for an unknown transaction
	undecided
	committed
)

type coordinator struct {
	peers        rpc.Client
	participants []string
	log          disk.Log[uint64] // the committed transactions

	mu     sync.Mutex
	status map[uint64]status
}

func runCoordinator(participants []string) {
	c := &coordinator{participants: participants, status: map[uint64]status{}}
	c.log = disk.Open(func(id uint64) { c.set(id, committed) })
	rpc.Serve(map[string]rpc.Handler{"txn": rpc.Handle(c.txn), "inquire": rpc.Handle(c.inquire)})
}

func (c *coordinator) set(id uint64, s status) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.status[id] = s
}

func (c *coordinator) owner(s step) string { return c.participants[s.key()%len(c.participants)] }

func (c *coordinator) txn(in struct{ Steps []step }) ([]step, error) {
	id := rand.Uint64()
	shards := map[string][]step{}
	for _, s := range in.Steps {
		shards[c.owner(s)] = append(shards[c.owner(s)], s)
	}
	c.set(id, undecided)
	if !c.prepare(id, shards) {
		c.set(id, aborted)
		c.announce(decision{id, false}, shards)
		return nil, rpc.Rejected("aborted")
	}
	if bug.On("decision-sent-before-logged") {
		c.set(id, committed)
		c.announce(decision{id, true}, shards)
		c.log.Commit(id)
	} else {
		c.log.Commit(id)
		c.set(id, committed)
		c.announce(decision{id, true}, shards)
	}
	for i, s := range in.Steps {
		host := c.owner(s)
		in.Steps[i] = shards[host][0]
		shards[host] = shards[host][1:]
	}
	return in.Steps, nil
}

// prepare reports whether all participants voted yes. It replaces the steps in shards with their results.
func (c *coordinator) prepare(id uint64, shards map[string][]step) bool {
	var calls sync.WaitGroup
	var failed atomic.Bool
	for host, steps := range shards {
		calls.Go(func() {
			var results []step
			if c.peers.Call(host, "prepare", prepareRequest{id, steps}, &results) != nil {
				failed.Store(true)
			}
			copy(steps, results)
		})
	}
	calls.Wait()
	return !failed.Load()
}

// announce sends the decision once. A participant that misses it inquires later.
func (c *coordinator) announce(d decision, shards map[string][]step) {
	var calls sync.WaitGroup
	for host := range shards {
		calls.Go(func() { c.peers.Call(host, "decide", d, nil) })
	}
	calls.Wait()
}

func (c *coordinator) inquire(id uint64) (decision, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.status[id] == undecided && !bug.On("abort-presumed-while-undecided") {
		return decision{}, rpc.Rejected("undecided")
	}
	return decision{id, c.status[id] == committed}, nil
}
