package labs

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/cause"
	"faultlab/internal/soften"
	"faultlab/nodes"
)

// breakage returns the reason for a run with node failures (see nodes.Broken). The cause is cause.None, which stands for a
// failure, unless all those failures are excused or doubted.
func (run *Run) breakage() (cause.Cause, string) {
	why, b, how := cause.Incomplete, run.Broken[0], "was stopped"
	blamed := func(b *nodes.Broken) bool { return !b.Excused() }
	certain := func(b *nodes.Broken) bool { return blamed(b) && interferenceOf(run).WithCrash(b) == "" }
	doubt := ""
	if i := slices.IndexFunc(run.Broken, certain); i >= 0 {
		why, b, how = cause.None, run.Broken[i], "broke"
	} else if i := slices.IndexFunc(run.Broken, blamed); i >= 0 {
		why, b, how = cause.Interference, run.Broken[i], "broke"
		doubt = interferenceOf(run).WithCrash(b)
	}
	text := fmt.Sprintf("node %s %s at %d.%03d s: %s", b.Node, how, b.At/time.Second, b.At%time.Second/time.Millisecond, b.What)
	if n := len(run.Broken); n > 1 {
		text += fmt.Sprintf("; nodes broke %d times in total", n)
	}
	if run.tooManyCrashes() && !b.RuntimeLimit { // "was stopped" says so already
		text += ", so the run ended early"
	}
	text += run.killedStopBefore(b.At) + doubt
	if b.Advice != "" {
		text += "; " + b.Advice
	}
	return why, text
}

// checked returns the history that the checkers read. It has no stalls; see [soften.Judge].
func (run *Run) checked() *history.History {
	h, _ := run.History.Apart() // in runs saved by earlier versions, one client's operations may touch
	return soften.With(withFlapping(withoutClientFaults(h)), nil)
}

// withFlapping returns a history in which each unsteady partition has the form "flapping". A check that selects
// another form, such as "region", thus gets only cuts that last as long as their windows.
func withFlapping(h *history.History) *history.History {
	view := h
	for i, w := range h.Windows {
		if w.Kind != "partition" || w.Steady() || w.Form == history.Flapping {
			continue
		}
		if view == h {
			view = new(*h)
			view.Windows = slices.Clone(h.Windows)
		}
		view.Windows[i].Form = history.Flapping
	}
	return view
}

// stalls returns the stalls of the run. A starved node stays down, so the rest of the run counts as a stall.
func (run *Run) stalls() (all []history.Stall) {
	i := slices.IndexFunc(run.Broken, (*nodes.Broken).Excused)
	if i < 0 {
		return run.History.Stalls
	}
	rest := history.Stall{Start: run.Broken[i].At, End: run.History.End}
	for _, s := range run.History.Stalls {
		if s.End < rest.Start {
			all = append(all, s)
		} else {
			rest.Start = min(rest.Start, s.Start)
		}
	}
	return append(all, rest)
}
