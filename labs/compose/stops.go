package compose

import (
	"context"
	"fmt"
	"sync/atomic"

	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
)

// This file has the graceful stops of containers, and reports the stops of both runtimes that a fault cut short.

// stopCutShort is the event that a fault ended while the service was still stopping, so that lab killed the service.
type stopCutShort struct{}

const cutShortNote = "the fault ended before the program had stopped, so it is killed"

// Stop sends a service its stop_signal, and kills it after its stop_grace_period; see nemesis.Stops.
func (c *cluster) Stop(_ context.Context, id nodes.ID) error { return c.Terminate(id) }

// CutShort records that a service is about to be killed during its graceful stop.
func (c *cluster) CutShort(id nodes.ID) {
	c.note(id, cutShortNote)
	if c.observer != nil {
		c.observer.Event(c.Now(), id, stopCutShort{})
	}
}

// CutShort records that a service is about to be killed during its graceful stop.
func (c *simulated) CutShort(id nodes.ID) {
	c.note(id, cutShortNote)
	c.output.Event(c.Now(), id, stopCutShort{})
}

// Readiness starts to wait until a service is ready, by the rules of start-up.
func (c *cluster) Readiness(id nodes.ID) (ready func() bool, cancel func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var passed atomic.Bool
	go func() { passed.Store(c.Ready(ctx, id) == nil) }()
	return passed.Load, cancel
}

// cutShortWarnings returns a warning for each service whose graceful stop a fault has cut short.
func cutShortWarnings(run *labs.Run) (warnings []labs.Warning) {
	var services []string
	times := map[string][]string{}
	for _, e := range run.History.Events {
		if e.Event != (stopCutShort{}) {
			continue
		}
		if times[e.Node] == nil {
			services = append(services, e.Node)
		}
		times[e.Node] = append(times[e.Node], judging.Seconds(e.At).Text)
	}
	for _, name := range services {
		warnings = append(warnings, labs.Warning{
			Clause: "a fault ended during the graceful stop of " + name + ", so lab killed it before its stop_grace_period ended",
			Detail: fmt.Sprintf("%s, first at %s; raise the fault's for, or set until_exit in the plan",
				judging.Count(len(times[name]), "time"), times[name][0]),
		})
	}
	return warnings
}
