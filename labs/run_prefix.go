package labs

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
)

// This file makes consistent prefixes of a run in progress. They are judged as interrupted runs.

// A snapshot is the state of a run at one instant. Another goroutine may read it while the run continues.
type snapshot struct {
	*Run              // its history has the operations that precede the oldest open one, and shares them with the engine
	tail []history.Op // copies of the later operations; the open ones return at the time of the snapshot
}

// snapshot returns the run so far. Its cost does not depend on the number of operations and events.
func (e *engine) snapshot() snapshot {
	run, h, now := *e.run, *e.h, e.cluster.Now()
	settled := len(h.Ops)
	for _, c := range e.clients {
		if c.busy {
			settled = min(settled, c.index)
		}
	}
	tail := slices.Clone(h.Ops[settled:])
	for _, c := range e.clients {
		if c.busy {
			tail[c.index-settled].Return = now
		}
	}
	h.Ops, h.Events, h.Carried = slices.Clip(h.Ops[:settled]), slices.Clip(h.Events), slices.Clip(h.Carried)
	h.Disks, h.Logs = slices.Clip(h.Disks), slices.Clip(h.Logs)
	h.Admin = cutOps(slices.Clone(h.Admin), now)
	h.End, h.Stalls, h.Windows = now, e.stalls(), slices.Clone(h.Windows)
	if e.phase == history.WarmUp || e.phase == history.Safety || e.overtime.active {
		h.Healed, h.Windows = now, e.windowsSoFar()
	}
	prolongLosses(&h)
	run.History, run.Stopped, run.made = &h, true, true
	run.Reached, run.Broken = maps.Clone(run.Reached), nil
	run.Struck, run.Taken, run.Skipped = slices.Clone(run.Struck), slices.Clone(run.Taken), slices.Clip(run.Skipped)
	for _, b := range e.run.Broken {
		run.Broken = append(run.Broken, new(*b))
	}
	run.hideSecrets(e.secrets())
	run.noteUnsupportedUse(e.cluster)
	run.measure(e.lab, h.Healed-e.lab.warmUp())
	return snapshot{&run, tail}
}

// windowsSoFar returns the windows of the faults that have started. Those of active faults end now.
func (e *engine) windowsSoFar() []history.Window {
	if e.injector == nil {
		return nil
	}
	windows := slices.Clone(e.injector.windows)
	for _, w := range e.injector.player.Injected() {
		windows = append(windows, e.window(w))
	}
	slices.SortStableFunc(windows, func(a, b history.Window) int { return cmp.Compare(a.Start, b.Start) })
	e.amendAdminWindows(windows)
	return windows
}

// prefix returns the snapshot as a run with a history of its own, in which the open operations are unknown.
func (s snapshot) prefix() *Run {
	run, h := *s.Run, *s.History
	h.Ops, h.Events = slices.Concat(h.Ops, s.tail), slices.Clone(h.Events)
	run.History = &h
	return &run
}

// unlessFailed returns the error that has ended a run, unless the history so far has a safety violation or a crash. It
// then makes that prefix the run, and returns nil. The failure often causes the error, as when a client crashes on
// data that it should never have received.
func (e *engine) unlessFailed(err error) error {
	if errors.Is(err, errDiscarded) {
		return err
	}
	s := e.snapshot()
	if s.prefix().safetyFailure(e.lab) == "" {
		return err
	}
	run := s.prefix()
	*e.h = *run.History
	run.History, run.Stopped, run.unfinished = e.h, false, true
	why, _, _ := strings.Cut(err.Error(), "\n")
	run.EndedEarly = "the run ended with an error after its failure: " + why
	*e.run = *run
	return nil
}

// cutHistory reduces a history to what was known at the given time. It must have all operations and events up to then.
func cutHistory(h *history.History, at time.Duration) {
	h.Ops, h.Admin = cutOps(h.Ops, at), cutOps(h.Admin, at)
	h.Events = slices.DeleteFunc(h.Events, func(e history.Event) bool { return e.At > at })
	h.Windows = slices.DeleteFunc(h.Windows, func(w history.Window) bool { return w.Start > at })
	for i := range h.Windows {
		w := &h.Windows[i]
		w.End, w.Struck, w.Healing, w.Undone = min(w.End, at), min(w.Struck, at), min(w.Healing, at), min(w.Undone, at)
	}
	h.Carried = slices.DeleteFunc(h.Carried, func(c history.Carried) bool { return c.At > at })
	h.Logs = slices.DeleteFunc(h.Logs, func(l history.LongLog) bool { return l.At > at })
	h.Disks = slices.DeleteFunc(h.Disks, func(d history.DiskSize) bool { return d.At > at })
	h.Healed, h.End = min(h.Healed, at), at
}

// cutOps removes the operations that were called after the given time, in place. An operation that returned later becomes
// unknown, because its result may show the effect of a later operation.
func cutOps(ops []history.Op, at time.Duration) []history.Op {
	ops = slices.DeleteFunc(ops, func(op history.Op) bool { return op.Call > at })
	for i := range ops {
		if op := &ops[i]; op.Return > at {
			op.Return, op.Out, op.Outcome = at, nil, history.Unknown
		}
	}
	return ops
}

// holdsOnPrefixes reports whether g is a safety property: if a prefix of a history violates it, so does the history.
func (g Guarantee) holdsOnPrefixes() bool {
	return g.Class <= ClassSafety && !g.Liveness && !g.Timed && !g.Recovery && !g.WholeRun
}
