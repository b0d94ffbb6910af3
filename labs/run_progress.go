package labs

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"faultlab/internal/runwatch"
	"faultlab/labs/internal/verdict"
	"faultlab/nemesis"
)

// A reporter passes the phases and faults of a run to a [runwatch.Watcher]. A nil reporter does nothing.
type reporter struct {
	e       *engine
	watcher runwatch.Watcher

	phase          string
	began, planned time.Duration // of the phase
	active         []nemesis.Window
}

// startReports returns the reporter of a run whose cluster is about to start, or nil if ctx has no watcher.
func (e *engine) startReports(ctx context.Context) *reporter {
	watcher, ok := runwatch.From(ctx)
	if !ok {
		return nil
	}
	phase := fmt.Sprintf("starting %d nodes", len(e.run.Topology.Members))
	if len(e.run.Topology.Members) == 1 {
		phase = "starting 1 node"
	}
	if e.o.inSet {
		phase += fmt.Sprint(" for seed ", e.o.Seed)
	}
	r := &reporter{e: e, watcher: watcher}
	r.enter(phase, 0)
	return r
}

func (r *reporter) now() time.Duration {
	if r.e.cluster == nil {
		return 0
	}
	return r.e.cluster.Now()
}

// enter reports the start of a phase. planned is its length, or 0 if that is not known.
func (r *reporter) enter(phase string, planned time.Duration) {
	if r == nil {
		return
	}
	r.phase = phase
	r.began, r.planned = r.now(), planned
	r.watcher.Event(r.began, phase)
	r.poll()
}

// poll reports the faults that have started since the last call, and the status.
func (r *reporter) poll() {
	if r == nil {
		return
	}
	r.noteStarts()
	s := runwatch.Status{Phase: r.phase, Elapsed: r.now() - r.began, Planned: r.planned, Operations: len(r.e.h.Ops)}
	for _, w := range r.active {
		s.Faults = append(s.Faults, reportedName(w.Fault))
	}
	r.watcher.Status(s)
}

func (r *reporter) noteStarts() {
	if r.e.injector == nil || !r.e.o.Real { // a simulation's faults pass too quickly to be read
		return
	}
	for _, w := range r.e.injector.player.Injected() {
		if r.index(w) < 0 {
			r.active = append(r.active, w)
			r.watcher.Event(w.Start, "injected "+reportedFault(w))
		}
	}
}

// ended reports a fault that has been healed, or that could not be injected.
func (r *reporter) ended(w nemesis.Window) {
	if r == nil || !r.e.o.Real {
		return
	}
	r.noteStarts()
	if i := r.index(w); i >= 0 {
		r.active = slices.Delete(r.active, i, i+1)
	} else if w.Strike.Took { // it started after the last poll
		r.watcher.Event(w.Start, "injected "+reportedFault(w))
	}
	text := "healed " + reportedFault(w)
	switch {
	case w.Strike.Failed:
		text = reportedFault(w) + " failed: " + w.Strike.Why
	case !w.Strike.Took:
		text = strings.TrimSuffix(reportedFault(w)+" had no effect: "+w.Strike.Why, ": ")
	case len(w.Strike.Permanent) > 0:
		text = reportedFault(w) + " is permanent"
	}
	r.watcher.Event(r.now(), text)
	r.poll()
}

// index returns the position of a fault in r.active, or -1.
func (r *reporter) index(w nemesis.Window) int {
	return slices.IndexFunc(r.active, func(a nemesis.Window) bool {
		return a.Start == w.Start && a.Fault.Onset() == w.Fault.Onset()
	})
}

// reportedName returns the name of a fault as --nemesis takes it.
func reportedName(f nemesis.Fault) string {
	if f.Kind == nemesis.Custom {
		return f.Form
	}
	return verdict.FaultName(f.Kind, f.Form)
}

// reportedFault describes a fault with the nodes that it hit, and without its planned times.
func reportedFault(w nemesis.Window) string {
	if w.Fault.Role != "" {
		w.Fault.Nodes = w.Strike.Nodes
	}
	_, text, _ := strings.Cut(w.Fault.Onset(), " ")
	return text
}
