package regression

import (
	"fmt"
	"strings"

	"faultlab/checker/history"
	"faultlab/cmd/internal/phrase"
	"faultlab/internal/cause"
	"faultlab/internal/plural"
)

// This file has the only rule for the outcome of a regression, be it that of a lab or of a Go test.

// leastPower is the power that a regression needs for a pass, unless its file has the field seeds_suffice.
const leastPower = 0.9

// Runs sums up the runs of a regression.
type Runs struct {
	Done    int
	Decided int      // the runs that could have shown the bug, and did not fail
	Why     string   // why the other runs were undecided
	Failure *Failure // the one of the lowest kind; nil if no run failed

	Suspect     string // describes an undecided run that may show the bug, so that no other run makes up for it
	Interrupted bool
	Moved       bool // --on has changed the runtime, so the file's hit rate does not apply
}

// Judge sets the verdict and the outcome of a result, and the fields that explain them.
func (r *File) Judge(t *Result, runs Runs) {
	t.Runs = runs.Done
	complete := !runs.Interrupted && runs.Suspect == "" // otherwise an expected failure may hide another
	if f := runs.Failure; f != nil && (f.Kind != Expected || complete) {
		r.judgeFailure(t, f)
		return
	}
	power, text := r.Power(runs.Decided)
	if runs.Moved {
		power, text = nil, "power unknown: the hit rate is that of another runtime"
	}
	if why := r.whyUntested(runs, power, text); why != "" {
		t.Verdict, t.Outcome, t.Reason = history.Undecided(cause.Untested), TestsNothing, why
		return
	}
	t.Verdict, t.Outcome, t.Power, t.Reason = history.Pass, Holds, power, text
	if !ample(power) {
		t.AddNote("its seeds suffice: " + r.SeedsSuffice)
	}
	if r.Open != "" {
		t.Outcome = HoldsNow
		t.AddNote("if its bug is fixed, remove the field open")
	}
	if undecided := runs.Done - runs.Decided; undecided > 0 {
		t.AddNote(fmt.Sprintf("%d of %d runs unknown%s", undecided, runs.Done, phrase.Colon(runs.Why)))
	}
}

func (r *File) judgeFailure(t *Result, f *Failure) {
	t.Seed, t.Guarantee, t.Operations = f.Seed, f.Guarantee, f.Operations
	t.Reason = f.Reason + f.Note
	switch {
	case f.Kind == Expected:
		t.Verdict, t.Outcome = history.Pass, BreaksStill
		t.Excuse = r.excuse()
	case r.Holds != "":
		t.Verdict, t.Outcome = history.Fail, BreaksAnew
	default:
		t.Verdict, t.Outcome = history.Fail, Breaks
	}
	if f.Kind == Doubted {
		t.Verdict, t.Doubted, t.Stalled = history.Undecided(cause.Interference), true, f.Stalled
	}
}

// excuse returns Result.Excuse for an open file.
func (r *File) excuse() string {
	var signatures []string
	for _, known := range r.Known("") {
		signatures = append(signatures, known.Signature)
	}
	return fmt.Sprintf("open: %s; --known suspends %s for new seeds", r.Open, strings.Join(signatures, ", "))
}

// whyUntested returns why runs without a failure do not show that the bug is absent, with the remedy. It returns "" if
// they do. power and text are the results of [File.Power].
func (r *File) whyUntested(runs Runs, power *float64, text string) string {
	switch {
	case runs.Interrupted:
		return "the run was interrupted"
	case runs.Suspect != "":
		return runs.Suspect
	case runs.Done == 0:
		return runs.Why
	case ample(power):
		return ""
	case 2*runs.Decided < runs.Done:
		return fmt.Sprintf("%d of %s decided%s; correct that cause, or save the regression again on a build with the bug",
			runs.Decided, plural.Count(runs.Done, "run"), phrase.Colon(runs.Why))
	case r.SeedsSuffice != "":
		return ""
	case runs.Moved:
		return text + "; for a pass, set on under run in a copy of the file, and then " + Remedy
	case power == nil:
		return text + "; for a pass, " + Remedy
	}
	text = fmt.Sprintf("%s is below %g%%", text, 100*leastPower)
	if undecided := runs.Done - runs.Decided; undecided > 0 {
		text += fmt.Sprintf("; %d of %d runs unknown%s", undecided, runs.Done, phrase.Colon(runs.Why))
	}
	if r.Measured.Hits > 0 {
		seeds := r.Measured.Needed() * runs.Done / runs.Decided
		return fmt.Sprintf("%s; raise seeds in the file to %d, or %s", text, seeds, Remedy)
	}
	return text + "; for a pass, " + Remedy
}

// Remedy says how a regression of low or unknown power can pass.
const Remedy = `run lab regress --measure on a build with the bug, or add "seeds_suffice: REASON" to the file`

func ample(power *float64) bool { return power != nil && *power >= leastPower }

// Weak reports whether the power of that many runs is unknown or too low for a pass, even if all of them are decided.
func (r *File) Weak(runs int) bool {
	power, _ := r.Power(runs)
	return !ample(power)
}

// LoadHasFailed reports whether a run with the file's faults and load is known to have failed. A run that has too few
// samples for a pass can then still show the bug.
func (r *File) LoadHasFailed() bool {
	if r.Measured != nil {
		return r.Measured.Plan == r.planHash()
	}
	return r.Broke != ""
}

// AddNote appends a clause to the reason.
func (r *Result) AddNote(clause string) { r.Reason = strings.TrimPrefix(r.Reason+"; "+clause, "; ") }
