package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"faultlab/internal/unsynced"
	"faultlab/nodes"
	"faultlab/nodes/cluster/host"
)

// This file injects faults into nodes. [Compose] acts on the containers; a Cluster keeps track of the connections, and
// passes to built-in nodes the faults that they apply themselves.

func (c *Cluster) member(doing string, id nodes.ID) (*member, error) {
	if m := c.index[id]; m != nil {
		return m, nil
	}
	return nil, fmt.Errorf("docker: %s %s: no such node", doing, id)
}

// each calls f for the nodes, unless one of them does not exist.
func (c *Cluster) each(doing string, ids []nodes.ID, f func(*member)) error {
	for _, id := range ids {
		if _, err := c.member(doing, id); err != nil {
			return err
		}
	}
	for _, id := range ids {
		f(c.index[id])
	}
	return nil
}

// takeDown calls kill, which ends the processes of the nodes, unless one of them does not exist. The engine needs tens
// of milliseconds to deliver the signal. The nodes get requests until then, so that they die under load.
func (c *Cluster) takeDown(doing string, ids []nodes.ID, kill func() error) error {
	err := c.each(doing, ids, func(m *member) {
		m.dying = cmp.Or(m.line, m.dying)
		m.markDown()
	})
	if err != nil {
		return err
	}
	defer c.each(doing, ids, func(m *member) { m.dying = nil })
	return kill()
}

// Kill kills the process of a node. Its writes survive. Messages that were waiting for an fsync are never sent.
func (c *Cluster) Kill(ctx context.Context, id nodes.ID) error {
	return c.KillAll(ctx, []nodes.ID{id})
}

// KillAll kills the nodes concurrently; see Kill.
func (c *Cluster) KillAll(ctx context.Context, ids []nodes.ID) error {
	return c.takeDown("kill", ids, func() error { return c.containers.KillAll(ctx, ids) })
}

// Boot starts a node that is down, and returns when it has answered. It is a no-op if the node runs.
func (c *Cluster) Boot(ctx context.Context, id nodes.ID) error {
	return c.BootAll(ctx, []nodes.ID{id})
}

// BootAll boots the nodes concurrently; see Boot. A node that fails to boot does not stop the others.
func (c *Cluster) BootAll(_ context.Context, ids []nodes.ID) error {
	type attempt struct {
		boot nodes.Boot
		ctl  host.Ctl
	}
	attempts := map[nodes.ID]attempt{}
	err := c.each("boot", ids, func(m *member) {
		for m.up && !m.paused && (m.line == nil || isClosed(m.line.dead)) && !c.closed {
			c.Slowly(callTimeout, func(ctx context.Context) error { return sleep(ctx, greetAgain) }) // until lost has decided
		}
		if !m.up {
			attempts[m.id] = attempt{boot: m.boot, ctl: m.wanted()}
		}
	})
	if err != nil {
		return err
	}
	down := slices.Sorted(maps.Keys(attempts))
	return c.containers.operate("boot", down, func(ctx context.Context, s *service) error {
		m, a := c.index[s.id], attempts[s.id]
		prepare := c.containers.kill // a broken node may still be running
		if a.boot == nodes.Replaced {
			prepare = c.containers.wipe
		}
		if err := prepare(ctx, s); err != nil {
			return err
		}
		if err := c.containers.launch(ctx, s); err != nil {
			return err
		}
		l, err := m.connect(ctx, a.boot, a.ctl)
		if own, is := errors.AsType[*fault](err); is {
			c.Post(c.Elapsed(), func() { m.broke(*own) })
			return nil
		}
		if err == nil {
			c.Post(c.Elapsed(), func() { // the node gets requests at once, even if others are still booting
				m.up, m.booted = true, c.Now()
				m.use(l)
			})
		}
		return err
	})
}

// Pause freezes a running node. Until Resume, the node handles and sends nothing. A crash ends the pause.
func (c *Cluster) Pause(ctx context.Context, id nodes.ID) error {
	m, err := c.member("pause", id)
	if err != nil || !m.up || m.paused {
		return err
	}
	m.paused = true
	return c.containers.Pause(ctx, id)
}

// Resume resumes a paused node, and returns when the node has responded.
func (c *Cluster) Resume(ctx context.Context, id nodes.ID) error {
	m, err := c.member("resume", id)
	if err != nil || !m.paused {
		return err
	}
	if err := c.containers.Resume(ctx, id); err != nil {
		return err
	}
	m.paused = false
	if m.line == nil && m.up { // its connection ended during the pause
		m.lost(nil)
	}
	return c.tell("resume "+string(id), map[*member]host.Ctl{m: {}})
}

// PowerLoss cuts the power of the nodes at one instant, whether or not they run. It freezes them, blocks their traffic,
// kills them, and then drops or tears the data that no completed fsync covers. If a node does not exist, it returns an
// error and does nothing.
func (c *Cluster) PowerLoss(ctx context.Context, ids []nodes.ID) error {
	return c.takeDown("power loss of", ids, func() error { return c.containers.cutPower(ids, unsynced.DropsAll(ctx)) })
}

// Wipe kills a node and erases its disk. The node boots as a new member with the old name.
func (c *Cluster) Wipe(ctx context.Context, id nodes.ID) error {
	return c.takeDown("wipe", []nodes.ID{id}, func() error {
		c.index[id].boot = nodes.Replaced
		return c.containers.Wipe(ctx, id)
	})
}

// Damage injects a disk fault into a node. The sidecar corrupts stored data, which requires the node to be down. The
// node itself simulates the other disk faults, until heal is called.
func (c *Cluster) Damage(_ context.Context, id nodes.ID, d nodes.Damage) (heal func(context.Context) error, err error) {
	m, err := c.member("damage the disk of", id)
	if err != nil {
		return nil, err
	}
	return c.containers.damage(m.service, d, func() error {
		return c.tell("set the disk faults of "+string(id), map[*member]host.Ctl{m: {Disk: ptr(m.service.disk)}})
	})
}

// Use makes a node run the program at path from its next boot on, or its original program if path is empty. The program must be
// a statically linked lab binary for the engine's architecture.
func (c *Cluster) Use(_ context.Context, id nodes.ID, path string) error {
	return c.containers.use(id, path, func(ctx context.Context, path string) (string, error) {
		if err := fits(path, c.containers.engine.arch); err != nil {
			return "", err
		}
		return c.containers.engine.imageOf(ctx, path)
	})
}

// Skew sets a node's clock to the true time plus offset, and makes it run driftPPM parts per million fast from now on.
// The skew survives crashes.
func (c *Cluster) Skew(_ context.Context, id nodes.ID, offset time.Duration, driftPPM int) error {
	m, err := c.member("skew", id)
	if err != nil {
		return err
	}
	m.skew = host.Skew{Offset: int64(offset), DriftPPM: int64(driftPPM), Since: time.Now().UnixNano()}
	return c.tell("set the clock of "+string(id), map[*member]host.Ctl{m: {Skew: ptr(m.skew)}})
}

// Degrade degrades the links until heal is called. Faults on one link add up. Cuts, loss and delay between nodes apply to
// packets, so they affect TCP: a link that loses acknowledgements also slows the opposite direction. The sending node applies
// duplication, reordering and corruption to its frames, because TCP would hide them. The lab itself applies faults on client
// links. heal is idempotent, and returns once a probe has passed over the links.
func (c *Cluster) Degrade(_ context.Context, links []nodes.Link, q nodes.Quality) (heal func(context.Context) error, err error) {
	return c.containers.degrade(links, q, c.Refuses(links, q), c.tellFrames)
}

// Refuses returns why q cannot be applied to these links, or "" if it can.
func (c *Cluster) Refuses(links []nodes.Link, q nodes.Quality) string {
	if c == nil {
		return neverInContainers(q)
	}
	q.DuplicatePerMille, q.ReorderPerMille, q.CorruptPerMille = 0, 0, 0 // the nodes apply these
	return c.containers.Refuses(links, q)
}

// tellFrames sends each node the part of the active link faults that it applies to its frames, if that has changed.
func (c *Cluster) tellFrames() error {
	sum, _ := sumHarms(c.containers.harms, c.containers.between)
	frames := map[nodes.ID][]host.Harm{} // by sender
	for _, l := range sortedLinks(sum) {
		if q := sum[l]; q.DuplicatePerMille+q.ReorderPerMille+q.CorruptPerMille > 0 {
			frames[l.From] = append(frames[l.From], host.Harm{To: l.To, Quality: host.Quality{
				Quality:         nodes.Quality{DuplicatePerMille: q.DuplicatePerMille, ReorderPerMille: q.ReorderPerMille},
				CorruptPerMille: q.CorruptPerMille,
			}})
		}
	}
	changes := map[*member]host.Ctl{}
	for _, m := range c.members {
		if !slices.Equal(frames[m.id], m.frames) || m.unsure {
			m.frames = frames[m.id]
			changes[m] = host.Ctl{Frames: nonNil(m.frames)}
		}
	}
	err := c.tell("set the faults of frames", changes)
	for m := range changes {
		m.unsure = err != nil
	}
	return err
}

// tell sends changes of faults to built-in nodes. A node that is down gets them when it boots, and a paused node reads
// them when it resumes.
func (c *Cluster) tell(doing string, changes map[*member]host.Ctl) error {
	var sends []func(context.Context) error
	for m, ctl := range changes {
		if l, wait := m.line, !m.paused; l != nil && c.theirs == nil {
			sends = append(sends, func(ctx context.Context) error { return l.control(ctx, ctl, wait) })
		}
	}
	return c.containers.slowly(doing, func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, callTimeout)
		defer cancel()
		return inParallel(sends, func(send func(context.Context) error) error { return send(ctx) })
	})
}
