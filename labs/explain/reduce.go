package explain

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/trace"
)

// This file makes the run that the story is about: it shrinks the original run, and replays the result with tracing.

const (
	shrinkPercent = 35 // of the budget
	usualAttempts = 30 // of the shrinker, for the progress report
	tracings      = 3  // at most, to get the violation into a trace of limited size
)

// shrink replaces the run being explained with a smaller run that has the same violation. Each fault of the smaller run
// is tagged with its position in the original schedule.
func (r *replayer) shrink() error {
	x := r.x
	tagged := *x.Original
	tagged.Schedule = slices.Clone(tagged.Schedule)
	for i := range tagged.Schedule {
		tagged.Schedule[i].Tag = i
	}
	if x.Run = &tagged; r.o.NoShrink || r.minimal() {
		return nil
	}
	r.begin("shrinking", usualAttempts)
	budget, spent := max(r.left/100*shrinkPercent, 1), time.Duration(0)
	least, err := labs.ShrinkWithin(r.ctx, r.lab, &tagged, x.Violation.ID, r.o.Start, budget, func(run *labs.Run, _ bool) {
		r.originalWork = cmp.Or(r.originalWork, run.Work())
		spent += run.Work()
		r.advance(1)
	})
	r.left -= spent
	switch {
	case least == nil && err != nil:
		return err
	case least == nil:
		return r.notReproduced()
	case err != nil:
		x.note("Shrinking ended early, because an attempt could not be run: %v.", err)
	case spent >= budget:
		x.note("Shrinking used up its part of the budget, so a smaller run may have the same violation.")
	}
	return r.adopt(least)
}

// minimal reports whether shrinking cannot help: the run is as small as a run can be, or a crash ended it before the first
// fault or operation.
func (r *replayer) minimal() bool {
	run := r.x.Original
	if r.x.Violation.ID == "" && len(run.History.Ops) == 0 && len(run.History.Windows) == 0 {
		return true
	}
	return len(run.Schedule) == 0 && len(run.Knobs()) == 0 && run.Options.Time <= time.Second &&
		run.Options.Clients <= len(run.Topology.Regions())
}

func (r *replayer) notReproduced() error {
	if id := r.x.Violation.ID; id != "" {
		return fmt.Errorf("%s: %w", id, ErrNotReproduced)
	}
	return ErrNotReproduced
}

// adopt replaces the run being explained with the given replay.
func (r *replayer) adopt(run *labs.Run) error {
	x := r.x
	if !run.Has(x.Violation.ID) {
		return r.notReproduced()
	}
	x.Run, x.Trace = run, run.Trace
	if i := slices.IndexFunc(run.Judged, func(j labs.Judged) bool { return j.ID == x.Violation.ID }); i >= 0 {
		x.Violation = run.Judged[i]
	}
	x.Faults = keptFaults(r.lab, x.Original, run)
	return nil
}

// traced replays the explained run with tracing.
func (r *replayer) traced(from time.Duration) (*labs.Run, error) {
	o := r.again(r.x.Run)
	o.Brief, o.Trace = false, &labs.TraceOptions{From: from}
	run, err := labs.Do(r.ctx, r.lab, o)
	if err != nil || r.ctx.Err() != nil {
		return nil, cmp.Or(r.ctx.Err(), err)
	}
	r.left -= run.Work()
	r.advance(1)
	return run, nil
}

// traceOnly traces a run that did not fail.
func (r *replayer) traceOnly() error {
	r.begin("tracing", 1)
	run, err := r.traced(0)
	if err != nil {
		return err
	}
	if r.x.Run, r.x.Trace = run, run.Trace; run.Verdict != r.x.Original.Verdict {
		r.x.note("The verdict of the replay is %s, but that of the saved run is %s.", run.Verdict, r.x.Original.Verdict)
	}
	return nil
}

// trace replays the failed run with tracing, and builds its [Story]. If the trace buffer fills up before the violation,
// the run is replayed with a trace that starts later.
func (r *replayer) trace() error {
	r.begin("tracing", 1)
	defer r.x.tellStory()
	var from time.Duration
	for range tracings {
		run, err := r.traced(from)
		if err != nil {
			return err
		}
		if err := r.adopt(run); err != nil {
			return err
		}
		events := run.Trace.Events
		if len(events) < trace.MaxEvents {
			break
		}
		later := traceStart(r.x.evidence(), from, events[trace.MaxEvents-1].At)
		if later <= from {
			break
		}
		from = later
	}
	return nil
}

// evidence returns the operations that show the violation, in the order of their end. A crash, and a violation that
// cites no operation, get an empty operation at the time of the crash or of the end of the run.
func (x *Explanation) evidence() (ops []history.Op) {
	h := x.Run.History
	for _, i := range x.Violation.Ops {
		if i >= 0 && i < len(h.Ops) {
			ops = append(ops, h.Ops[i])
		}
	}
	if len(ops) == 0 {
		at := h.End
		if x.Violation.ID == "" && len(x.Run.Broken) > 0 {
			at = x.Run.Broken[0].At
		}
		return []history.Op{{Index: trace.NoOp, Call: at, Return: at}}
	}
	slices.SortStableFunc(ops, func(a, b history.Op) int { return cmp.Compare(a.Return, b.Return) })
	return ops
}

// traceStart returns a new start time for a trace whose buffer filled up. The parameters "from" and "full" are the
// times at which the previous trace started and filled up. The last operation of the evidence falls two thirds of the
// way into the new trace. Final reads are ignored if they come too long after the other operations, because the cause
// is near those other operations.
func traceStart(evidence []history.Op, from, full time.Duration) time.Duration {
	before := (full - from) * 2 / 3
	last := evidence[len(evidence)-1].Return
	if final := slices.IndexFunc(evidence, func(op history.Op) bool { return op.Phase == history.Final }); final > 0 {
		if other := evidence[final-1].Return; last-other > before {
			last = other
		}
	}
	if last < full {
		return from
	}
	return last - before
}
