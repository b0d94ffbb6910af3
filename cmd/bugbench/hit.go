package main

import (
	"context"
	"slices"
	"strings"
)

// This file decides whether a failed run shows the bug that is searched for.

// crash takes the place of a guarantee's id if a node broke, or the run failed as a whole.
const crash = "crash"

// A failure is a failed run. The flags --seed and --vary of lab run repeat it.
type failure struct {
	Seed    uint64            `json:"seed"`
	Vary    []uint64          `json:"vary,omitempty"`
	Hit     []string          `json:"hit,omitempty"`     // the guarantees whose violations show the bug
	Reasons map[string]string `json:"reasons"`           // by guarantee
	Control string            `json:"control,omitempty"` // the verdict of the correct version, if it was run
}

func (f failure) isHit() bool { return len(f.Hit) > 0 }

// classify returns the failure of a run. It runs the control once, and only if the failure could be a hit.
func classify(ctx context.Context, l lab, b bug, run outcome) (failure, error) {
	var violated []string
	f := failure{Seed: run.Seed, Vary: run.Vary, Reasons: run.reasons()}
	for id, reason := range f.Reasons {
		if b.couldCause(id, reason) {
			violated = append(violated, id)
		}
	}
	if b.control != nil && len(violated) > 0 {
		control, err := l.runControl(ctx, b, run)
		if err != nil {
			return f, err
		}
		f.Control = control.Verdict
		violated = slices.DeleteFunc(violated, func(id string) bool { return !control.lacks(id) })
	}
	f.Hit = slices.Sorted(slices.Values(violated))
	return f, nil
}

// couldCause reports whether a violation may be this bug. The wording matters only if no control can decide, or for a
// crash: old releases crash for many reasons, which one fixed release may all lack.
func (b bug) couldCause(id, reason string) bool {
	return b.symptom == nil || b.symptom.MatchString(reason) || b.control != nil && id == b.guarantee
}

// reasons returns the violations of a failed run of a set, by guarantee.
func (run outcome) reasons() map[string]string {
	reasons := map[string]string{}
	for _, finding := range run.Findings {
		if finding.Verdict == "fail" {
			reasons[finding.ID] = finding.Reason
		}
	}
	isCrash := func(signature string) bool { return strings.HasPrefix(signature, crash+"/") }
	if len(reasons) == 0 || slices.ContainsFunc(run.Signatures, isCrash) {
		reasons[crash] = run.Reason
	}
	return reasons
}

// lacks reports whether a single run is evidence against a failure: the guarantee must pass. A run lists no crash and no
// assertion that it never reached, so for those it must not fail, and must pass some guarantee.
func (run outcome) lacks(id string) bool {
	judged := false
	for _, g := range run.Guarantees {
		if g.ID == id {
			return g.Verdict == "pass"
		}
		judged = judged || g.Verdict == "pass"
	}
	return judged && run.Verdict != "fail"
}
