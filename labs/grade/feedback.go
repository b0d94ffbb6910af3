package grade

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/labs"
)

// This file decides what a grade says about each loss of points. It gives one example of each failure.

// A loss is an entry of a grade that missed points, with the run that is to blame.
type loss struct {
	entry  *Earned
	result *Result // has the entry
	task   *Task   // of the run
	finding
	seed     seed
	run      *labs.Run
	referral bool // the entry shows another run
}

// feedback holds the failures of one grade.
type feedback struct {
	*Grader
	program  Program
	shown    []loss // the losses to which later ones may refer
	pending  []loss // the losses whose own run must not be shown
	public   []loss // for each task, the first public run with each violation; they have no entry
	runsLeft int    // for all searches
}

// failure identifies a failure across runs. One bug causes many kinds of anomaly, so all violations of a guarantee count
// as one failure.
func (f finding) failure() string {
	if f.verdict == history.Fail && f.kind != crashed {
		return f.id
	}
	return f.kind
}

// mayCite reports whether everyone who sees l also sees a task with this visibility.
func (l loss) mayCite(visibility string) bool {
	return visibility == Visibilities[0] || visibility == l.result.Visibility
}

// failsRun reports whether l is a violation or a crash. An advisory check costs points in a run that passes.
func (l loss) failsRun() bool {
	return l.verdict == history.Fail && (l.kind == crashed || l.run.Broke(l.id))
}

// rank orders the losses of a task: violations come first, and among them the most basic one of its run.
func (l loss) rank() int {
	if !l.failsRun() {
		return len(l.run.Judged)
	}
	return slices.IndexFunc(l.run.Violations(), func(j labs.Judged) bool { return j.ID == l.id })
}

func byRank(a, b loss) int { return cmp.Compare(a.rank(), b.rank()) }

// remember keeps a public run that can save a search, even if its task gives no points for the violated guarantee.
func (fb *feedback) remember(t *Task, s seed, run *labs.Run) {
	for _, j := range run.Violations() {
		known := slices.ContainsFunc(fb.public, func(l loss) bool { return l.task == t && l.id == j.ID })
		if !known && !s.secret && fb.Show.Public == ShowAll {
			fb.public = append(fb.public, loss{task: t, finding: fb.find(t, run, j.ID), run: run})
		}
	}
}

// explain completes the reasons of r's entries, which have been scored from these tallies of task t.
func (fb *feedback) explain(t *Task, r *Result, tallies []tally) {
	var losses []loss
	for i, of := range tallies {
		if e := &r.Earned[i]; of.lost || of.open > 0 && e.Verdict != history.Pass {
			losses = append(losses, loss{entry: e, result: r, task: t, finding: of.first, seed: of.seed, run: of.run})
		}
	}
	slices.SortStableFunc(losses, byRank)
	for _, l := range losses {
		show, violated := fb.Show.Public, l.verdict == history.Fail
		if l.seed.secret {
			show = fb.Show.Secret
		}
		if fb.Keep != nil {
			fb.Keep(r.Name, l.id, l.run)
		}
		if show != ShowPoints {
			fb.describe(l)
		}
		switch {
		case show == ShowAll:
			l.entry.Why += ": " + clipped(l.why, maxReasonChars)
		case l.kind != "" && (show != ShowPoints || !violated):
			l.entry.Why += ": " + l.kind
		}
		switch first := fb.firstLike(l); {
		case show == ShowExample, show == ShowAll && first == nil && t.searches:
			fb.pending = append(fb.pending, l)
		case show == ShowPoints:
		case first == nil:
			fb.show(l)
			fb.shown = append(fb.shown, l)
		case violated:
			fb.refer(l, *first)
		}
	}
}

// firstLike returns an earlier loss to which l may refer, or nil.
func (fb *feedback) firstLike(l loss) *loss {
	for _, first := range fb.shown {
		if l.mayCite(first.result.Visibility) && first.explains(l) {
			return &first
		}
	}
	return nil
}

// explains reports whether l has the failure of a later loss, or a violation that came together with that failure in
// one of their runs. A student cannot inspect a secret run, so its violation needs an example with the same signature.
func (l loss) explains(later loss) bool {
	violations := l.failsRun() && later.kind != crashed
	same := l.failure() == later.failure()
	switch {
	case violations && l.run == later.run:
		return true
	case later.seed.secret && later.failsRun():
		return !l.referral && (same || violations && !l.seed.secret) && later.recursIn(l.run)
	}
	return same || violations && (l.run.Broke(later.failure()) || later.run.Gravest(l.failure()))
}

// recursIn reports whether a run has the violation of l with the same kind of anomaly, or its crash with the same cause.
// It returns true if l is neither a violation nor a crash.
func (l loss) recursIn(run *labs.Run) bool {
	others := run.Signatures()
	return !l.failsRun() || slices.ContainsFunc(l.run.Signatures(), func(signature string) bool {
		id, _, _ := strings.Cut(signature, "/")
		own := id == l.id
		if l.kind == crashed {
			own = !l.run.Broke(id)
		}
		return own && slices.Contains(others, signature)
	})
}

// refer points from l to the entry that shows its failure. Later losses like l then point there too.
func (fb *feedback) refer(l, first loss) {
	entry := strings.TrimSpace(first.entry.ID + " " + first.entry.Name)
	l.entry.Why += fmt.Sprintf("; for an example, see %s in %q", entry, first.result.Name)
	l.entry, l.result = first.entry, first.result
	l.referral = true
	fb.shown = append(fb.shown, l)
}

// finish finds examples for the pending losses.
func (fb *feedback) finish(ctx context.Context) {
	slices.SortStableFunc(fb.pending, byRank)
	for _, l := range fb.pending {
		if first := fb.firstLike(l); first != nil {
			fb.refer(l, *first)
			continue
		}
		fb.findExample(ctx, l)
		fb.shown = append(fb.shown, l)
	}
}
