// Package scaling measures a design's throughput and latency over its number of shards, and presents the results.
package scaling

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/shirou/gopsutil/v4/cpu"

	"faultlab/checker/history"
	"faultlab/internal/latency"
	"faultlab/labs"
	"faultlab/nodes"
)

const (
	handling    = 20 * time.Microsecond // CPU time that a simulated node needs for each message it receives
	callTimeout = 2 * time.Second
	retryDelay  = 10 * time.Millisecond
	prepareTime = time.Second // for each admin request
)

// ErrStalled is wrapped by the error of a measurement in which the cluster made no progress.
var ErrStalled = errors.New("no request succeeded")

// A Point is the measurement of one cluster.
type Point struct {
	Shards int `json:"shards"`
	Cross  int `json:"cross_percent"` // of requests that span two shards
	Nodes  int `json:"nodes"`

	Rate   int `json:"per_second"` // successful requests
	Failed int `json:"failed"`
	// Linear compares the rate per shard with that of the smallest cluster with the same Cross.
	Linear int               `json:"linear_percent"`
	Kinds  []latency.Summary `json:"kinds"`

	// CPU is the utilization of the node Busiest in the simulator, and otherwise of this machine. It is 0 if unknown.
	CPU      int      `json:"cpu_percent,omitempty"`
	Busiest  nodes.ID `json:"busiest_node,omitempty"`
	Messages float64  `json:"messages_per_request,omitempty"` // that simulated nodes received
}

// measure starts a cluster for p.Shards, and fills in the other fields of p, except Linear.
func (s *Study) measure(ctx context.Context, p *Point) (err error) {
	defer labs.Recover(&err)
	design := s.Lab.Scaling
	spec := nodes.Spec{System: s.Lab.System, Topology: design.Topology(p.Shards), Seed: 1, Handling: handling}
	spec.NoJitter = true           // jitter would reorder Raft's appends, which TCP never does
	received := map[nodes.ID]int{} // stays empty if the nodes are other processes
	spec.System.New = func(bug string) nodes.Node { return countingNode{s.Lab.System.New(bug), received} }
	cluster, err := s.Start(spec)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, cluster.Close()) }()
	l := &load{Cluster: cluster, lab: s.Lab, topology: spec.Topology, kindOf: s.Lab.KindOf(spec.Topology)}
	if err := l.prepare(ctx, p.Shards); err != nil {
		return err
	}
	for i := range s.Clients * p.Shards {
		l.After(design.RampUp/2*time.Duration(i)/time.Duration(s.Clients*p.Shards), l.client(p, i))
	}
	if err := l.advance(ctx, design.RampUp); err != nil {
		return err
	}
	clear(received)
	if s.Real {
		machineCPU()
	}
	l.took = latency.Samples{}
	began := l.Now()
	if err := l.advance(ctx, s.Time); err != nil {
		return err
	}
	elapsed := l.Now() - began
	if l.succeeded == 0 {
		return fmt.Errorf("%w in %s; try a longer --time or fewer --clients", ErrStalled, s.Time)
	}
	p.Nodes = len(spec.Topology.Members)
	p.Rate = max(1, int(time.Duration(l.succeeded)*time.Second/elapsed))
	p.Kinds = l.took.Summaries()
	messages := 0
	for _, m := range spec.Topology.Members {
		messages += received[m.ID]
		if received[m.ID] > received[p.Busiest] {
			p.Busiest = m.ID
		}
	}
	p.Messages = float64(100*messages/l.succeeded) / 100
	p.CPU = int(100 * handling * time.Duration(received[p.Busiest]) / elapsed)
	if s.Real {
		p.CPU = machineCPU()
	}
	return nil
}

// machineCPU returns the utilization of all cores since the last call, in percent, or 0 if it is unknown.
func machineCPU() int {
	percent, err := cpu.Percent(0, false)
	if err != nil || len(percent) == 0 {
		return 0
	}
	return int(percent[0])
}

// A countingNode counts the messages that its node receives.
type countingNode struct {
	nodes.Node
	received map[nodes.ID]int
}

func (n countingNode) Receive(env nodes.Env, m nodes.Message) {
	n.received[env.ID()]++
	n.Node.Receive(env, m)
}

// A load drives the clients of one cluster.
type load struct {
	labs.Cluster
	lab       labs.Lab
	topology  nodes.Topology
	kindOf    func(*history.Op) string
	took      latency.Samples // nil before the measurement
	succeeded int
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

// prepare waits for the first elections, and creates the shards.
func (l *load) prepare(ctx context.Context, shards int) error {
	err := l.advance(ctx, l.lab.Defaults.WarmUp)
	if err != nil || l.lab.Scaling.Prepare == nil {
		return err
	}
	for _, request := range l.lab.Scaling.Prepare(shards) {
		done := false
		l.call("admin", l.topology.Members[0], request, func(_ any, ok bool) { done = ok })
		if err := l.advance(ctx, prepareTime); err != nil {
			return err
		}
		if !done {
			return fmt.Errorf("create the shards: %w in %s", ErrStalled, prepareTime)
		}
	}
	return nil
}

// client returns the function that starts client i.
func (l *load) client(p *Point, i int) (next func()) {
	shard := i % p.Shards
	id, request := l.lab.Scaling.Client(shard, i/p.Shards)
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
			if l.took != nil && ok {
				kind := l.kindOf(&history.Op{Region: gateway.Region, In: body, Out: reply})
				l.took[kind] = append(l.took[kind], l.Now()-began)
				l.succeeded++
			} else if l.took != nil {
				p.Failed++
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
