package regression

import (
	"fmt"
	"strings"

	"faultlab/checker/history"
	"faultlab/cmd/internal/phrase"
)

// This file has the only rule for the outcome of a regression, be it that of a lab or of a Go test.

const (
	// leastPower is the power below which a regression tests nothing.
	leastPower = 0.05
	// amplePower is the power with which a regression holds although most of its runs were undecided.
	amplePower = 0.9
)

// Runs sums up the runs of a regression.
type Runs struct {
	Done    int
	Decided int      // the runs that could have shown the bug, and did not fail
	Why     string   // why the other runs were undecided
	Failure *Failure // the one of the lowest kind; nil if no run failed

	Suspect     string // describes an undecided run that may show the bug, so that no other run makes up for it
	Interrupted bool
	Overridden  bool // --on or --check has changed the runs, so the file's hit rate does not apply
}

// Judge sets the verdict and the outcome of a result, and the fields that explain them.
func (r *File) Judge(t *Result, runs Runs) {
	t.Runs = runs.Done
	if runs.Failure != nil {
		r.judgeFailure(t, runs.Failure)
		return
	}
	power, text := r.Power(runs.Decided)
	if runs.Overridden {
		power, text = nil, "power unknown: the hit rate does not apply with --on or --check"
	}
	if why := runs.whyUntested(power, text); why != "" {
		t.Verdict, t.Outcome, t.Reason = history.Undetermined, TestsNothing, why
		return
	}
	t.Verdict, t.Outcome, t.Power, t.Reason = history.Pass, Holds, power, text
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
		t.Verdict, t.Doubted = history.Undetermined, true
	}
}

// excuse returns Result.Excuse for an open file.
func (r *File) excuse() string {
	var signatures []string
	for _, known := range r.symptoms("") {
		signatures = append(signatures, known.Signature)
	}
	return fmt.Sprintf("open: %s; --known suspends %s for new seeds", r.Open, strings.Join(signatures, ", "))
}

// whyUntested returns why runs without a failure do not show that the bug is absent, with the remedy. It returns "" if
// they do. The arguments are the results of [File.Power].
func (runs Runs) whyUntested(power *float64, text string) string {
	switch {
	case runs.Interrupted:
		return "the run was interrupted"
	case runs.Suspect != "":
		return runs.Suspect
	case runs.Done == 0:
		return runs.Why
	case 2*runs.Decided < runs.Done && (power == nil || *power < amplePower):
		return fmt.Sprintf("%d of %s decided%s; correct that cause, or save the regression again on a build with the bug",
			runs.Decided, phrase.Count(runs.Done, "run"), phrase.Colon(runs.Why))
	case power != nil && *power < leastPower:
		return text + " is too low; raise seeds in the file, " +
			"or run it with --measure and a larger --budget on a build with the bug"
	}
	return ""
}

// Weak reports whether the file tests nothing with that many runs, even if all of them are decided.
func (r *File) Weak(runs int) bool {
	power, _ := r.Power(runs)
	return power != nil && *power < leastPower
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
