package scaling

import (
	"context"
	"fmt"
	"time"

	"faultlab/nodes"
)

// Both samples must end before the next automatic split, so --time does not apply to them.
const (
	splitSample = 500 * time.Millisecond
	splitSettle = time.Second // for one half to move, and for gateways to find it
)

// A Split is the measurement of one hot shard, which the design splits automatically. Before and After have the same
// nodes and the same clients.
type Split struct {
	At     time.Duration `json:"at_ns"` // since the start of the load
	Before Point         `json:"before"`
	After  Point         `json:"after"`
}

// measureSplit starts a cluster for two shards, and directs the clients of both at one shard.
func (s *Study) measureSplit(ctx context.Context) (*Split, error) {
	design := s.Lab.Scaling
	topology := design.Topology(2)
	delete(topology.Knobs, design.SplitKnob)
	split := &Split{Before: Point{Shards: 1, Clients: 2 * s.Clients}, After: Point{Shards: 2, Clients: s.Clients}}
	return split, s.withCluster(ctx, topology, func(l *load) error {
		began := l.Now()
		hot := func(_, i int) (nodes.ID, func(uint64, int) any) { return design.HotClient(i) }
		if err := l.rampUp(ctx, &split.Before, hot); err != nil {
			return err
		}
		if err := l.sample(ctx, splitSample, &split.Before); err != nil {
			return err
		}
		if err := l.await(ctx, adminTimeout, func() bool { return design.AfterSplit(l.lastReply) }); err != nil {
			return fmt.Errorf("%w on a new %s; more --clients may cause a split", err, design.Unit)
		}
		split.At = l.Now() - began
		if err := l.advance(ctx, splitSettle); err != nil {
			return err
		}
		return l.sample(ctx, splitSample, &split.After)
	})
}
