package explain

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/labs"
	"faultlab/labs/tools/trace"
)

// This file makes the run that the story is about: first the original run, and then a shrunk one, each with a trace.

const (
	shrinkPercent = 70 // of the budget
	usualAttempts = 30 // of the shrinker, for the progress report
	// briefEvents limits the traces of a design that serve only for a while. Each event takes about 1 KB.
	briefEvents = 1 << 16
	// eventsPerOperation estimates when such a trace fills up, so that the first replay can start its trace late enough.
	eventsPerOperation = 80
	tracings           = 3 // at most, to get the violation into a trace of limited size
)

// traceOriginal explains the run as it is. It tags each fault with its position in the original schedule, and the faults
// keep their tags during shrinking.
func (r *replayer) traceOriginal() error {
	tagged := *r.x.Original
	tagged.Schedule = slices.Clone(tagged.Schedule)
	for i := range tagged.Schedule {
		tagged.Schedule[i].Tag = i
	}
	limit := trace.MaxEvents
	if r.shrinkable() {
		limit = r.briefLimit(briefEvents)
	}
	run, err := r.trace(&tagged, limit)
	if run != nil {
		r.originalWork = run.Work()
		r.adopt(run)
	}
	return err
}

// shrink replaces the run being explained with a smaller run that has the same violation, and traces that run.
func (r *replayer) shrink() error {
	x := r.x
	if !r.shrinkable() {
		return nil
	}
	if !x.Run.Traits().UserCode() {
		x.releaseTrace()
	}
	r.begin("shrinking", usualAttempts)
	budget, spent := max(r.budget/100*shrinkPercent, 1), r.originalWork
	least, err := labs.Minimize(r.ctx, r.lab, x.Run, x.Violation.ID, r.o.Start, 0, budget, func(run *labs.Run, _ bool) {
		spent += run.Work()
		r.passing.add(run, x.Violation.ID)
		r.advance(run.Work())
	})
	switch {
	case least == nil || r.ctx.Err() != nil:
		return cmp.Or(err, r.notReproduced())
	case err != nil:
		x.note("Shrinking ended early, because an attempt could not be run: %v.", err)
	case spent >= budget:
		x.note("Shrinking used up its part of the budget; a larger --budget may find a smaller run.")
	}
	if least == x.Run && x.Trace != nil {
		return nil
	}
	run, err := r.trace(least, trace.MaxEvents)
	if errors.Is(err, ErrNotReproduced) && x.Trace != nil {
		x.note("A smaller run had the violation, but its replay did not, so the run is explained as it is.")
		return nil
	}
	if err == nil {
		r.adopt(run)
	}
	return err
}

// briefLimit returns the limit on the events of a trace that is not the last one. A user's program gets a whole trace,
// because its replays are too slow to move a short trace to the violation.
func (r *replayer) briefLimit(forDesign int) int {
	if r.x.Run.Traits().UserCode() {
		return trace.MaxEvents
	}
	return forDesign
}

// releaseTrace frees the memory of the trace, and keeps the story. It is for a built-in design, whose trace is large and
// quick to record again. A user's program keeps its trace, so that an interrupted explanation can still compare log lines.
func (x *Explanation) releaseTrace() {
	run := *x.Run                     // the first explanation shares x.Run
	run.Trace, run.Cluster = nil, nil // the cluster refers to the recorder
	x.Run, x.Trace = &run, nil
}

func (r *replayer) shrinkable() bool { return !r.o.NoShrink && !r.minimal() }

// minimal reports whether shrinking cannot help: the run is as small as a run can be, or a crash ended it before the first
// fault or operation.
func (r *replayer) minimal() bool {
	run := r.x.Original
	if r.x.Violation.ID == "" && len(run.History.Ops) == 0 && len(run.History.Windows) == 0 {
		return true
	}
	return len(run.Schedule) == 0 && len(run.Knobs()) == 0 && run.Options.Time <= time.Second &&
		run.Options.Clients <= len(run.Topology.Regions()) && len(run.Actions()) == 0
}

func (r *replayer) notReproduced() error {
	if id := r.x.Violation.ID; id != "" {
		return fmt.Errorf("%s: %w", id, ErrNotReproduced)
	}
	return ErrNotReproduced
}

// adopt replaces the run being explained with a traced replay that has the violation, and tells its story.
func (r *replayer) adopt(run *labs.Run) {
	x := r.x
	x.Run, x.Trace, x.Violation = run, run.Trace, resultOf(run, x.Violation.ID)
	x.Faults = keptFaults(r.lab, x.Original, run)
	x.tellStory(nil)
}

// resultOf returns the run's result for a guarantee. It returns the zero value for the empty id of a crash.
func resultOf(run *labs.Run, id string) labs.Judged {
	if i := slices.IndexFunc(run.Judged, func(j labs.Judged) bool { return j.ID == id }); i >= 0 {
		return run.Judged[i]
	}
	return labs.Judged{}
}

// traced replays a run with a trace.
func (r *replayer) traced(run *labs.Run, part labs.TraceOptions) (*labs.Run, error) {
	o := r.again(run)
	o.Record.Brief, o.Record.Trace = false, &part
	run, err := labs.Do(r.ctx, r.lab, o)
	if err != nil || r.ctx.Err() != nil {
		return nil, cmp.Or(r.ctx.Err(), err)
	}
	if part.From == 0 {
		r.advance(run.Work())
	} else { // the limited size of a trace must not take replays from the other stages
		r.advance(0)
	}
	return run, nil
}

// traceOnly traces a run that did not fail.
func (r *replayer) traceOnly() error {
	r.begin("tracing", 1)
	run, err := r.traced(r.x.Run, labs.TraceOptions{})
	if err != nil {
		return err
	}
	if r.x.Run, r.x.Trace = run, run.Trace; run.Verdict != r.x.Original.Verdict {
		r.x.note("The verdict of the replay is %s, but that of the saved run is %s.", run.Verdict, r.x.Original.Verdict)
	}
	return nil
}

// trace replays a failed run with tracing. If the trace buffer fills up before the violation, the run is replayed with a
// trace that starts later. After an error, trace also returns the last replay that had the violation, if there is one.
func (r *replayer) trace(failed *labs.Run, limit int) (last *labs.Run, err error) {
	r.begin("tracing", 1)
	id, from := r.x.Violation.ID, time.Duration(0)
	if ops := failed.History.Ops; limit < trace.MaxEvents && len(ops) > limit/eventsPerOperation {
		from = traceStart(r.x.evidence(), 0, ops[limit/eventsPerOperation].Call)
	}
	for range tracings {
		run, err := r.traced(failed, labs.TraceOptions{From: from, Limit: limit})
		if err != nil {
			return last, err
		}
		if !run.Has(id) {
			return last, r.notReproduced()
		}
		last = run
		events := run.Trace.Events
		if len(events) < limit {
			break
		}
		replay := Explanation{Run: run, Violation: resultOf(run, id)}
		later := traceStart(replay.evidence(), from, events[limit-1].At)
		if later <= from {
			break
		}
		from = later
	}
	return last, nil
}

// evidence returns the operations that show the violation, in the order of their end. A crash, and a violation that
// cites no operation, get an empty operation at the time of the crash, at the last time that the violation gives, or at the
// end of the run.
func (x *Explanation) evidence() (ops []history.Op) {
	h := x.Run.History
	for _, i := range x.Violation.Ops {
		if i >= 0 && i < len(h.Ops) {
			ops = append(ops, h.Ops[i])
		}
	}
	if len(ops) == 0 {
		at := h.End
		if crash := x.Run.FirstCrash(); x.Violation.ID == "" && crash != nil {
			at = crash.At
		} else if times := x.Violation.Times; len(times) > 0 {
			at = slices.Max(times)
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
