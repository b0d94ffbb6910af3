package sim

import (
	"context"
	"fmt"
	"maps"
	"time"

	"faultlab/internal/unsynced"
	"faultlab/nodes"
)

func (c *Cluster) member(doing string, id nodes.ID) (*member, error) {
	if i, ok := c.index[id]; ok {
		return c.members[i], nil
	}
	return nil, fmt.Errorf("sim: %s %s: no such node", doing, id)
}

// Kill ends a node's process. Its writes survive. Messages that were waiting for an fsync are never sent.
func (c *Cluster) Kill(_ context.Context, id nodes.ID) error {
	m, err := c.member("kill", id)
	if err == nil {
		m.die(killed)
	}
	return err
}

// Boot schedules the start of a node that is down, at the current simulated time. It is a no-op if the node is running.
func (c *Cluster) Boot(_ context.Context, id nodes.ID) error {
	m, err := c.member("boot", id)
	if err == nil && m.node == nil {
		c.push(c.now, event{kind: bootEvent, node: m.index, gen: m.life})
	}
	return err
}

// Retune sets the knobs of a node from its next boot on. A knob that values omits has its value in the cluster's topology.
func (c *Cluster) Retune(id nodes.ID, values map[string]int64) error {
	m, err := c.member("retune", id)
	if err == nil {
		m.nextKnobs = map[string]int64{}
		maps.Copy(m.nextKnobs, c.spec.Topology.Knobs)
		maps.Copy(m.nextKnobs, values)
	}
	return err
}

// Pause freezes a running node: it handles and sends nothing until Resume. A crash ends the pause.
func (c *Cluster) Pause(_ context.Context, id nodes.ID) error {
	m, err := c.member("pause", id)
	if err == nil && m.node != nil {
		m.frozen, m.resuming = true, false
		c.reachChanged()
		c.trace(nodes.Action{Kind: nodes.ActionPause, Node: id})
	}
	return err
}

// Resume schedules a paused node to continue at the current simulated time. The node handles all queued events in
// order.
func (c *Cluster) Resume(_ context.Context, id nodes.ID) error {
	m, err := c.member("resume", id)
	if err == nil && m.frozen && !m.resuming {
		m.resuming = true
		c.push(c.now, event{kind: resumeEvent, node: m.index})
	}
	return err
}

// PowerLoss cuts the power of the nodes at the same instant, whether or not they are running. Their disks lose unsynced data:
// a suffix of each log, and any unsynced snapshot as a whole. If one of the nodes does not exist, PowerLoss returns an error
// and has no effect.
func (c *Cluster) PowerLoss(ctx context.Context, ids []nodes.ID) error {
	for _, id := range ids {
		if _, err := c.member("power loss of", id); err != nil {
			return err
		}
	}
	for _, id := range ids {
		m := c.members[c.index[id]]
		m.die(powerLoss)
		m.disk.fail(unsynced.DropsAll(ctx))
	}
	return nil
}

// PowerLosses returns how often a node has lost power, and how often that discarded data. It may be called after Close.
func (c *Cluster) PowerLosses() (all, discarding int) {
	for _, m := range c.members {
		all += int(m.disk.outages)
		discarding += m.disk.discards
	}
	return all, discarding
}

// Skew sets a node's clock offset ahead of true time, and makes it run fast by driftPPM parts per million from now on.
// driftPPM must exceed -1,000,000, at which the clock would stop. The skew survives crashes. Pending timers follow the drift.
func (c *Cluster) Skew(_ context.Context, id nodes.ID, offset time.Duration, driftPPM int) error {
	m, err := c.member("skew", id)
	if err != nil {
		return err
	}
	if driftPPM <= -million || driftPPM > 1000*million {
		return fmt.Errorf("sim: skew %s: a clock drift of %d ppm is out of range", id, driftPPM)
	}
	c.trace(nodes.Action{Kind: nodes.ActionSkew, Node: id, Detail: skewText(offset, driftPPM)})
	m.timers.drift(m, clock{offset: int64(offset), since: c.now, ppm: int64(driftPPM), gained: m.clock.elapsed(c.now) - c.now})
	return nil
}
