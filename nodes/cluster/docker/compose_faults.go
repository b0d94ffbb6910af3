package docker

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"slices"
	"time"

	"faultlab/internal/unsynced"
	"faultlab/nodes"
	"faultlab/nodes/cluster/docker/internal/holder"
)

const pullTimeout = 30 * time.Minute

var errAdopted = errors.New("lab did not create the adopted containers, so it cannot change their disks or images")

// slowly calls f on another goroutine, while the event loop goes on handling replies and output.
func (c *Compose) slowly(doing string, f func(context.Context) error) error {
	if err := c.Slowly(engineTimeout, f); err != nil {
		return fmt.Errorf("docker: %s: %w", doing, err)
	}
	return nil
}

// operate calls f concurrently for some services, each with its operation lock held.
func (c *Compose) operate(doing string, ids []nodes.ID, f func(context.Context, *service) error) error {
	all, err := c.lookUp(doing, ids)
	if err != nil || len(all) == 0 {
		return err
	}
	return c.Slowly(engineTimeout, func(ctx context.Context) error {
		return inParallel(all, func(s *service) error {
			s.operation.Lock()
			defer s.operation.Unlock()
			if err := f(ctx, s); err != nil {
				return fmt.Errorf("docker: %s %s: %w", doing, s.id, err)
			}
			return nil
		})
	})
}

// lookUp returns the services with these names, each once.
func (c *Compose) lookUp(doing string, ids []nodes.ID) (all []*service, err error) {
	for _, id := range ids {
		s, err := c.service(doing, id)
		if err != nil {
			return nil, err
		}
		if !slices.Contains(all, s) {
			all = append(all, s)
		}
	}
	return all, nil
}

// Kill ends a service with SIGKILL. The service stays down until Boot, whatever its restart policy is.
func (c *Compose) Kill(ctx context.Context, id nodes.ID) error { return c.KillAll(ctx, []nodes.ID{id}) }

// KillAll kills services concurrently.
func (c *Compose) KillAll(_ context.Context, ids []nodes.ID) error {
	return c.operate("kill", ids, c.kill)
}

// Boot starts a service that is down. It returns when the process exists, without waiting for the health check.
// A service that has finished stays down.
func (c *Compose) Boot(ctx context.Context, id nodes.ID) error { return c.BootAll(ctx, []nodes.ID{id}) }

// BootAll boots services concurrently.
func (c *Compose) BootAll(_ context.Context, ids []nodes.ID) error {
	c.mu.Lock()
	for _, id := range ids { // a service may have died of a disk fault without the engine having reported that yet
		if s := c.index[id]; s != nil && s.mended > 0 && c.Now()-s.mended < answerTimeout {
			s.process.bootUntil = time.Now().Add(answerTimeout)
		}
	}
	c.mu.Unlock()
	return c.operate("boot", ids, func(ctx context.Context, s *service) error {
		if isClosed(s.finished) {
			return nil
		}
		c.mu.Lock()
		s.life.ExitCount = ExitCount{} // as after docker start, the restart policy applies afresh
		c.mu.Unlock()
		before := s.container
		if err := c.launch(ctx, s); err != nil || s.container == before {
			return err
		}
		if err := c.runPostStart(ctx, s); err != nil { // an active fault may be the cause, so the run goes on
			c.log(s, err.Why)
		}
		return nil
	})
}

// Pause freezes all processes of a service. It does nothing to a service that is down.
func (c *Compose) Pause(_ context.Context, id nodes.ID) error {
	return c.operate("pause", []nodes.ID{id}, func(ctx context.Context, s *service) error {
		return c.setPaused(ctx, s, true)
	})
}

// Resume ends a pause.
func (c *Compose) Resume(_ context.Context, id nodes.ID) error {
	return c.operate("resume", []nodes.ID{id}, func(ctx context.Context, s *service) error {
		return c.setPaused(ctx, s, false)
	})
}

// setPaused pauses or resumes a service. The caller holds s.operation.
func (c *Compose) setPaused(ctx context.Context, s *service, paused bool) error {
	c.mu.Lock()
	p, unchanged := s.process, s.paused == paused
	s.pauses++
	c.mu.Unlock()
	if unchanged || !p.running() {
		return nil
	}
	change := c.engine.unpause
	if paused {
		change = c.engine.pause
		defer c.openGate(ctx, s, gatePasses)()
	}
	if err := change(ctx, s.container); err != nil {
		if !await(ctx, answerTimeout, p.over) { // otherwise the process exited just now
			return err
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	s.paused = paused && p.running()
	return nil
}

// Use makes a service run another image from its next boot on, in a new container with the same volumes. An empty
// reference selects the service's first image. A missing image is pulled.
func (c *Compose) Use(_ context.Context, id nodes.ID, ref string) error {
	return c.use(id, ref, c.otherImage)
}

// use implements Use. find returns the image for a reference that is not empty.
func (c *Compose) use(id nodes.ID, ref string, find func(context.Context, string) (string, error)) error {
	s, err := c.service("upgrade", id)
	if err != nil {
		return err
	}
	image := s.firstImage
	if c.project == nil {
		err = errAdopted
	} else if ref != "" {
		err = c.Slowly(pullTimeout, func(ctx context.Context) (err error) {
			image, err = find(ctx, ref)
			return err
		})
	}
	if err != nil {
		return fmt.Errorf("docker: upgrade %s: %w", id, err)
	}
	return c.operate("upgrade", []nodes.ID{id}, func(context.Context, *service) error {
		s.nextImage = image
		return nil
	})
}

// Wipe kills a service, removes its container, and restores its volumes to their content before its first start.
func (c *Compose) Wipe(_ context.Context, id nodes.ID) error {
	return c.operate("wipe", []nodes.ID{id}, c.wipe)
}

func (c *Compose) wipe(ctx context.Context, s *service) error {
	if c.project == nil {
		return errAdopted
	}
	s.damaged.Store(true)
	if err := c.kill(ctx, s); err != nil {
		return err
	}
	if err := c.removeContainer(ctx, s); err != nil || len(s.volumes) == 0 {
		return err
	}
	_, err := s.sidecar.Do(ctx, holder.Request{Wipe: true})
	return err
}

// NoPower returns the reason why power loss and disk faults do not work, or "" if they do.
func (c *Compose) NoPower() string {
	if c == nil || c.engine == nil {
		return ""
	}
	if c.project == nil {
		return errAdopted.Error()
	}
	for _, s := range c.services {
		if len(s.volumes) > 0 && !s.powered() {
			return "volumes need FUSE for that, which does not work here (" + s.sidecar.can.NoPower + "); " + PowerFix
		}
	}
	return ""
}

// PowerLoss ends services at one instant, and their volumes lose the changes that are not durable.
func (c *Compose) PowerLoss(ctx context.Context, ids []nodes.ID) error {
	if why := c.NoPower(); why != "" {
		return &Cannot{Why: "no power loss: " + why}
	}
	return c.cutPower(ids, unsynced.DropsAll(ctx))
}

func (c *Compose) cutPower(ids []nodes.ID, dropAll bool) error {
	all, err := c.lookUp("power loss of", ids)
	if err != nil {
		return err
	}
	// The links are cut before the kill, so that the services vanish at once, and no peer sees their connections close.
	cut := &harm{quality: nodes.Quality{Cut: true}}
	for _, s := range all {
		s.diskHit = true
		for _, other := range c.services {
			both := []nodes.Link{{From: s.id, To: other.id}, {From: other.id, To: s.id}}
			if other != s && !other.job && c.Refuses(both, cut.quality) == "" {
				cut.links = append(cut.links, both...)
			}
		}
	}
	if len(cut.links) > 0 {
		err = c.freeze(all) // the kill must follow even after an error, or a service would stay paused
	}
	return errors.Join(err, c.addHarm(cut), c.operate("power loss of", ids, func(ctx context.Context, s *service) error {
		if err := c.kill(ctx, s); err != nil {
			return err
		}
		for _, a := range s.attachments {
			if a.storage != nil && a.storage.shared && !a.mount.ReadOnly {
				c.log(s, "power loss: "+a.mount.Target+" is shared with another service, so it lost nothing")
			}
		}
		if len(s.volumes) == 0 {
			c.log(s, "power loss: the service has no volume of its own, so no data was lost")
			return nil
		}
		return c.tear(ctx, s, dropAll)
	}), c.removeHarm(cut))
}

// freeze pauses services before a power loss cuts their links. Otherwise they would idle between the cut and the kill,
// and sync the writes that they acknowledged too early. A pause lets a blocked fsync finish, so freeze skips the
// services whose fsyncs a fault may be holding back.
func (c *Compose) freeze(all []*service) error {
	var ids []nodes.ID
	c.mu.Lock()
	for _, s := range all {
		if !s.watch.gated && s.disk.Slow == 0 {
			ids = append(ids, s.id)
		}
	}
	c.mu.Unlock()
	return c.operate("power loss of", ids, func(ctx context.Context, s *service) error {
		return c.setPaused(ctx, s, true)
	})
}

// tear drops or tears the unsynced data of a service that is down. The caller holds s.operation.
func (c *Compose) tear(ctx context.Context, s *service, dropAll bool) error {
	s.tears++
	seed := fnv.New64a()
	fmt.Fprintf(seed, "%d power loss %d of %s", c.spec.Seed, s.tears, s.id)
	request := holder.Request{Tear: ptr(seed.Sum64())}
	if dropAll {
		request.Tear = ptr(unsynced.DropAllSeed)
	}
	_, err := s.sidecar.Do(ctx, request)
	return err
}

// Spoils returns the reason why a disk fault does not work, or "" if it does.
func (c *Compose) Spoils(form nodes.DamageForm) string {
	if form == nodes.Rollback {
		return "lab keeps no earlier state of a service's volumes"
	}
	return c.NoPower()
}

// Damage injects a disk fault into the volumes of a service. A fault that corrupts stored data needs a service that is
// down, and is permanent. The other faults last until heal is called.
func (c *Compose) Damage(_ context.Context, id nodes.ID, d nodes.Damage) (heal func(context.Context) error, err error) {
	s, err := c.service("damage the disk of", id)
	if err != nil {
		return nil, err
	}
	if why := c.Spoils(d.Form); why != "" {
		return nil, &Cannot{Why: "no disk fault: " + why}
	}
	return c.damage(s, d, func() error {
		how := powerfsFaults(s.disk, c.forgets())
		return c.slowly("set the disk faults of "+string(id), func(ctx context.Context) error {
			_, err := s.sidecar.Do(ctx, holder.Request{Ail: &how})
			return err
		})
	})
}

// damage implements Damage. It calls apply to put a change of s.disk into effect.
func (c *Compose) damage(s *service, d nodes.Damage, apply func() error) (heal func(context.Context) error, err error) {
	const doing = "damage the disk of"
	id := s.id
	s.diskHit = true
	nothing := func(context.Context) error { return nil }
	if len(s.volumes) == 0 {
		c.log(s, string(d.Form)+": the service has no volume of its own, so the fault has no effect")
		return nothing, nil
	}
	if d.Form != nodes.SlowFsync {
		s.damaged.Store(true)
	}
	if d.Form.Stored() {
		return nothing, c.operate(doing, []nodes.ID{id}, func(ctx context.Context, s *service) error {
			if c.Running(id) {
				return errors.New("the service is running; kill it first")
			}
			damage := holder.Damage{Kind: string(d.Form), Seed: d.Seed, ByFile: d.ByFile}
			_, err := s.sidecar.Do(ctx, holder.Request{Damage: &damage})
			return err
		})
	}
	active := false
	set := func(on bool) error {
		if on != active {
			if err := setDiskFault(&s.disk, d, on); err != nil {
				return fmt.Errorf("docker: %s %s: %w", doing, id, err)
			}
			if active = on; !on {
				s.mended = max(c.Now(), 1)
			}
		}
		return apply()
	}
	return func(context.Context) error { return set(false) }, set(true)
}
