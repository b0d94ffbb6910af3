package docker

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"faultlab/nodes"
	"faultlab/nodes/cluster/docker/holder"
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
	return c.operate("boot", ids, func(ctx context.Context, s *service) error {
		if isClosed(s.finished) {
			return nil
		}
		c.mu.Lock()
		s.exits = ExitCount{} // as after docker start, the restart policy applies afresh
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
		soon, cancel := context.WithTimeout(ctx, answerTimeout)
		defer cancel()
		if await(soon, p.over); p.running() { // otherwise the process exited just now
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
	s, err := c.service("upgrade", id)
	if err != nil {
		return err
	}
	image := s.firstImage
	if c.project == nil {
		err = errAdopted
	} else if ref != "" {
		err = c.Slowly(pullTimeout, func(ctx context.Context) (err error) {
			image, err = c.otherImage(ctx, ref)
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
	return c.operate("wipe", []nodes.ID{id}, func(ctx context.Context, s *service) error {
		if c.project == nil {
			return errAdopted
		}
		if err := c.kill(ctx, s); err != nil {
			return err
		}
		if err := c.removeContainer(ctx, s); err != nil || len(s.volumes) == 0 {
			return err
		}
		_, err := s.sidecar.Do(ctx, holder.Request{Wipe: true})
		return err
	})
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
func (c *Compose) PowerLoss(_ context.Context, ids []nodes.ID) error {
	if why := c.NoPower(); why != "" {
		return &Cannot{Why: "no power loss: " + why}
	}
	all, err := c.lookUp("power loss of", ids)
	if err != nil {
		return err
	}
	// The links are cut first, so that the services vanish at once, and no peer sees their connections close.
	cut := &harm{quality: nodes.Quality{Cut: true}}
	seeds := map[*service]uint64{}
	for _, s := range all {
		s.tears++
		s.diskHit = true
		seeds[s] = tearSeed(c.spec.Seed, s.id, s.tears)
		for _, other := range c.services {
			both := []nodes.Link{{From: s.id, To: other.id}, {From: other.id, To: s.id}}
			if other != s && !other.job && c.Refuses(both, cut.quality) == "" {
				cut.links = append(cut.links, both...)
			}
		}
	}
	return errors.Join(c.addHarm(cut), c.operate("power loss of", ids, func(ctx context.Context, s *service) error {
		if err := c.kill(ctx, s); err != nil {
			return err
		}
		for _, a := range s.attachments {
			if a.storage != nil && a.storage.shared && !a.mount.ReadOnly {
				c.log(s, "power loss: "+a.mount.Target+" is shared with another service, so it lost nothing")
			}
		}
		if !s.powered() {
			c.log(s, "power loss: the service has no volume of its own, so no data was lost")
			return nil
		}
		_, err := s.sidecar.Do(ctx, holder.Request{Tear: ptr(seeds[s])})
		return err
	}), c.removeHarm(cut))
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
	const doing = "damage the disk of"
	s, err := c.service(doing, id)
	if err != nil {
		return nil, err
	}
	if why := c.Spoils(d.Form); why != "" {
		return nil, &Cannot{Why: "no disk fault: " + why}
	}
	s.diskHit = true
	nothing := func(context.Context) error { return nil }
	if !s.powered() {
		c.log(s, string(d.Form)+": the service has no volume of its own, so the fault has no effect")
		return nothing, nil
	}
	if d.Form.Stored() {
		return nothing, c.operate(doing, []nodes.ID{id}, func(ctx context.Context, s *service) error {
			if c.Running(id) {
				return errors.New("the service is running; kill it first")
			}
			_, err := s.sidecar.Do(ctx, holder.Request{Damage: &holder.Damage{Kind: string(d.Form), Seed: d.Seed}})
			return err
		})
	}
	active := false
	set := func(on bool) error {
		if on != active {
			if err := setDiskFault(&s.disk, d, on); err != nil {
				return fmt.Errorf("docker: %s %s: %w", doing, id, err)
			}
			active = on
		}
		how := powerfsFaults(s.disk, c.forgets())
		return c.slowly(doing+" "+string(id), func(ctx context.Context) error {
			_, err := s.sidecar.Do(ctx, holder.Request{Ail: &how})
			return err
		})
	}
	return func(context.Context) error { return set(false) }, set(true)
}

// Opaque is a marker method: faults cannot target individual messages in this cluster, because its services use TCP.
func (c *Compose) Opaque() {}

// between reports whether both ends of a link are services.
func (c *Compose) between(l nodes.Link) bool { return c.index[l.From] != nil && c.index[l.To] != nil }

// Refuses returns the reason why a fault cannot be injected into these links, or "" if it can.
func (c *Compose) Refuses(links []nodes.Link, q nodes.Quality) string {
	started := c != nil && c.engine != nil
	if started {
		links = slices.DeleteFunc(slices.Clone(links), func(l nodes.Link) bool { return !c.between(l) })
	}
	if q.DuplicatePerMille+q.ReorderPerMille+q.CorruptPerMille > 0 && (!started || len(links) > 0) {
		return "services speak TCP to each other, which hides duplicated, reordered and corrupted packets"
	}
	if why := neverInContainers(q); why != "" || !started || len(links) == 0 {
		return why
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, l := range links {
		for _, id := range []nodes.ID{l.From, l.To} {
			if why := c.index[id].place.noFaults; why != "" {
				return fmt.Sprintf("service %s %s, so network faults cannot be injected on its links", id, why)
			}
		}
	}
	if no := refuses(c.can, q); no != nil {
		return no.Error()
	}
	return ""
}

// Degrade cuts or slows links, or makes them lose packets, until heal is called. Faults of one link add up. heal returns
// when packets pass again. Faults of links with clients apply only to CarryRequest and CarryReply.
func (c *Compose) Degrade(_ context.Context, links []nodes.Link, q nodes.Quality) (
	heal func(context.Context) error, err error) {
	if err := checkQuality(q); err != nil {
		return nil, err
	}
	for _, l := range links {
		if c.index[l.From] == nil && c.index[l.To] == nil {
			return nil, fmt.Errorf("docker: degrade: neither end of the link from %s to %s is a service", l.From, l.To)
		}
	}
	if why := c.Refuses(links, q); why != "" {
		return nil, errors.New("docker: degrade: " + why)
	}
	h := &harm{slices.Clone(links), q}
	if err := c.addHarm(h); err != nil {
		return nil, errors.Join(err, c.removeHarm(h))
	}
	return func(context.Context) error { return c.removeHarm(h) }, nil
}

// CarryRequest passes a request over the link from a client to a service. It calls deliver for each copy that arrives;
// the link's faults may delay, duplicate or drop the request. Without such faults it calls deliver once, immediately.
func (c *Compose) CarryRequest(client, service nodes.ID, deliver func()) {
	c.clients.carry(nodes.Link{From: nodes.Clients, To: service}, nodes.Link{From: client, To: service}, deliver)
}

// CarryReply is CarryRequest for the link from a service to a client.
func (c *Compose) CarryReply(client, service nodes.ID, deliver func()) {
	c.clients.carry(nodes.Link{From: service, To: nodes.Clients}, nodes.Link{From: service, To: client}, deliver)
}

func (c *Compose) addHarm(h *harm) error {
	c.setHarms(append(slices.Clone(c.harms), h))
	return c.slowly("degrade links", func(ctx context.Context) error { return c.applyHarms(ctx, nil) })
}

func (c *Compose) removeHarm(h *harm) error {
	c.setHarms(slices.DeleteFunc(slices.Clone(c.harms), func(other *harm) bool { return other == h }))
	return c.slowly("heal links", func(ctx context.Context) error { return c.applyHarms(ctx, h.links) })
}

func (c *Compose) setHarms(harms []*harm) {
	c.mu.Lock()
	c.harms = harms
	c.mu.Unlock()
	_, ofClients := sumHarms(harms, c.between)
	c.clients.set(ofClients)
}

// applyHarms sends the sidecars their packet rules, and then checks that packets pass over the healed links.
func (c *Compose) applyHarms(ctx context.Context, healed []nodes.Link) error {
	c.linking.Lock()
	defer c.linking.Unlock()
	c.mu.Lock()
	sum, _ := sumHarms(c.harms, c.between)
	peers, sidecars := map[nodes.ID]peer{}, map[nodes.ID]*sidecarConn{}
	var reachable []nodes.ID
	for _, s := range c.services {
		peers[s.id], sidecars[s.id] = peer{s.sidecar, s.place.addresses}, s.sidecar
		// An adopted container has a network only while it runs.
		if s.sidecar != nil && s.sidecar.can.Cut && (c.project != nil || s.process.running()) {
			reachable = append(reachable, s.id)
		}
	}
	c.mu.Unlock()
	rules := packetRules(sum, peers, c.can)
	err := inParallel(reachable, func(id nodes.ID) error {
		conn := sidecars[id]
		text, _ := json.Marshal(rules[id])
		if string(text) == conn.rules {
			return nil
		}
		conn.rules = ""
		if _, err := conn.Do(ctx, rules[id]); err != nil {
			return fmt.Errorf("service %s: %w", id, err)
		}
		conn.rules = string(text)
		return nil
	})
	if err != nil {
		return err
	}
	healed = slices.DeleteFunc(slices.Clone(healed), func(l nodes.Link) bool {
		blocked := sum[l].Cut || sum[l].Hold || sum[l].LossPerMille > maxProvableLoss
		return blocked || !slices.Contains(reachable, l.From) || !slices.Contains(reachable, l.To)
	})
	c.probes++
	return prove(ctx, peers, healed, c.probes, sum)
}

// maxProvableLoss is the highest packet loss, per mille, at which a healed link can be verified. Above it, all probe
// packets might be lost.
const maxProvableLoss = 900
