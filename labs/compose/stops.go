package compose

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"

	"faultlab/internal/plural"
	"faultlab/internal/stops"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nodes"
)

// This file has the graceful stops of containers, and reports the stops of both runtimes that ended in SIGKILL.

const cutShortNote = "the fault ended before the program had stopped, so it is killed"

// Stop sends a service its stop_signal, and kills it after its stop_grace_period; see nemesis.Stops.
func (c *cluster) Stop(_ context.Context, id nodes.ID) error { return c.Terminate(id) }

// CutShort records that a service is about to be killed during its graceful stop.
func (c *cluster) CutShort(id nodes.ID) {
	c.note(id, cutShortNote)
	if c.observer != nil {
		c.observer.Event(c.Now(), id, stops.StopCutShort{})
	}
}

// CutShort records that a service is about to be killed during its graceful stop.
func (c *simulated) CutShort(id nodes.ID) {
	c.note(id, cutShortNote)
	c.output.Event(c.Now(), id, stops.StopCutShort{})
}

// Readiness starts to wait until a service is ready, by the rules of start-up.
func (c *cluster) Readiness(id nodes.ID) (ready func() bool, cancel func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var passed atomic.Bool
	go func() { passed.Store(c.Ready(ctx, id) == nil) }()
	return passed.Load, cancel
}

// killedStopWarnings returns a warning for each service whose graceful stops ended in SIGKILL, and for each cause.
func killedStopWarnings(run *labs.Run) (warnings []labs.Warning) {
	for _, e := range run.History.Events {
		kill, isKill := e.Event.(stops.Kill)
		if !isKill {
			continue
		}
		clause := kill.Clause(e.Node)
		i := slices.IndexFunc(warnings, func(w labs.Warning) bool { return w.Clause == clause })
		if i < 0 {
			i = len(warnings)
			detail := fmt.Sprintf("first at %s; %s", judging.Seconds(e.At), kill.Remedy())
			warnings = append(warnings, labs.Warning{Kind: labs.WarningInformation, Clause: clause, Detail: detail})
		}
		warnings[i].Cases++
	}
	for i, w := range warnings {
		warnings[i].Detail = fmt.Sprintf("%s, %s", plural.Count(w.Cases, "time"), w.Detail)
	}
	return warnings
}
