package labs

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/cause"
	"faultlab/nemesis"
)

// This file gives Porcupine its budget as the second checker of linearizability, and reports its results.

// Porcupine's budget for the passing objects of one guarantee. It depends only on the history and the options, so a
// saved run gets the same results again. The values keep Porcupine at about a tenth of a run's time.
const (
	porcupineStepsPerOp     = 5      // in the simulator, whose time grows with the number of operations
	porcupineStepsLeast     = 20_000 // for a short history
	porcupineStepsPerSecond = 25_000 // on a real-time runtime
	porcupineBriefShare     = 10     // a brief run gets the budget divided by this
)

// The values of the argument "porcupine" in run.json.
const (
	porcupineBudget = "budget"
	porcupineAll    = "all"
)

// porcupineMode returns the argument "porcupine" for run.json. It is "" for the runs of versions without a second checker.
func (o Options) porcupineMode() string {
	switch {
	case o.PorcupineAll:
		return porcupineAll
	case o.beforePorcupine:
		return ""
	}
	return porcupineBudget
}

// porcupineSteps returns the budget of Porcupine for one guarantee.
func (run *Run) porcupineSteps(h *history.History) int {
	if run.Options.focus != nil { // counterexamples have their own budget
		return 0
	}
	if run.Options.PorcupineAll {
		return math.MaxInt
	}
	steps := max(porcupineStepsLeast, porcupineStepsPerOp*len(h.Ops))
	if on := run.Options.On; on == "process" || on == "docker" {
		steps = max(steps, int(min(h.End.Seconds(), 600))*porcupineStepsPerSecond)
	}
	if h.Brief {
		steps /= porcupineBriefShare
	}
	return steps
}

// confirming returns a copy of h that asks checkers to use Porcupine. The attempts of shrinking and explaining do
// without Porcupine, unless they must keep a confirmed counterexample.
func (run *Run) confirming(h *history.History) *history.History {
	if f := run.Options.focus; f != nil && !f.confirms {
		return h
	}
	asking := *h
	asking.Confirm = new(history.Confirmation)
	return &asking
}

// A crossChecker is a checker that has an independent model for Porcupine. CrossCheck gets the checker's pass or
// violation, and works like the function of that name in package linear.
type crossChecker interface {
	CrossCheck(*history.History, history.Result) history.Result
}

// crossChecks reports whether a run with these options uses independent models. A grade must not depend on them.
func (o Options) crossChecks() bool { return !o.Graded && !o.withoutCrossChecks }

// canCrossCheck reports whether independent models apply to the run. Their rejections are compared with all other
// checks, some of which are skipped in an unfinished run. A request in JSON can break their assumptions.
func (run *Run) canCrossCheck() bool {
	byHand := func(f nemesis.Fault) bool { return isJSON(f.Request) }
	return run.Options.crossChecks() && !run.unfinished && !slices.ContainsFunc(run.Schedule, byHand)
}

// confirmed runs a guarantee's checker, and adds the results of Porcupine. A disagreement voids the verdict.
func (run *Run) confirmed(g Guarantee, h *history.History) history.Result {
	if h.Confirm == nil {
		return g.judge(h, run.stalls())
	}
	check := g.Checker.Check
	second, hasModel := g.Checker.(crossChecker)
	g.Checker = checker.Func(func(h *history.History) history.Result { // it may be called twice
		*h.Confirm = history.Confirmation{Steps: run.porcupineSteps(h)}
		return check(h)
	})
	r := g.judge(h, run.stalls())
	decided := r.Verdict == history.Pass && run.Options.focus == nil || (Judged{g, r}).Failed()
	if hasModel && decided && run.canCrossCheck() {
		r = second.CrossCheck(h, r)
	}
	if why := h.Confirm.Disagreement; why != "" {
		r = history.Doubted("internal error: %s", why)
	}
	if r.Porcupine = h.Confirm.Results(); r.Porcupine != nil && h.Brief {
		r.Brief = true
	}
	return r
}

// Confirmed returns those results of Porcupine that support the verdict, or nil: the objects of a pass, or the confirmed
// counterexamples of a violation. A guarantee can fail in a part that Porcupine does not check.
func (j Judged) Confirmed() *history.Confirmation {
	switch c := j.Porcupine; {
	case c == nil || c.Rejected != "":
	case j.Verdict == history.Pass:
		return c
	case j.Failed() && c.ConfirmedCounterexamples > 0:
		return &history.Confirmation{Counterexamples: c.Counterexamples, ConfirmedCounterexamples: c.ConfirmedCounterexamples}
	}
	return nil
}

// hasCounterexample reports whether Porcupine confirmed a counterexample to the guarantee with that id.
func (run *Run) hasCounterexample(id string) bool {
	return slices.ContainsFunc(run.Judged, func(j Judged) bool { return j.ID == id && j.Failed() && j.Confirmed() != nil })
}

// Porcupine returns what Porcupine confirmed over all guarantees, or nil if no check of linearizability had a verdict.
func (run *Run) Porcupine() *history.Confirmation {
	var sum history.Confirmation
	for _, j := range run.Judged {
		sum.Add(j.Porcupine)
	}
	return sum.Results()
}

// A Disagreement is the error for a run on which lab's linearizability checker and Porcupine disagree. It indicates a
// bug in one of them or in a model. The verdict of Run is unknown. [Do] and the functions that shrink a run save Run in
// a temporary folder, which the error's text names.
type Disagreement struct {
	Run *Run

	dir       string // the run folder, or "" if Run is not saved
	temporary string // the temporary folder that contains dir, or ""
	unsaved   error  // why saving failed
}

func (d *Disagreement) Error() string {
	switch {
	case d.dir != "":
		return fmt.Sprintf("%s\nthe history is saved in %s; include it in a bug report", d.Run.Reason, d.dir)
	case d.unsaved != nil:
		return fmt.Sprintf("%s\nthe history could not be saved: %v", d.Run.Reason, d.unsaved)
	}
	return d.Run.Reason
}

// SavedIn records that the caller has saved Run in the folder dir, and removes the temporary copy.
func (d *Disagreement) SavedIn(dir string) {
	os.RemoveAll(d.temporary)
	d.dir, d.temporary = dir, ""
}

// saveIfDisputed is like [Run.Disputed], but also saves a disputed run, because not every caller has a store. Only the
// user can read the temporary folder, and its name omits the seed, which is secret in grading.
func (run *Run) saveIfDisputed(lab Lab) error {
	if run.Disputed() == nil {
		return nil
	}
	d := &Disagreement{Run: run}
	d.temporary, d.unsaved = os.MkdirTemp("", "lab-disagreement-")
	if d.unsaved == nil {
		d.dir, d.unsaved = run.Save(filepath.Join(d.temporary, "run"), Origin{Started: time.Now()}, lab.System, nil)
	}
	return d
}

// Disputed returns a *Disagreement if the checkers disagree on the run, and nil otherwise.
func (run *Run) Disputed() error {
	if c := run.Porcupine(); c == nil || c.Disagreement == "" {
		return nil
	}
	return &Disagreement{Run: run}
}

// disputeRejections turns the rejection by an independent model into a disagreement, unless lab has found a failure too.
func (run *Run) disputeRejections() {
	if run.Failed() || slices.ContainsFunc(run.Judged, func(j Judged) bool { return j.Safety() && j.Failed() }) {
		return
	}
	for i := range run.Judged {
		j := &run.Judged[i]
		if c := j.Porcupine; c != nil && c.Rejected != "" {
			c.Disagreement = fmt.Sprintf("lab's checkers accept %s, but Porcupine disagrees", c.Rejected)
			j.Result = history.Doubted("internal error: %s", c.Disagreement)
			j.Porcupine = c
		}
	}
}

// voidIfDisputed makes the verdict of the run unknown if the checkers disagree, whatever the other guarantees say.
func (run *Run) voidIfDisputed() {
	run.disputeRejections()
	for _, j := range run.Judged {
		if j.Porcupine != nil && j.Porcupine.Disagreement != "" {
			run.overrule(cause.Ambiguous, fmt.Sprintf("internal error in the check of %s %s: %s", j.ID, j.Name, j.Porcupine.Disagreement))
			return
		}
	}
}
