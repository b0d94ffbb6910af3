package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/compose-spec/compose-go/v2/types"
	"github.com/moby/moby/api/types/container"
)

// This file has the rules of health checks. The simulator applies them too.

const (
	quickInterval  = time.Second // between health checks that no other service waits for
	unhealthyGrace = time.Minute // beyond the time at which Docker would call a service unhealthy
)

// HealthUnchecked takes the place of [HealthCheck.Failure] before the first check has ended.
const HealthUnchecked = "has not completed a health check"

// A HealthCheck is a service's health check. lab runs it during startup and in [Compose.Ready]; the Docker engine does
// not run it.
type HealthCheck struct {
	Args    []string
	Timeout time.Duration

	interval, startPeriod, startInterval time.Duration
	retries                              int
}

// NewHealthCheck combines the health checks of the image and the compose file, either of which may be nil, with
// Docker's defaults. It returns nil if there is no check. shell is the image's SHELL.
func NewHealthCheck(image *container.HealthConfig, shell []string, file *types.HealthCheckConfig) *HealthCheck {
	image, file = cmp.Or(image, &container.HealthConfig{}), cmp.Or(file, &types.HealthCheckConfig{})
	test := image.Test
	if len(file.Test) > 0 {
		test = file.Test
	}
	if file.Disable || len(test) < 2 || test[0] == "NONE" {
		return nil
	}
	duration := func(file *types.Duration, image, usual time.Duration) time.Duration {
		return cmp.Or(time.Duration(valueOf(file)), image, usual)
	}
	h := &HealthCheck{
		Args:        test[1:],
		interval:    duration(file.Interval, image.Interval, 30*time.Second),
		Timeout:     duration(file.Timeout, image.Timeout, 30*time.Second),
		startPeriod: duration(file.StartPeriod, image.StartPeriod, 0),
		retries:     cmp.Or(int(min(valueOf(file.Retries), 1<<20)), image.Retries, 3),
	}
	h.startInterval = duration(file.StartInterval, image.StartInterval, min(h.interval, 5*time.Second))
	if test[0] == "CMD-SHELL" {
		if len(shell) == 0 {
			shell = []string{"/bin/sh", "-c"}
		}
		h.Args = slices.Concat(shell, h.Args)
	}
	return h
}

// Failure describes the result of one check, with the service as its subject. It returns "" if the check has passed.
func (h *HealthCheck) Failure(status int, err error) string {
	switch {
	case errors.Is(err, ErrNotRunning):
		return "is down or paused"
	case errors.Is(err, context.DeadlineExceeded):
		return fmt.Sprintf("does not complete its health check within %s", h.Timeout)
	case err != nil:
		return "cannot run its health check: " + engineMessage(err)
	case status != 0:
		return fmt.Sprintf("fails its health check with status %d", status)
	}
	return ""
}

// A HealthWait paces the checks of a service until one passes.
type HealthWait struct {
	Check *HealthCheck

	gate     bool // another service waits for the result
	limited  bool // a check that keeps failing ends the wait
	failures int
}

// AtStart returns the wait for the first start of a service. startWithin is [ComposeOptions.StartWithin].
func (h *HealthCheck) AtStart(project *types.Project, service string, startWithin time.Duration) HealthWait {
	return HealthWait{Check: h, gate: awaited(project, service, types.ServiceConditionHealthy), limited: startWithin == 0}
}

// Interval returns the time until the next check, given the duration of the wait so far.
func (w *HealthWait) Interval(waited time.Duration) time.Duration {
	interval := w.Check.interval
	if waited < w.Check.startPeriod {
		interval = w.Check.startInterval
	}
	// A dependent service starts no sooner than under Docker. Entry points often run a temporary server during their
	// setup, which more frequent checks would mistake for the real one.
	if w.gate {
		return interval
	}
	return min(interval, quickInterval)
}

// Failed records a check that failed for the given reason. It returns why the wait must end, or "" if it continues.
func (w *HealthWait) Failed(waited time.Duration, why string) string {
	h := w.Check
	if waited >= h.startPeriod {
		w.failures++
	}
	allowed := h.startPeriod + time.Duration(h.retries)*h.interval + unhealthyGrace
	if !w.limited || w.failures < h.retries || waited <= allowed {
		return ""
	}
	return fmt.Sprintf("is unhealthy after %s: it %s; if it needs more time, set x-lab.start_within",
		waited.Round(time.Second), why)
}
