package gosim

import (
	"context"
	"math"
	"slices"
	"time"

	"faultlab/nodes"
)

// This file records when a fault slows a node. The deadlines for answering the init message and for reading input do
// not apply during that time.

// A slowdown is a fault that delays the programs of some members.
type slowdown struct {
	ids   []nodes.ID
	until time.Duration // the end of the last delay that it can have caused
}

// Damage is like [Cluster.Damage], but also records whether the fault slows the node.
func (c *NodeCluster) Damage(ctx context.Context, id nodes.ID, d nodes.Damage) (func(context.Context) error, error) {
	heal, err := c.Cluster.Damage(ctx, id, d)
	if err != nil || d.Form != nodes.SlowFsync {
		return heal, err
	}
	end := c.slow([]nodes.ID{id}, d.Delay)
	return func(ctx context.Context) error { end(); return heal(ctx) }, nil
}

// Starve is like [Cluster.Starve], but also records that the nodes are slowed.
func (c *NodeCluster) Starve(ids []nodes.ID, s nodes.Starvation) (func(), error) {
	relieve, err := c.Cluster.Starve(ids, s)
	if err != nil {
		return nil, err
	}
	end := c.slow(ids, s.Delay)
	return func() { end(); relieve() }, nil
}

// StallCall is like [Cluster.StallCall], but also records that the node is slowed.
func (c *NodeCluster) StallCall(id nodes.ID) (func() bool, error) {
	release, err := c.Cluster.StallCall(id)
	if err != nil {
		return nil, err
	}
	end := c.slow([]nodes.ID{id}, 0)
	return func() bool { end(); return release() }, nil
}

// slow records a fault that causes delays of at most d until end is called.
func (c *NodeCluster) slow(ids []nodes.ID, d time.Duration) (end func()) {
	s := &slowdown{ids: ids, until: math.MaxInt64}
	c.slowdowns = append(c.slowdowns, s)
	return func() { s.until = min(s.until, c.Now()+d) }
}

func (c *NodeCluster) slowed(id nodes.ID) bool {
	c.slowdowns = slices.DeleteFunc(c.slowdowns, func(s *slowdown) bool { return s.until < c.Now() })
	return slices.ContainsFunc(c.slowdowns, func(s *slowdown) bool { return slices.Contains(s.ids, id) })
}
