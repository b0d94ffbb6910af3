package explain

import (
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/tracetext"
	"faultlab/labs/tools/trace"
	"faultlab/nodes"
)

// This file divides the events of a node into the lives of its processes.

// A life is the time from one start of a node's process to the end of that process.
type life struct {
	node     string
	start    *trace.Event // its boot, or its first log line if the trace has no exact boots
	end      *trace.Event // nil if the process runs until the end of the trace
	previous *life        // nil for the first life, and for one with an empty disk
	restart  bool

	// exit says how the process ended, if no fault ended it: "exited with status 1".
	exit   string
	output []*trace.Event // its log lines
	opened []*trace.Event // its first use of each file of an earlier life; see [tracetext.Opened]
	files  []*trace.Event // its writes, fsyncs and other changes to files
	damage []damage       // what its files lost before it started
}

// A damage is the effect of a power loss or a disk fault on one file.
type damage struct {
	event      *trace.Event
	file, what string
	outage     *trace.Event // the power loss; nil for a disk fault
}

// damageOf returns the damage that an event reports. l is the node's latest life, and crash is its last crash.
func (x *index) damageOf(e *trace.Event, l *life, crash *trace.Event) (d damage, ok bool) {
	if what, ok := strings.CutPrefix(e.Detail, tracetext.Damaged); ok && e.Kind == nodes.ActionFile {
		return damage{e, e.Name, what, nil}, true
	}
	if !x.isNote(e, l, crash) || crash == nil {
		return d, false
	}
	note := strings.TrimPrefix(e.Text, tracetext.LabNote)
	if loss, ok := strings.CutPrefix(note, tracetext.PowerLossNote); ok {
		if crash.Detail != tracetext.PowerLoss { // the node was already down
			crash = e
		}
		file, what, ok := strings.Cut(loss, ": ")
		return damage{e, file, what, crash}, ok
	}
	// For a container, a disk fault is only a note of the form "FORM: PATH: what".
	form, effect, _ := strings.Cut(note, ": ")
	file, what, ok := strings.Cut(effect, ": ")
	injected := slices.ContainsFunc(x.Faults, func(w history.Window) bool { return w.Kind == "disk" && w.Form == form })
	return damage{e, file, form + ": " + what, nil}, ok && injected && x.Source == trace.Containers
}

// isNote reports whether an event is a line that lab has added to a node's log. A server may also start a line with
// "power loss: ", so such a line counts only between a power loss and the first action of the next process. l is the
// node's latest life, and crash is its last crash.
func (x *index) isNote(e *trace.Event, l *life, crash *trace.Event) bool {
	switch {
	case e.Kind != trace.Log:
		return false
	case !strings.HasPrefix(e.Text, tracetext.PowerLossNote):
		return strings.HasPrefix(e.Text, tracetext.LabNote)
	case crash == nil || crash.Detail != tracetext.PowerLoss:
		return false
	}
	// A WebAssembly node has its power loss applied at its next boot.
	return !l.running() || x.Source == trace.Simulator && e.At == l.start.At && len(l.output)+len(l.opened) == 0
}

// running reports whether the process has started, and has not ended yet.
func (l *life) running() bool { return l.start != nil && l.end == nil }

// isOpen reports whether an event is the first use of a file after a restart, and not a change to it.
func isOpen(e *trace.Event) bool {
	return e.Kind == nodes.ActionFile && (strings.HasPrefix(e.Detail, tracetext.Opened) || e.Detail == tracetext.NotFound)
}

// lives returns the lives of a node in the order of time. broken are the crashes that the runtime has reported.
func (x *index) lives(node string, broken []*nodes.Broken) (all []*life) {
	var (
		l       = &life{node: node} // the latest; its start is nil until the node shows a sign of life
		crash   *trace.Event
		pending []damage // for the next life
	)
	begin := func(e *trace.Event) {
		next := &life{node: node, start: e, damage: pending, restart: l.end != nil}
		if e.Kind == nodes.ActionBoot && e.Detail == nodes.Replaced.String() {
			next.damage = nil
		} else if l.start != nil {
			next.previous = l
		}
		l, pending, all = next, nil, append(all, next)
	}
	for i := range x.Events {
		e := &x.Events[i]
		if e.Node != node {
			continue
		}
		running := l.running()
		exact := x.hasDisks() && !x.hasGap(e.At, e.At) // the trace has the end of each process
		status, exited := strings.CutPrefix(e.Text, tracetext.ExitNote)
		switch d, damaged := x.damageOf(e, l, crash); {
		case damaged && running && l.restart: // some runtimes apply a power loss at the next boot
			l.damage = append(l.damage, d)
		case damaged:
			pending = append(pending, d)
		case e.Kind == nodes.ActionBoot && x.Source != trace.Containers:
			begin(e)
		case e.Kind == nodes.ActionCrash:
			if crash = e; l.end == nil {
				l.end = e
			}
		case e.Kind == trace.Log && exited && !(running && exact):
			if !running && x.Source == trace.Containers || l.start == nil {
				begin(e)
			}
			if l.exit = "exited with " + status; l.end == nil {
				l.end = e
			}
		case l.end != nil && e.At > l.end.At && exact:
			// The end of a simulated process is exact, so a later line is not its own.
		case e.Kind == trace.Log && !x.isNote(e, l, crash) && strings.TrimSpace(e.Text) != "":
			if l.start == nil && l.end == nil || !running && x.startsContainer(e, l.end) {
				begin(e)
			}
			l.output = append(l.output, e)
		case !running:
		case isOpen(e):
			l.opened = append(l.opened, e)
		case slices.Contains([]trace.Kind{nodes.ActionWrite, nodes.ActionSync, nodes.ActionSynced, nodes.ActionFile}, e.Kind):
			l.files = append(l.files, e)
		}
	}
	for _, b := range broken {
		if l := lifeAt(all, b.At); l != nil && string(b.Node) == node && l.exit == "" {
			what, _, _ := strings.Cut(b.What, "; ") // the rest is advice, and the last log lines
			if l.exit = "broke (" + clip(what, maxContent) + ")"; l.end == nil {
				l.end = x.Event(max(x.lastAt(b.At), l.start.ID))
			}
		}
	}
	return all
}

// startsContainer reports whether a log line is the first of a new process, and not a late line of the process that has
// ended. The trace of containers has only the approximate times of kills and boots.
func (x *index) startsContainer(line, end *trace.Event) bool {
	const delay = 50 * time.Millisecond // half of the shortest delay of a restart policy
	if x.Source != trace.Containers {
		return false
	}
	if down := x.band(trace.DownBand, line.Node, line.At); down != nil {
		return line.At-down.From > down.To-line.At
	}
	return line.At-end.At > delay
}

// lifeAt returns the last life that started at or before a time, or nil.
func lifeAt(lives []*life, at time.Duration) *life {
	for _, l := range slices.Backward(lives) {
		if l.start.At <= at {
			return l
		}
	}
	return nil
}

// length returns how long the process ran. A process that does not end runs until the given time.
func (l *life) length(until time.Duration) time.Duration {
	if l.end != nil {
		until = l.end.At
	}
	return until - l.start.At
}

// failedLives returns the lives that ended without a fault, and after which the node had not recovered at a given time.
// A node has recovered once a process has run much longer than the one that failed. end is the end of the trace.
func failedLives(lives []*life, at, end time.Duration) (failed []*life) {
	for _, l := range lives {
		if l.start.At > at {
			break
		}
		if n := len(failed); n > 0 {
			patience := time.Second
			if last := failed[n-1].length(end); last < aftermath {
				patience += 2 * last
			}
			if l.length(end) > patience {
				failed = nil
			}
		}
		if l.exit != "" && (l.end.At <= at || len(failed) > 0 || l.length(end) < aftermath) {
			failed = append(failed, l)
		}
	}
	return failed
}
