package labs

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs/tools/trace"
	"faultlab/nodes"
)

// This file pauses a simulation for Options.Hooks.Pause, and has the methods of [Helm] that look into a paused run.

// errDiscarded is the cause of the error of a run that Options.Hooks.Pause has ended.
var errDiscarded = errors.New("the run was discarded")

// pauses holds the state of Options.Hooks.Pause.
type pauses struct {
	helm   *Helm
	next   time.Duration
	frozen bool // see Helm.Freeze
}

func (e *engine) startPauses(ctx context.Context, p phases) {
	if e.o.Hooks.Pause != nil && !e.o.Real {
		e.pauses = &pauses{helm: &Helm{e: e, ctx: ctx, ground: e.ground, began: p.warm, limit: p.safety - p.warm}}
	}
}

// stepWithPauses is [engine.advance] with the calls of Options.Hooks.Pause. A pause comes after all events of its instant.
func (e *engine) stepWithPauses(to, end time.Duration) error {
	if c, ok := e.cluster.(nodeReader); ok {
		e.commits.Measure(e.h, e.cluster.Now(), c.Node)
	}
	for p := e.pauses; p != nil && p.next <= to; {
		if err := e.advance(max(p.next, e.cluster.Now()), end); err != nil {
			return err
		}
		if e.tooManyCrashes() { // the pause must come before the faults are healed
			return e.pauseAtEnd()
		}
		next := e.o.Hooks.Pause(p.helm)
		if next < 0 {
			return errDiscarded
		}
		p.next = max(next, e.cluster.Now())
		if e.helm.left() {
			return e.advance(e.cluster.Now(), end) // a replay also handles the effects of the last heal in the fault phase
		}
	}
	return e.advance(to, end)
}

// pauseAtEnd makes the pauses that are still due when the run ends, as after a crash that ends it early.
func (e *engine) pauseAtEnd() error {
	for p := e.pauses; p != nil && p.next <= e.cluster.Now(); {
		p.next = e.o.Hooks.Pause(p.helm)
		if p.next < 0 {
			return errDiscarded
		}
	}
	return nil
}

// dropMissed removes the faults whose step or role never came from a run that a person has continued, because a planned
// fault without effect makes the verdict unknown. All faults must have ended.
func (e *engine) dropMissed() {
	run, faults := e.run, e.injector
	missed := slices.Collect(maps.Keys(faults.missed))
	run.Schedule, run.Struck = withoutIndexes(run.Schedule, missed), withoutIndexes(run.Struck, missed)
	run.Taken = withoutIndexes(run.Taken, missed)
	faults.windows = withoutIndexes(faults.windows, slices.Collect(maps.Values(faults.missed)))
	clear(faults.missed)
}

func withoutIndexes[T any](all []T, indexes []int) []T {
	rest := all[:0:0]
	for i, item := range all {
		if !slices.Contains(indexes, i) {
			rest = append(rest, item)
		}
	}
	return rest
}

// afterUnlessFrozen is Cluster.After for the timers of faults.
func (e *engine) afterUnlessFrozen(d time.Duration, f func()) {
	e.cluster.After(d, func() {
		if e.pauses == nil || !e.pauses.frozen {
			f()
		}
	})
}

// Cluster returns the cluster of the run.
func (h *Helm) Cluster() Cluster { return h.e.cluster }

// Phase returns the phase of the run. [history.Safety] is the fault phase.
func (h *Helm) Phase() history.Phase { return h.e.phase }

// Log returns the retained log lines of a node.
func (h *Helm) Log(id nodes.ID) []string {
	if log := h.e.logs[id]; log != nil {
		return log.Lines()
	}
	return nil
}

// Freeze stops the load, and keeps the faults as they are. The caller of Options.Hooks.Pause may then run the cluster itself,
// and must discard the run. Freeze does nothing in a run without Options.Hooks.Pause.
func (h *Helm) Freeze() {
	if h.e.pauses == nil {
		return
	}
	h.e.pauses.frozen, h.e.loading = true, false
	for _, c := range h.e.clients {
		c.reading, c.overdue = false, 0
	}
}

// Trace returns the trace so far of a run with Options.Record.Trace. The caller of Options.Hooks.Pause must then discard the run.
func (h *Helm) Trace() *trace.Trace {
	t := h.e.recorder.Finish(h.e.traceSource, h.e.lab.System, h.e.snapshot().prefix().tracedHistory())
	return hideInTrace(t, h.e.secrets())
}

// Violations judges the run so far by its safety guarantees. It returns the violations, the most basic first.
func (h *Helm) Violations() []Judged {
	run := h.e.snapshot().prefix()
	run.safetyFailure(h.e.lab)
	return run.Violations()
}
