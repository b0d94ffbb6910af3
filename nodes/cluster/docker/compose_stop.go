package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/moby/moby/client"

	"faultlab/internal/stops"
	"faultlab/nodes"
)

// This file stops a service gracefully, as docker compose stop does.

// usualGrace is the default of stop_grace_period.
const usualGrace = 10 * time.Second

// Terminate sends a service its stop signal and returns. The service is killed if it still runs after its grace period.
// It stays down until Boot, whatever its restart policy is.
func (c *Compose) Terminate(id nodes.ID) error { return c.operate("stop", []nodes.ID{id}, c.terminate) }

// Stopping reports whether a service has got its stop signal from Terminate, and has not exited yet.
func (c *Compose) Stopping(id nodes.ID) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.index[id]
	return s != nil && s.process.running() && s.process.signaled
}

// terminate implements Terminate. The caller holds s.operation.
func (c *Compose) terminate(ctx context.Context, s *service) error {
	if s.autoRemove {
		return errors.New("the engine would remove the container: start it without AutoRemove")
	}
	c.mu.Lock()
	p := s.process
	s.wanted = false
	c.mu.Unlock()
	if !p.running() {
		return nil
	}
	signal, grace, err := c.stopSettings(ctx, s)
	if err != nil {
		return err
	}
	if err := c.setPaused(ctx, s, false); err != nil { // the engine would end the pause too, without our knowledge
		return err
	}
	c.mu.Lock()
	p.signaled = true
	c.mu.Unlock()
	c.background.Go(func() { c.killAfter(grace, s, p) })
	_, err = c.engine.api.ContainerKill(ctx, s.container, client.ContainerKillOptions{Signal: signal})
	if stoppedAlready(err) {
		return nil
	}
	return err
}

// stopSettings returns the stop signal and the grace period of a service. Its container also has the image's STOPSIGNAL.
func (c *Compose) stopSettings(ctx context.Context, s *service) (signal string, grace time.Duration, err error) {
	seen, err := c.engine.api.ContainerInspect(ctx, s.container, client.ContainerInspectOptions{})
	config := valueOf(seen.Container.Config)
	grace = usualGrace
	if config.StopTimeout != nil && *config.StopTimeout >= 0 { // stop_grace_period, rounded down as Compose does
		grace = time.Duration(*config.StopTimeout) * time.Second
	}
	return cmp.Or(config.StopSignal, "SIGTERM"), grace, err
}

// killAfter kills the process p of a service if it still runs after the grace period.
func (c *Compose) killAfter(grace time.Duration, s *service, p *process) {
	if await(c.lifetime, grace, p.over) || c.lifetime.Err() != nil {
		return
	}
	s.operation.Lock()
	defer s.operation.Unlock()
	c.mu.Lock()
	due := p.running() && !c.closed
	c.mu.Unlock()
	if !due {
		return
	}
	c.log(s, "the program did not stop within "+grace.String()+", so it is killed")
	c.Report(s.id, stops.GraceExpired{Grace: grace})
	ctx, cancel := uninterrupted(c.lifetime)
	defer cancel()
	if err := c.kill(ctx, s); err != nil {
		c.fail(fmt.Errorf("docker: kill service %s after its grace period: %w", s.id, err))
	}
}
