package labs

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/pool"
	"faultlab/nemesis"
)

// This file watches a run in progress for violations and for lack of memory, and ends its fault phase early.

const (
	// The first prefix that is judged has firstPrefix of the fault phase, and each later one is longer by a third. All
	// prefixes together are thus at most four times as long as the run.
	firstPrefix  = 10 * time.Second
	prefixGrowth = 3

	quietWait = 20 * time.Second // of cluster time; how long an early end waits for a moment without faults

	// Multiples of the live heap that must fit into memory. Checkers need about as much again as the history.
	roomToContinue = pool.Room // otherwise the fault phase ends
	roomToRecover  = 2.0       // otherwise the run is interrupted
)

// A watcher holds the state of [Options.FailFast] and Options.Hooks.Fits.
type watcher struct {
	interrupt context.CancelFunc // of the phases; nil once lack of memory has interrupted them
	next      time.Duration      // length of the next prefix to judge
	broken    int                // node failures in the last prefix
	verdict   chan string        // receives the failure of the prefix that is being judged; nil if there is none
	reason    string             // why the fault phase must end early; "" if it need not
	endBy     time.Duration      // latest end of the fault phase, once there is a reason to end it
	unreached int                // index of the first fault that the early end left out
	ended     bool               // the fault phase has ended early
}

// runFaults runs the fault phase. It returns the phases of the run, which are shorter if the fault phase ended early.
func (e *engine) runFaults(ctx context.Context, p phases) (phases, error) {
	watched := e.helm == nil && (e.o.FailFast || e.o.Hooks.Fits != nil || e.budget != nil)
	for due := time.Second; watched; {
		// The steps are those of a run that is not watched, because a job is polled between them.
		to := min(e.cluster.Now()+checkInterval, p.safety)
		err := e.runUntil(ctx, to, p.calm)
		now := e.cluster.Now()
		if err != nil || now < to || now >= p.safety {
			return p, err
		}
		lasted := now - p.warm
		if lasted < due {
			continue
		}
		if due = lasted.Truncate(time.Second) + time.Second; e.o.Real {
			lasted = lasted.Truncate(time.Second)
		}
		p = e.limitWork(p, lasted)
		if e.o.FailFast && e.watcher.reason == "" {
			e.judgePrefix(ctx, lasted)
		}
		if e.watcher.reason == "" || ctx.Err() != nil {
			continue
		}
		if e.run.Schedule.Thinned() { // a long outage offers no moment without faults
			p = e.endSoon(p)
			e.noteEarlyEnd(p.safety - p.warm)
			break
		}
		stopping, delay := e.injector.player.Stopping()
		if !stopping && e.endFaults(lasted-delay, p.bounded) { // awaitStops adds the delay again
			return p.shortenedBy(p.safety - p.warm - lasted + delay), nil
		}
	}
	return p, e.runUntil(ctx, p.safety, p.calm)
}

// judgePrefix judges the run so far if that is due, and notes a violation as the reason to end early. A simulation waits
// for the verdict, which keeps it deterministic. On real time the clients continue, and a later call gets the verdict.
func (e *engine) judgePrefix(ctx context.Context, lasted time.Duration) {
	w := &e.watcher
	if w.verdict == nil && (lasted >= max(w.next, firstPrefix) || len(e.run.Broken) > w.broken) {
		w.next, w.broken = lasted+lasted/prefixGrowth, len(e.run.Broken)
		verdict, s, lab := make(chan string, 1), e.snapshot(), e.lab
		w.verdict = verdict
		go func() { verdict <- s.prefix().safetyFailure(lab) }()
	}
	if w.verdict == nil || e.o.Real && len(w.verdict) == 0 {
		return
	}
	select {
	case failure := <-w.verdict:
		if w.verdict = nil; failure != "" {
			w.reason = fmt.Sprintf("--fail-fast found %s in the history up to then", failure)
		}
	case <-ctx.Done():
	}
}

// safetyFailure judges a prefix by the safety guarantees, and names its failure. It returns "" if there is none.
func (run *Run) safetyFailure(lab Lab) string {
	var crash error
	defer Recover(&crash) // the judgement of the whole run reports it
	run.History.Brief, run.unfinished = true, true
	run.Options.focus = &focus{counted: true}
	if run.Judge(lab); run.Verdict != history.Fail {
		return ""
	}
	if id := run.firstViolation(); id != "" {
		return "a violation of " + id
	}
	return "a broken node"
}

// endFaults ends the fault phase after the time that it has lasted, or reports false if a later moment is better. The
// run becomes an ordinary run with less time and fewer faults, so it can be replayed and shrunk like any other.
func (e *engine) endFaults(lasted time.Duration, bounded bool) bool {
	w, run := &e.watcher, e.run
	w.endBy = cmp.Or(w.endBy, lasted+quietWait)
	spans := func(f nemesis.Fault) bool { return !e.cued && f.At <= lasted && lasted < f.At+f.For }
	starts := func(f nemesis.Fault) bool { return !e.cued && f.At == lasted }
	active := len(e.injector.player.Injected()) > 0 || slices.ContainsFunc(run.Schedule, spans)
	if active && lasted < w.endBy || slices.ContainsFunc(run.Schedule, starts) {
		return false
	}
	e.noteEarlyEnd(lasted)
	e.endAt(lasted)
	if bounded { // the inverse of Lab.faultPhase
		run.Options.Time = min(lasted+lastPart, lasted*5/3)
	}
	return true
}

// noteEarlyEnd records why the watcher has cut the fault phase to the given length.
func (e *engine) noteEarlyEnd(phase time.Duration) {
	e.run.EndedEarly = fmt.Sprintf("the fault phase ended after %s of %s, because %s", phase, e.o.Time, e.watcher.reason)
}

// endAt records that the fault phase has the given length, which is less than planned.
func (e *engine) endAt(phase time.Duration) {
	w, run := &e.watcher, e.run
	w.ended, w.unreached = true, len(run.Schedule)
	if !e.cued { // such a schedule is replaced by the faults that were played
		w.unreached = len(cutAt(Options{Plan: run.Schedule}, phase).Plan)
	}
	run.Options.Time = phase
}

// dropUnreached removes from the schedule what lies after an early end of the fault phase.
func (e *engine) dropUnreached(lasted time.Duration) {
	if run := e.run; e.watcher.ended {
		run.Schedule = cutAt(Options{Plan: run.Schedule}, lasted).Plan
		n := len(run.Schedule)
		run.Struck, run.Taken = run.Struck[:min(n, len(run.Struck))], run.Taken[:min(n, len(run.Taken))]
	}
}

// watchMemory notes a lack of memory as the reason to end the fault phase early. It interrupts the run if even the
// rest of the run does not fit.
func (e *engine) watchMemory() {
	w := &e.watcher
	if e.o.Hooks.Fits == nil || w.interrupt == nil {
		return
	}
	room := roomToRecover
	if w.reason == "" && !e.healing {
		room = roomToContinue
	}
	switch err := e.o.Hooks.Fits(room); {
	case err == nil:
	case room == roomToContinue:
		w.reason = "memory was running out: " + err.Error()
	default:
		e.run.EndedEarly = fmt.Sprintf("the run was stopped after %s, because memory was running out: %s",
			e.cluster.Now().Truncate(time.Second), err)
		w.interrupt()
		w.interrupt = nil
	}
}
