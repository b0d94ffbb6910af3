package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/compose-spec/compose-go/v2/types"
	"github.com/moby/moby/api/types/network"

	"faultlab/nodes"
)

// This file starts services in the order of depends_on, and decides when they are ready.

const (
	readyPoll      = 100 * time.Millisecond
	stableAfter    = time.Second      // a process without a health check must have run this long
	firstPortWait  = 30 * time.Second // for a service to listen on any declared port
	otherPortsWait = 2 * time.Second  // and then on all of them
)

func valueOf[T any](p *T) (v T) {
	if p != nil {
		return *p
	}
	return v
}

// startServices starts each service when its dependencies are met, and returns when all are ready.
func (c *Compose) startServices(ctx context.Context) error {
	within := cmp.Or(c.options.StartWithin, defaultStartWithin)
	deadline := time.Now().Add(within)
	return firstError(ctx, c.services, func(ctx context.Context, s *service) error {
		if err := c.awaitDependencies(ctx, s); err != nil {
			return err
		}
		if err := c.firstLaunch(ctx, s); err != nil {
			return err
		}
		c.reportWaiting()
		ctx, cancel := context.WithDeadline(ctx, deadline)
		defer cancel()
		if err := c.runPostStart(ctx, s); err != nil {
			return err
		}
		close(s.started)
		c.reportWaiting()
		err := c.awaitReady(ctx, s, true)
		if late, is := errors.AsType[*notReady](err); is {
			why := late.Error()
			if errors.Is(err, context.DeadlineExceeded) {
				why = fmt.Sprintf("was not ready within %s (x-lab.start_within): it %s", within, late.why)
			}
			c.mu.Lock()
			defer c.mu.Unlock()
			return &StartError{Service: string(s.id), Why: why, Log: append(s.lastLines(), late.output...)}
		}
		close(s.ready)
		c.reportWaiting()
		return nil
	})
}

func (c *Compose) awaitDependencies(ctx context.Context, s *service) error {
	for _, name := range slices.Sorted(maps.Keys(s.config.DependsOn)) {
		other := c.index[nodes.ID(name)]
		if other == nil { // optional, and not enabled
			continue
		}
		met := other.started
		switch s.config.DependsOn[name].Condition {
		case types.ServiceConditionCompletedSuccessfully:
			met = other.finished
		case types.ServiceConditionHealthy:
			if met = other.ready; other.health == nil {
				return s.startError("waits until %s is healthy, but %[1]s has no health check", name)
			}
		}
		select {
		case <-met:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return ctx.Err()
}

func (c *Compose) firstLaunch(ctx context.Context, s *service) error {
	ctx, cancel := uninterrupted(ctx)
	defer cancel()
	s.operation.Lock()
	defer s.operation.Unlock()
	if err := c.launch(ctx, s); err != nil {
		return s.startError("does not start: %s", engineMessage(err))
	}
	return nil
}

func (s *service) startError(format string, args ...any) *StartError {
	return &StartError{Service: string(s.id), Why: fmt.Sprintf(format, args...)}
}

// engineMessage returns an error of the engine as one line of plain text, without the engine's internal steps.
func engineMessage(err error) string {
	return PlainText([]byte(engineSteps.ReplaceAllString(oneLine(err.Error()), "")))
}

var engineSteps = regexp.MustCompile(`Error response from daemon: |failed to create (shim )?task.* container process: |` +
	`driver failed programming external connectivity on endpoint \S+ \S+ |: unknown$`)

func (c *Compose) reportWaiting() {
	var waiting []string
	for _, s := range c.services {
		switch {
		case isClosed(s.ready):
		case !isClosed(s.started):
			waiting = append(waiting, string(s.id)+" to start")
		case s.job:
			waiting = append(waiting, string(s.id)+" to finish")
		case s.health != nil:
			waiting = append(waiting, string(s.id)+" to pass its health check")
		default:
			waiting = append(waiting, string(s.id)+" to keep running and open its ports")
		}
	}
	if len(waiting) > 0 {
		c.progress("waiting for %s", strings.Join(waiting, ", "))
	}
}

// Ready waits until a service runs and passes its health check, or until ctx ends. A service without a health check is
// ready when it has run for one second. Ready also waits a limited time for the service to listen on its declared ports.
func (c *Compose) Ready(ctx context.Context, id nodes.ID) error {
	s, err := c.service("wait for", id)
	if err != nil {
		return err
	}
	if err := c.awaitReady(ctx, s, false); err != nil {
		return fmt.Errorf("docker: service %s %w", id, err)
	}
	return nil
}

// notReady is the error of awaitReady.
type notReady struct {
	why    string   // with the service as its subject
	output []string // of the last health check
	cause  error    // of the context; nil if the service is unhealthy
}

func (n *notReady) Error() string { return n.why }
func (n *notReady) Unwrap() error { return n.cause }

// awaitReady returns nil when a service is ready or has finished, and otherwise a *notReady. During a start without
// StartWithin, a health check that keeps failing ends the wait.
func (c *Compose) awaitReady(ctx context.Context, s *service, starting bool) error {
	if s.job {
		select {
		case <-s.finished:
			return nil
		case <-ctx.Done():
			return &notReady{why: "has not finished", cause: ctx.Err()}
		}
	}
	if s.health != nil {
		if err := c.awaitHealth(ctx, s, starting); err != nil {
			return err
		}
	}
	ports := DeclaredPorts(s.config)
	giveUp := time.Now().Add(firstPortWait)
	if s.health != nil {
		giveUp = time.Now().Add(otherPortsWait)
	}
	for !isClosed(s.finished) {
		c.mu.Lock()
		p, sidecar := s.process, s.sidecar
		c.mu.Unlock()
		var open []uint16
		if len(ports) > 0 {
			sidecar.extra(ctx, sidecarRequest{Listening: true}, &open) // the failure of a sidecar is reported elsewhere
		}
		missing := slices.DeleteFunc(slices.Clone(ports), func(port uint16) bool { return slices.Contains(open, port) })
		if len(missing) < len(ports) && time.Until(giveUp) > otherPortsWait {
			giveUp = time.Now().Add(otherPortsWait)
		}
		stable := p.running() && (s.health != nil || time.Since(p.began) >= stableAfter)
		if stable && (len(missing) == 0 || time.Now().After(giveUp)) {
			break
		}
		if err := sleep(ctx, readyPoll); err != nil && stable {
			return &notReady{why: fmt.Sprintf("does not listen on port %d", missing[0]), cause: err}
		} else if err != nil {
			return &notReady{why: "does not keep running", cause: err}
		}
	}
	return nil
}

// DeclaredPorts returns the TCP ports listed under a service's "ports" and "expose" keys.
func DeclaredPorts(config types.ServiceConfig) []uint16 {
	if config.NetworkMode == hostNetwork {
		return nil // the sidecar does not see that network
	}
	var ports []uint16
	for _, p := range config.Ports {
		if cmp.Or(p.Protocol, "tcp") == "tcp" {
			ports = append(ports, uint16(p.Target))
		}
	}
	for _, text := range config.Expose {
		if p, err := network.ParsePort(text); err == nil && p.Proto() == network.TCP {
			ports = append(ports, p.Num())
		}
	}
	return ports
}

// awaitHealth runs a service's health check until it passes.
func (c *Compose) awaitHealth(ctx context.Context, s *service, starting bool) error {
	began, wait := time.Now(), HealthWait{Check: s.health}
	if starting {
		wait = s.health.AtStart(c.project, string(s.id), c.options.StartWithin)
	}
	last := &notReady{why: HealthUnchecked}
	for !isClosed(s.finished) {
		if last.cause = sleep(ctx, wait.Interval(time.Since(began))); last.cause != nil {
			return last
		}
		failed := c.checkHealth(ctx, s)
		if failed == nil {
			break
		}
		if ctx.Err() == nil {
			last = failed
		}
		if unhealthy := wait.Failed(time.Since(began), last.why); unhealthy != "" {
			last.why = unhealthy
			return last
		}
	}
	return nil
}

// checkHealth runs a service's health check once, and returns nil if it passes.
func (c *Compose) checkHealth(ctx context.Context, s *service) *notReady {
	// The configured timeout covers only the command, so add time for the engine to start the command.
	ctx, cancel := context.WithTimeout(ctx, s.health.Timeout+5*time.Second)
	defer cancel()
	failed := &notReady{}
	output := textLines(func(line string) {
		if line != "" {
			failed.output = appendTail(failed.output, "health check: "+line)
		}
	})
	status, err := c.Exec(ctx, s.id, Command{Args: s.health.Args, Stdout: output, Stderr: output})
	output.flush()
	if failed.why = s.health.Failure(status, err); failed.why == "" {
		return nil
	}
	return failed
}
