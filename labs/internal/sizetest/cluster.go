//go:build linux

package sizetest

import (
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"faultlab/nodes"
	"faultlab/nodes/cluster/host"
	"faultlab/nodes/wire"
)

// A Cluster is the node processes of one design.
type Cluster struct {
	// OnEvent, if set before Start, receives each event that a node emits. Calls for different nodes are concurrent.
	OnEvent func(from nodes.ID, event any)

	tb        testing.TB
	system    string
	topology  nodes.Topology
	codec     *wire.Codec
	addresses map[nodes.ID]string
	nodes     map[nodes.ID]*node
	lastID    atomic.Uint64

	mu      sync.Mutex
	leaders map[string]leader // by group
	changes int
}

type node struct {
	dir          string
	pprofAddress string
	process      *Process // nil while the node is down
	started      bool     // it has run before
	earlierCPU   float64  // seconds used by the node's killed processes
	conn         atomic.Pointer[conn]

	// Cluster.mu guards these fields.
	log     []string
	reached map[string]int
	traps   map[string]func() // by probe: runs once, when the node next reaches the probe
}

// New returns a cluster in which no node runs yet. A knob that the topology omits has its default for real clusters.
func New(tb testing.TB, system nodes.System, topology nodes.Topology) *Cluster {
	c := &Cluster{
		tb: tb, system: system.Name, topology: topology,
		codec:     wire.Must(append(slices.Clip(system.Bodies), wire.Error{})...),
		addresses: map[nodes.ID]string{}, nodes: map[nodes.ID]*node{}, leaders: map[string]leader{},
	}
	dir, free := tb.TempDir(), FreeAddresses(tb, 2*len(topology.Members))
	for i, id := range topology.IDs() {
		c.addresses[id] = free[2*i]
		c.nodes[id] = &node{
			dir: filepath.Join(dir, string(id)), pprofAddress: free[2*i+1],
			reached: map[string]int{}, traps: map[string]func(){},
		}
	}
	tb.Cleanup(c.logFailure)
	return c
}

func (c *Cluster) orAll(ids []nodes.ID) []nodes.ID {
	if len(ids) == 0 {
		return c.topology.IDs()
	}
	return ids
}

// Running returns the nodes that are up.
func (c *Cluster) Running() []nodes.ID {
	return slices.DeleteFunc(c.topology.IDs(), func(id nodes.ID) bool { return c.nodes[id].process == nil })
}

// Start starts the given nodes, or all nodes, unless they are up. A node keeps its disk from an earlier start.
func (c *Cluster) Start(ids ...nodes.ID) {
	c.tb.Helper()
	down := slices.DeleteFunc(slices.Clone(c.orAll(ids)), func(id nodes.ID) bool { return c.nodes[id].process != nil })
	for _, id := range down {
		n := c.nodes[id]
		args := []string{"node", c.system, "--listen", c.addresses[id], "--data", n.dir}
		if !n.started { // a test may start one region before the others
			args = append(args, "--new-cluster")
		}
		n.started = true
		n.process = StartProcess(c.tb, []string{pprofVariable + "=" + n.pprofAddress}, os.Args[0], args...)
	}
	for _, id := range down {
		c.nodes[id].conn.Store(c.dial(id))
	}
	ctx, cancel := context.WithTimeout(c.tb.Context(), waitTimeout)
	defer cancel()
	Parallel(c.tb, len(down), len(down), func(_, i int) error {
		init := host.Init{NodeID: down[i], NodeIDs: c.topology.IDs(), Topology: &c.topology, Addresses: c.addresses, Seed: 1}
		_, err := expect[host.InitOK](c.exchange(ctx, host.Lab, down[i], host.Protocol(), init))
		return err
	})
}

// Kill kills the given nodes, or all nodes, at the same time. It returns when their last reports have been read.
func (c *Cluster) Kill(ids ...nodes.ID) {
	for _, id := range c.orAll(ids) {
		if p := c.nodes[id].process; p != nil {
			p.signal()
		}
	}
	for _, id := range c.orAll(ids) {
		if n := c.nodes[id]; n.process != nil {
			n.earlierCPU += n.process.CPUSeconds()
			n.process = nil
			<-n.conn.Swap(nil).closed
			c.depose(id)
		}
	}
}

// Restart kills and starts the given nodes, or all nodes that are up.
func (c *Cluster) Restart(ids ...nodes.ID) {
	c.tb.Helper()
	if len(ids) == 0 {
		ids = c.Running()
	}
	c.Kill(ids...)
	c.Start(ids...)
}

// Address returns the host and port of a node, which also serve HTTP.
func (c *Cluster) Address(id nodes.ID) string { return c.addresses[id] }

// CPUSeconds returns the CPU time that the given nodes, or all nodes, have used over all their starts.
func (c *Cluster) CPUSeconds(ids ...nodes.ID) (sum float64) {
	for _, id := range c.orAll(ids) {
		n := c.nodes[id]
		sum += n.earlierCPU
		if n.process != nil {
			sum += n.process.CPUSeconds()
		}
	}
	return sum
}

// RSS returns the largest resident memory among the given nodes, or all nodes, and the largest peak since a node's last
// start, in bytes. Nodes that are down do not count.
func (c *Cluster) RSS(ids ...nodes.ID) (current, peak int) {
	for _, id := range c.orAll(ids) {
		if p := c.nodes[id].process; p != nil {
			now, most := p.RSS()
			current, peak = max(current, now), max(peak, most)
		}
	}
	return current, peak
}

// DiskBytes returns the size of a node's files.
func (c *Cluster) DiskBytes(id nodes.ID) (sum int) {
	_ = filepath.Walk(c.nodes[id].dir, func(_ string, info fs.FileInfo, err error) error {
		if err == nil && !info.IsDir() { // the node may remove a file during the walk
			sum += int(info.Size())
		}
		return nil
	})
	return sum
}
