package docker

import (
	"context"
	"fmt"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/docker/holder"
	"faultlab/nodes/host"
)

// Damage injects a disk fault into a node. The sidecar corrupts stored data, which requires the node to be down. The
// node itself simulates the other disk faults, until heal is called.
func (c *Cluster) Damage(_ context.Context, id nodes.ID, d nodes.Damage) (heal func(context.Context) error, err error) {
	m, err := c.member("damage the disk of", id)
	if err != nil {
		return nil, err
	}
	nothing := func(context.Context) error { return nil }
	if d.Form.Stored() {
		if m.up {
			return nil, fmt.Errorf("docker: damage the disk of %s: the node is running; kill it first", id)
		}
		busy := m.busy
		return nothing, c.slowly("damage the disk of "+string(id), func(ctx context.Context) error {
			if busy != nil {
				<-busy
			}
			_, err := m.holder.Do(ctx, holder.Request{Damage: &holder.Damage{Kind: string(d.Form), Seed: d.Seed}})
			return err
		})
	}
	tell := func() error { return c.tell("set the disk faults of "+string(id), m, host.Ctl{Disk: ptr(m.disk)}) }
	set := func(on bool) error {
		if err := m.updateDiskFaults(d, on); err != nil {
			return err
		}
		return tell()
	}
	healed := false
	return func(context.Context) error {
		if healed { // the state is already set, and sending it again is harmless
			return tell()
		}
		healed = true
		m.mended = max(c.Now(), 1)
		return set(false)
	}, set(true)
}

// saveEvery is how often the files of a node are copied for a later rollback.
const saveEvery = 5 * time.Second

// save copies a node's files, and schedules the next copy.
func (m *member) save() {
	c := m.c
	c.After(saveEvery, m.save)
	if !m.up || m.paused {
		return
	}
	go func() {
		ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
		defer cancel()
		m.holder.Do(ctx, holder.Request{Save: true}) // if this fails, a rollback reports the missing copy
	}()
}

// Wipe kills a node and erases its disk. The node boots as a new member with the old name.
func (c *Cluster) Wipe(_ context.Context, id nodes.ID) error {
	m, err := c.member("wipe", id)
	if err != nil {
		return err
	}
	m.markDown()
	m.boot = nodes.Replaced
	busy := m.busy
	return c.slowly("wipe "+string(id), func(ctx context.Context) error {
		if err := c.engine.kill(ctx, m.pair.node); err != nil {
			return err
		}
		if busy != nil {
			<-busy
		}
		_, err := m.holder.Do(ctx, holder.Request{Wipe: true})
		return err
	})
}
