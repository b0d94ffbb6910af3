package docker

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"slices"
	"strings"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/docker/holder"
	"faultlab/nodes/host"
)

func (c *Cluster) member(doing string, id nodes.ID) (*member, error) {
	if m := c.index[id]; m != nil {
		return m, nil
	}
	return nil, fmt.Errorf("docker: %s %s: no such node", doing, id)
}

// markDown marks a node that is about to die as down. Messages that it has already sent are still handled.
func (m *member) markDown() {
	if m.up && m.c.Now()-m.booted > settled {
		m.boot = nodes.Restart
	}
	m.up, m.paused, m.line = false, false, nil
}

// settled is how long a node must run after a wipe before it is assumed to have synced a write. If the node dies
// sooner, its disk is wiped again, so it does not matter whether it had synced.
const settled = 2 * time.Second

// Kill kills the process of a node. Its writes survive. Messages that were waiting for an fsync are never sent.
func (c *Cluster) Kill(ctx context.Context, id nodes.ID) error {
	return c.KillAll(ctx, []nodes.ID{id})
}

// KillAll kills the nodes concurrently; see Kill.
func (c *Cluster) KillAll(_ context.Context, ids []nodes.ID) error {
	var all []*member
	for _, id := range ids {
		m, err := c.member("kill", id)
		if err != nil {
			return err
		}
		if m.up {
			m.markDown()
			all = append(all, m)
		}
	}
	if len(all) == 0 {
		return nil
	}
	return c.slowly("kill "+names(all), func(ctx context.Context) error {
		return inParallel(all, func(m *member) error { return c.engine.kill(ctx, m.pair.node) })
	})
}

// Boot starts a node that is down, and returns when it has answered. It is a no-op if the node runs.
func (c *Cluster) Boot(ctx context.Context, id nodes.ID) error {
	return c.BootAll(ctx, []nodes.ID{id})
}

// BootAll boots the nodes concurrently; see Boot. A node that fails to boot does not stop the others.
func (c *Cluster) BootAll(_ context.Context, ids []nodes.ID) error {
	var all []*member
	for _, id := range ids {
		m, err := c.member("boot", id)
		if err == nil {
			err = c.settle(m)
		}
		if err != nil {
			return err
		}
		if !m.up && !slices.Contains(all, m) {
			all = append(all, m)
		}
	}
	if len(all) == 0 {
		return nil
	}
	rises := map[*member]func(context.Context) error{}
	lines := map[*member]**line{}
	for _, m := range all {
		l := new(*line)
		lines[m], rises[m] = l, c.prepareBoot(m, l)
	}
	err := c.boots(all, func(ctx context.Context) error {
		return inParallel(all, func(m *member) error { return rises[m](ctx) })
	})
	for _, m := range all {
		l := *lines[m]
		if l == nil {
			continue
		}
		m.up, m.line, m.booted = true, l, c.Now()
		delete(c.dark, m.id)
		select {
		case <-l.dead: // it has already died, and lost ignored that because m.line was not set yet
			m.lost(l)
		default:
		}
	}
	return err
}

// settle waits until it is known whether a node is running. A node whose connection broke may have died.
func (c *Cluster) settle(m *member) error {
	broken := func() bool {
		if !m.up || m.paused || m.line == nil {
			return m.up && !m.paused
		}
		select {
		case <-m.line.dead:
			return true
		default:
			return false
		}
	}
	for tries := 0; broken(); tries++ {
		if tries*int(settleEvery) > int(bootTimeout) {
			return fmt.Errorf("docker: boot %s: cannot determine whether the node is running", m.id)
		}
		if err := c.slowly("check whether "+string(m.id)+" runs",
			func(context.Context) error { time.Sleep(settleEvery); return nil }); err != nil {
			return err
		}
	}
	return nil
}

const settleEvery = 20 * time.Millisecond

// prepareBoot returns the part of a node's boot that runs outside the event loop, using the node's current settings. On
// success, that function stores the connection to the node in *line.
func (c *Cluster) prepareBoot(m *member, line **line) func(context.Context) error {
	boot, ctl, image, busy, ending := m.boot, m.wanted(), m.image, m.busy, m.ending
	return func(ctx context.Context) (err error) {
		await(ctx, busy, ending)
		if err := c.engine.kill(ctx, m.pair.node); err != nil { // a broken node may still be running
			return err
		}
		if boot == nodes.Replaced {
			if _, err := m.holder.Do(ctx, holder.Request{Wipe: true}); err != nil {
				return err
			}
		}
		if image == m.started {
			err = c.engine.boot(ctx, m.pair.node)
		} else {
			err = c.renew(ctx, m, image)
		}
		if err != nil {
			return err
		}
		l, err := m.join(ctx, boot, ctl)
		if err == nil {
			*line = l
		}
		return err
	}
}

// await waits until all non-nil channels are closed or ctx is done.
func await(ctx context.Context, all ...chan struct{}) {
	for _, over := range all {
		if over == nil {
			continue
		}
		select {
		case <-over:
		case <-ctx.Done():
		}
	}
}

// names returns the ids of the nodes, for a message.
func names(all []*member) string {
	var ids []string
	for _, m := range all {
		ids = append(ids, string(m.id))
	}
	return strings.Join(ids, ", ")
}

// Pause freezes a running node. Until Resume, the node handles and sends nothing. A crash ends the pause.
func (c *Cluster) Pause(_ context.Context, id nodes.ID) error {
	m, err := c.member("pause", id)
	if err != nil || !m.up || m.paused {
		return err
	}
	m.paused = true
	return c.slowly("pause "+string(id), func(ctx context.Context) error { return c.engine.pause(ctx, m.pair.node) })
}

// Resume resumes a paused node, and returns when the node has responded.
func (c *Cluster) Resume(_ context.Context, id nodes.ID) error {
	m, err := c.member("resume", id)
	if err != nil || !m.paused {
		return err
	}
	l := m.line
	err = c.slowly("resume "+string(id), func(ctx context.Context) error {
		if err := c.engine.unpause(ctx, m.pair.node); err != nil {
			return err
		}
		return m.apply(ctx, l, false, host.Ctl{})
	})
	if err != nil {
		return err
	}
	m.paused = false
	if m.line == nil && m.up { // its connection ended during the pause
		m.lost(nil)
	}
	return nil
}

// PowerLoss cuts the power of the nodes at one instant, whether or not they run. It first blocks their traffic, then kills
// them, and then drops or tears the data that no completed fsync covers. If a node does not exist, it returns an error and does
// nothing.
func (c *Cluster) PowerLoss(_ context.Context, ids []nodes.ID) error {
	hit := map[nodes.ID]bool{}
	var all []*member
	for _, id := range ids {
		m, err := c.member("power loss of", id)
		if err != nil {
			return err
		}
		if !hit[id] {
			all = append(all, m)
		}
		hit[id] = true
	}
	cut := &harm{quality: nodes.Quality{Cut: true}}
	for _, m := range all {
		c.dark[m.id] = true
		for _, other := range c.members {
			if other != m {
				cut.links = append(cut.links, nodes.Link{From: m.id, To: other.id})
				if !hit[other.id] {
					cut.links = append(cut.links, nodes.Link{From: other.id, To: m.id})
				}
			}
		}
	}
	var errs []error
	if c.can.Cut {
		c.harms = append(c.harms, cut)
		errs = append(errs, c.harm("disconnect the nodes that lose power", nil))
	}
	seeds := map[*member]uint64{}
	for _, m := range all {
		m.markDown()
		m.tears++
		seeds[m] = tearSeed(c.spec.Seed, m.id, m.tears)
	}
	errs = append(errs, c.slowly("power loss", func(ctx context.Context) error {
		return inParallel(all, func(m *member) error {
			if err := c.engine.kill(ctx, m.pair.node); err != nil {
				return fmt.Errorf("kill %s: %w", m.id, err)
			}
			if m.busy != nil {
				<-m.busy
			}
			_, err := m.holder.Do(ctx, holder.Request{Tear: ptr(seeds[m])})
			return err
		})
	}))
	if c.can.Cut {
		errs = append(errs, c.healLinks(cut))
	}
	return errors.Join(errs...)
}

// tearSeed returns the seed that decides which data a node loses in its nth power loss.
func tearSeed(seed uint64, id nodes.ID, n uint64) uint64 {
	h := fnv.New64a()
	fmt.Fprintf(h, "%d power loss %d of %s", seed, n, id)
	return h.Sum64()
}

// Skew sets a node's clock to the true time plus offset, and makes it run driftPPM parts per million fast from now on.
// The skew survives crashes.
func (c *Cluster) Skew(_ context.Context, id nodes.ID, offset time.Duration, driftPPM int) error {
	m, err := c.member("skew", id)
	if err != nil {
		return err
	}
	m.skew = host.Skew{Offset: int64(offset), DriftPPM: int64(driftPPM), Since: time.Now().UnixNano()}
	return c.tell("set the clock of "+string(id), m, host.Ctl{Skew: ptr(m.skew)})
}

// tell sends a change of faults to one node. It does nothing if the node has no connection.
func (c *Cluster) tell(what string, m *member, ctl host.Ctl) error {
	l, paused := m.line, m.paused
	if l == nil {
		return nil
	}
	return c.slowly(what, func(ctx context.Context) error { return m.apply(ctx, l, paused, ctl) })
}
