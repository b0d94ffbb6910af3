package docker

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"faultlab/nodes"
	"faultlab/nodes/cluster/docker/internal/holder"
)

// Adopt returns a cluster of running containers that another program started, such as testcontainers-go. containers has
// the id or name of each node's container. The caller then calls Begin.
//
// Kill, pause, link faults and Exec work. Disk faults, wipe and upgrade return an error. A container that boots gets a new
// network from the engine: its address and its random published ports may change, and its link faults apply again only a
// moment after its start. A container that exits by itself counts as down until Boot, even if the engine restarts it.
// [Compose.Run] reports crashes; see ComposeOptions.ReportCrashes. Close heals the containers and leaves them running.
func Adopt(ctx context.Context, spec nodes.Spec, containers map[nodes.ID]string) (*Compose, error) {
	var services []*service
	for _, id := range slices.Sorted(maps.Keys(containers)) {
		services = append(services, newService(id))
	}
	return launchCompose(ctx, spec, services, func(ctx context.Context, c *Compose) (err error) {
		c.options.ReportCrashes = true
		if c.sidecarImage, err = c.engine.image(ctx); err != nil {
			return err
		}
		err = firstError(ctx, c.services, func(ctx context.Context, s *service) error {
			ctx, cancel := uninterrupted(ctx)
			defer cancel()
			return c.adopt(ctx, s, containers[s.id])
		})
		for _, s := range c.services {
			if s.sidecar != nil {
				c.can = s.sidecar.can
			}
		}
		return err
	})
}

func (c *Compose) adopt(ctx context.Context, s *service, name string) error {
	found, err := c.engine.api.ContainerInspect(ctx, name, client.ContainerInspectOptions{})
	if err != nil {
		return s.startError("cannot be adopted: %s", engineMessage(err))
	}
	seen := found.Container
	if seen.State.Status != container.StateRunning {
		return s.startError("cannot be adopted: its container is %s; start it first", seen.State.Status)
	}
	s.container, s.tty, s.autoRemove = seen.ID, seen.Config.Tty, seen.HostConfig.AutoRemove
	s.health = NewHealthCheck(seen.Config.Healthcheck, seen.Config.Shell, nil)
	output, err := c.attach(ctx, s.container)
	if err == nil {
		c.follow(s, output)
		err = c.join(ctx, s)
	}
	if err != nil {
		return fmt.Errorf("docker: adopt %s: %w", s.id, err)
	}
	return nil
}

// join starts a sidecar in the network namespace of a container that was passed to [Adopt].
func (c *Compose) join(ctx context.Context, s *service) error {
	seen, err := c.engine.api.ContainerInspect(ctx, s.container, client.ContainerInspectOptions{})
	if err != nil || !seen.Container.State.Running {
		return err
	}
	place := placeOf(seen.Container, "")
	var sidecar *sidecarConn
	if place.noFaults == "" {
		o := c.sidecarOptions(s)
		o.HostConfig.NetworkMode = container.NetworkMode("container:" + s.container)
		if sidecar, err = c.runSidecar(ctx, s, o, nil); err != nil {
			if c.endsSoon(s, c.processOf(s)) {
				return nil // follow reports the exit
			}
			return err
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, other := range c.services { // the engine may have reused the address of a container that is down
		other.place.addresses = maps.Clone(other.place.addresses)
		maps.DeleteFunc(other.place.addresses, func(network string, a netip.Addr) bool {
			return place.addresses[network] == a
		})
	}
	s.place, s.sidecar = place, sidecar
	return nil
}

// rejoin replaces the sidecar of an adopted container that has booted, and applies the active link faults to it.
func (c *Compose) rejoin(ctx context.Context, s *service) error {
	c.linking.Lock() // the old sidecar gets no further request
	c.mu.Lock()
	old := s.sidecar
	s.sidecar = nil
	c.mu.Unlock()
	c.linking.Unlock()
	defer c.dismiss(ctx, old)
	if err := c.join(ctx, s); err != nil {
		return err
	}
	return c.applyHarms(ctx, nil)
}

// release undoes all faults of an adopted container. The caller holds s.operation.
func (c *Compose) release(ctx context.Context, s *service) error {
	c.mu.Lock()
	running, killed := s.process.running(), s.process != nil && !s.wanted
	c.mu.Unlock()
	err := c.setPaused(ctx, s, false)
	switch {
	case err != nil:
	case killed:
		err = absent(c.engine.boot(ctx, s.container))
	case running && s.sidecar != nil && s.sidecar.can.Cut:
		_, err = s.sidecar.Do(ctx, holder.Request{Links: &[]holder.Link{}, Out: &[]holder.Out{}})
	}
	if err != nil {
		return fmt.Errorf("docker: heal the container of %s: %w", s.id, err)
	}
	return nil
}
