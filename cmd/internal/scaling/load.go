package scaling

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/latency"
	"faultlab/labs"
	"faultlab/nodes"
)

// A load drives the clients of one cluster.
type load struct {
	labs.Cluster
	lab       labs.Lab
	topology  nodes.Topology
	kindOf    func(*history.Op) string
	real      bool
	received  map[nodes.ID]int // stays empty if the nodes are other processes
	lastReply any              // of a successful request
	tally
}

// A tally counts the requests that end during a sample.
type tally struct {
	took              latency.Samples // nil outside a sample
	succeeded, failed int
}

// advance runs the cluster for the time d, or until ctx ends.
func (l *load) advance(ctx context.Context, d time.Duration) error {
	for end := l.Now() + d; l.Now() < end && ctx.Err() == nil; {
		if err := l.Run(min(end, l.Now()+50*time.Millisecond)); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// await runs the cluster until done returns true. It returns ErrStalled after the timeout.
func (l *load) await(ctx context.Context, timeout time.Duration, done func() bool) error {
	for end := l.Now() + timeout; !done(); {
		if l.Now() >= end {
			return fmt.Errorf("%w in %s", ErrStalled, timeout)
		}
		if err := l.advance(ctx, retryDelay); err != nil {
			return err
		}
	}
	return nil
}

// prepare creates the shards.
func (l *load) prepare(ctx context.Context, shards int) error {
	if l.lab.Scaling.Prepare == nil {
		return nil
	}
	for _, request := range l.lab.Scaling.Prepare(shards) {
		done := false
		l.call("admin", l.topology.Members[0], request, func(_ any, ok bool) { done = ok })
		if err := l.await(ctx, adminTimeout, func() bool { return done }); err != nil {
			return fmt.Errorf("create the shards: %w", err)
		}
	}
	return nil
}

// A clientFunc has the type of [labs.Scaling.Client].
type clientFunc func(shard, i int) (nodes.ID, func(number uint64, other int) any)

// rampUp starts the clients of p one by one, and lets the load settle.
func (l *load) rampUp(ctx context.Context, p *Point, newClient clientFunc) error {
	d, clients := l.lab.Scaling.RampUp, p.Clients*p.Shards
	for i := range clients {
		l.After(d/2*time.Duration(i)/time.Duration(clients), l.client(p, i, newClient))
	}
	return l.advance(ctx, d)
}

// client returns the function that starts client i.
func (l *load) client(p *Point, i int, newClient clientFunc) (next func()) {
	shard := i % p.Shards
	id, request := newClient(shard, i/p.Shards)
	gateway, _ := l.topology.Member(id)
	name := nodes.ID(fmt.Sprint("client", i))
	random := rand.New(nodes.Generator(1, string(name)))
	var number uint64
	return func() {
		other := shard
		if random.IntN(100) < p.Cross {
			other = (shard + 1 + random.IntN(p.Shards-1)) % p.Shards
		}
		number++
		body := request(number, other)
		began := l.Now()
		l.call(name, gateway, body, func(reply any, ok bool) {
			if ok {
				l.lastReply = reply
			}
			if l.took != nil && ok {
				kind := l.kindOf(&history.Op{Region: gateway.Region, In: body, Out: reply})
				l.took[kind] = append(l.took[kind], l.Now()-began)
				l.succeeded++
			} else if l.took != nil {
				l.failed++
			}
			next()
		})
	}
}

// call sends a request from the gateway's zone, and repeats the request until its outcome is known.
func (l *load) call(client nodes.ID, gateway nodes.Member, body any, done func(reply any, ok bool)) {
	classify := l.lab.Scaling.Outcome
	if classify == nil {
		classify = l.lab.Outcome
	}
	from := nodes.Member{ID: client, Region: gateway.Region, Zone: gateway.Zone}
	l.Call(from, gateway.ID, body, callTimeout, func(reply any, replied bool) {
		if !replied || classify(body, reply) == history.Unknown {
			l.After(retryDelay, func() { l.call(client, gateway, body, done) })
			return
		}
		done(reply, classify(body, reply) == history.OK)
	})
}
