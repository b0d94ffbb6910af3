package labs

import (
	"context"
	"time"
)

// This file supports searches that perform many runs and check each run only for one particular violation.

// A focus limits the judgement of a run to some guarantees.
type focus struct {
	id          string // "" for none, if only crashes matter
	counted     bool   // in place of id: all guarantees that count towards the verdict
	verdictOnly bool   // the evidence of a failure is not needed
	turns       bool   // the run records its turns
	confirms    bool   // Porcupine checks counterexamples
}

func (f *focus) recordsTurns() bool { return f != nil && f.turns }

// skips reports whether the focus excludes guarantee g from judging. A nil focus excludes nothing.
func (f *focus) skips(g Guarantee) bool {
	if f != nil && f.counted {
		return g.Tier == TierAdvisory
	}
	return f != nil && g.ID != f.id
}

// Has reports whether the run is complete and violated the guarantee or check with the given id. If id is "", it
// reports whether a node crashed.
func (run *Run) Has(id string) bool {
	return !run.Stopped && (id == "" && run.FirstCrash() != nil || run.Broke(id))
}

// Attempt performs a run and reports whether it violates the guarantee with the given id; see [Run.Has]. It is cheaper
// than [Do], because it judges no other guarantee. If ctx ends, Attempt returns the context's error.
func Attempt(ctx context.Context, lab Lab, o Options, id string) (has bool, err error) {
	run, err := AttemptRun(ctx, lab, o, id)
	return err == nil && run.Has(id), err
}

// AttemptRun is like [Attempt], but returns the run. Only the guarantee with the given id is judged in it.
func AttemptRun(ctx context.Context, lab Lab, o Options, id string) (run *Run, err error) {
	defer Recover(&err)
	o.Brief, o.focus = true, &focus{id: id, verdictOnly: true}
	run, err = Do(ctx, lab, o)
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	return run, err
}

// Work estimates the CPU time of a simulated run from its events, operations and restarts. Unlike a measurement, it is
// the same on every machine. For a run that was loaded, it counts no events.
func (run *Run) Work() time.Duration { return run.workOn(run.Cluster) }

// workOn is like [Run.Work], for a run that may still be in progress on the cluster.
func (run *Run) workOn(cluster Cluster) time.Duration {
	perEvent, perRestart := builtInEvent, startWork
	if run.Traits().policy().SystemCalls {
		perEvent, perRestart = kernelEvent, kernelRestart
	} else if run.Options.thirdParty() {
		perEvent = programEvent
	}
	work := startWork + time.Duration(len(run.History.Ops))*operationWork
	for _, w := range run.History.Windows {
		if w.Kind != "pause" {
			work += time.Duration(len(w.Down)) * perRestart
		}
	}
	if c, ok := cluster.(eventCounter); ok {
		work += time.Duration(c.Events()) * perEvent
	}
	return work
}

// The weights with which [Run.Work] estimates CPU time.
const (
	startWork     = time.Millisecond
	operationWork = 15 * time.Microsecond
	builtInEvent  = 2 * time.Microsecond
	programEvent  = 60 * time.Microsecond // a node in WebAssembly
	kernelEvent   = 22 * time.Microsecond // programs on the simulated kernel
	kernelRestart = 30 * time.Millisecond
)
