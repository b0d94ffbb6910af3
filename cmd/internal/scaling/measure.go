// Package scaling measures a design's throughput and latency over its number of shards, and presents the results.
package scaling

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/shirou/gopsutil/v4/cpu"

	"faultlab/internal/latency"
	"faultlab/labs"
	"faultlab/nodes"
)

const (
	handling     = 20 * time.Microsecond // CPU time that a simulated node needs for each message it receives
	callTimeout  = 2 * time.Second
	retryDelay   = 10 * time.Millisecond
	adminTimeout = 10 * time.Second
)

// ErrStalled is wrapped by the error of a measurement in which the cluster made no progress.
var ErrStalled = errors.New("no request succeeded")

// A Point is the measurement of one cluster.
type Point struct {
	Shards  int `json:"shards"`
	Cross   int `json:"cross_percent"` // of requests that span two shards
	Nodes   int `json:"nodes"`
	Clients int `json:"clients_per_shard"`

	Rate   int `json:"per_second"` // successful requests
	Failed int `json:"failed"`
	// Mirrored is the rate at which the slowest mirror received requests, or nil if the design has no mirrors.
	Mirrored *int `json:"mirrored_per_second,omitempty"`
	// Saturated is true if a CPU was fully used, or if half as many clients reached nearly the same rate.
	Saturated bool `json:"saturated"`
	// Linear compares the rate per shard with that of the smallest cluster with the same Cross. It is 0 unless both
	// are saturated.
	Linear int               `json:"linear_percent"`
	Kinds  []latency.Summary `json:"kinds"`

	// CPU is the utilization of the node Busiest in the simulator, and otherwise of this machine. It is 0 if unknown.
	CPU      int      `json:"cpu_percent,omitempty"`
	Busiest  nodes.ID `json:"busiest_node,omitempty"`
	Messages float64  `json:"messages_per_request,omitempty"` // that simulated nodes received
}

// withCluster starts a cluster, and calls f once the first elections are over.
func (s *Study) withCluster(ctx context.Context, t nodes.Topology, f func(*load) error) (err error) {
	defer labs.Recover(&err)
	l := &load{lab: s.Lab, real: s.Real, topology: t, kindOf: s.Lab.Display.KindOf(t), received: map[nodes.ID]int{}}
	spec := nodes.Spec{System: s.Lab.System, Topology: t, Seed: 1, Handling: handling}
	spec.NoJitter = true // jitter would reorder Raft's appends, which TCP never does
	spec.System.New = func(bug string) nodes.Node { return countingNode{s.Lab.System.New(bug), l.received} }
	l.Cluster, err = s.Start(spec)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, l.Close()) }()
	if err := l.advance(ctx, s.Lab.Defaults.WarmUp); err != nil {
		return err
	}
	return f(l)
}

// measure starts a cluster for p.Shards, p.Cross and p.Clients, and fills in the other fields of p, except Linear.
func (s *Study) measure(ctx context.Context, p *Point) error {
	design := s.Lab.Scaling
	return s.withCluster(ctx, design.Topology(p.Shards), func(l *load) error {
		if err := l.prepare(ctx, p.Shards); err != nil {
			return err
		}
		if err := l.rampUp(ctx, p, design.Client); err != nil {
			return err
		}
		before := l.queryMirrors()
		if err := l.sample(ctx, s.Time, p); err != nil {
			return err
		}
		return l.measureMirrors(ctx, before, p)
	})
}

// sample runs the load for the time d, and records its rate, latencies and CPU utilization in p.
func (l *load) sample(ctx context.Context, d time.Duration, p *Point) error {
	clear(l.received)
	if l.real {
		machineCPU()
	}
	l.tally = tally{took: latency.Samples{}}
	defer func() { l.tally = tally{} }()
	began := l.Now()
	if err := l.advance(ctx, d); err != nil {
		return err
	}
	elapsed := l.Now() - began
	if l.succeeded == 0 {
		return fmt.Errorf("%w in %s; try a longer --time or fewer --clients", ErrStalled, d)
	}
	p.Nodes = len(l.topology.Members)
	p.Rate = max(1, perSecond(l.succeeded, elapsed))
	p.Failed = l.failed
	p.Kinds = l.took.Summaries()
	messages := 0
	for _, m := range l.topology.Members {
		messages += l.received[m.ID]
		if l.received[m.ID] > l.received[p.Busiest] {
			p.Busiest = m.ID
		}
	}
	p.Messages = float64(100*messages/l.succeeded) / 100
	p.CPU = int(100 * handling * time.Duration(l.received[p.Busiest]) / elapsed)
	p.Saturated = p.CPU >= busyNode
	if l.real {
		p.CPU = machineCPU()
		p.Saturated = p.CPU >= busyMachine
	}
	return nil
}

func perSecond(n int, d time.Duration) int { return int(time.Duration(n) * time.Second / d) }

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
