package compose

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/labs/compose/internal/client"
	"faultlab/nodes/cluster/docker"
)

// This file decides when a simulated service is ready, by the rules of containers.

const (
	stableAfter    = time.Second      // a service without a health check must have run this long
	firstPortWait  = 30 * time.Second // for a service to listen on any port
	otherPortsWait = 2 * time.Second  // and then on all ports that it declares
)

// A readyWait is one wait until a service is ready. Its times are those of [simulated.elapsed].
type readyWait struct {
	service *simulatedService
	giveUp  time.Duration // when lab stops waiting for the ports

	health    docker.HealthWait
	began     time.Duration // of the checks
	checking  bool          // a check runs or is scheduled
	healthy   bool
	abandoned bool     // no further check starts or counts
	failure   string   // of the last check, with the service as its subject
	output    []string // of the last check
	unhealthy bool     // the checks have failed for too long
}

func (c *simulated) newReadyWait(s *simulatedService) *readyWait {
	return &readyWait{
		service: s, giveUp: c.elapsed() + s.plan.delay + firstPortWait,
		health: docker.HealthWait{Check: s.plan.health}, failure: docker.HealthUnchecked,
	}
}

// isReady reports whether a service has finished, or is healthy, keeps running and listens on the ports that it declares.
// The wait for ports is limited. The first call after the service's start begins its health checks.
func (c *simulated) isReady(w *readyWait) bool {
	s := w.service
	if s.finished || s.job || !s.started {
		return s.finished
	}
	if s.hasCheck() && !w.healthy {
		if !w.checking {
			w.checking, w.began = true, c.elapsed()
			c.scheduleCheck(w)
		}
		return false
	}
	open, declared := c.Listening(s.id), docker.DeclaredPorts(s.config)
	missing := slices.DeleteFunc(slices.Clone(declared), func(port uint16) bool { return slices.Contains(open, port) })
	if len(missing) < len(declared) {
		w.giveUp = min(w.giveUp, c.elapsed()+otherPortsWait)
	}
	listens := len(missing) == 0 && (len(open) > 0 || !s.plan.unchecked && !s.checkDropped)
	return c.isStable(s) && (listens || c.elapsed() > w.giveUp)
}

func (c *simulated) isStable(s *simulatedService) bool {
	return c.Running(s.id) && (s.hasCheck() || c.elapsed()-s.launched >= stableAfter)
}

// hasCheck reports whether lab waits for a health check of the service.
func (s *simulatedService) hasCheck() bool { return s.plan.health != nil && !s.checkDropped }

// dropCheck stops waiting for the health check of a Go service, and reports whether there was such a wait. The check was
// written for the service's image, and may need a file or a variable that only the image has.
func (c *simulated) dropCheck(w *readyWait) bool {
	s := w.service
	if s.plan.runsImage || s.checkDropped || !w.checking || w.healthy {
		return false
	}
	s.checkDropped, w.abandoned, w.unhealthy = true, true, false
	for _, line := range append(w.output, "the service "+w.failure) {
		c.note(s.id, line)
	}
	c.system.noteOnce(c.system.file.Field(string(s.id), "") + ": the health check did not pass, so lab waits only for an " +
		"open port; see the service's log, and fix or disable the check to shorten start-up")
	return true
}

// scheduleCheck runs the health check of a service after each interval, until the check passes.
func (c *simulated) scheduleCheck(w *readyWait) {
	check := w.health.Check
	c.Cluster.After(w.health.Interval(c.elapsed()-w.began), func() {
		if w.abandoned || w.service.finished {
			return
		}
		var output lastBytes
		c.exec(w.service.id, docker.Command{Args: check.Args, Stdout: &output}, check.Timeout, func(status int, err error) {
			if w.abandoned {
				return
			}
			w.failure, w.output = check.Failure(status, err), output.tail("health check: ")
			if w.failure == "" {
				w.healthy, w.giveUp = true, c.elapsed()+otherPortsWait
			} else if why := w.health.Failed(c.elapsed()-w.began, w.failure); why != "" {
				w.unhealthy, w.failure = true, why
			} else {
				c.scheduleCheck(w)
			}
		})
	})
}

// whyNotReady says what a service lacks, with the service as its subject.
func (c *simulated) whyNotReady(w *readyWait) string {
	switch s := w.service; {
	case s.job:
		return "has not finished"
	case !s.started && c.Running(s.id):
		return "has not finished its post_start hooks"
	case s.hasCheck() && !w.healthy:
		return w.failure
	case !c.isStable(s) && s.lives <= 1:
		return "has not run for " + stableAfter.String() + " yet"
	case !c.isStable(s):
		return "does not keep running"
	}
	return "does not listen on its ports"
}

// describeWaits returns the step of start-up in which lab waits for these services.
func (c *simulated) describeWaits(waits []*readyWait) string {
	const most = 3
	var parts []string
	for _, w := range waits[:min(len(waits), most)] {
		text := string(w.service.id) + ", which " + c.whyNotReady(w)
		if tail := c.output.tails[w.service.id]; len(tail) > 0 {
			text += " (its last line: " + client.Shorten(tail[len(tail)-1], maxStepDetail) + ")"
		}
		parts = append(parts, text)
	}
	if len(waits) > most {
		parts = append(parts, fmt.Sprint(len(waits)-most, " more"))
	}
	return "waiting for " + strings.Join(parts, "; for ")
}

// notReady returns the error for a service that is unhealthy, or is not ready after the time limit of start-up.
func (c *simulated) notReady(w *readyWait) *docker.StartError {
	s, why := w.service, c.whyNotReady(w)
	if !w.unhealthy {
		why = fmt.Sprintf("was not ready within %s (x-lab.start_within): it %s", c.startWithin(), why)
	}
	return &docker.StartError{Service: string(s.id), Why: why, Log: slices.Concat(c.output.tails[s.id], w.output)}
}

// awaitRecovery calls done when all services are ready again, or after the time limit.
func (c *simulated) awaitRecovery(within time.Duration, done func()) {
	const every = 100 * time.Millisecond
	var waits []*readyWait
	for _, s := range c.services {
		waits = append(waits, c.newReadyWait(s))
	}
	deadline := c.elapsed() + within
	var look func()
	look = func() {
		if waits = slices.DeleteFunc(waits, c.isReady); len(waits) > 0 && c.elapsed() < deadline {
			c.Cluster.After(every, look)
			return
		}
		for _, w := range waits {
			w.abandoned = true
		}
		done()
	}
	c.Cluster.After(0, look)
}
