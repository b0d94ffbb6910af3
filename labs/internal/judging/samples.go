// Package judging holds the parts of checkers that the labs share.
package judging

import (
	"maps"
	"slices"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/cause"
	"faultlab/internal/soften"
)

// Enough returns r with n samples, of which a pass needs the required number; see [history.Samples] and [soften.Scarce].
// It never replaces a failure or an unknown verdict. n is added to the evidence as "seen", unless that key is set.
func Enough(r history.Result, n, required int, what string) history.Result {
	return EnoughFaultFree(&history.History{}, r, n, required, what)
}

// EnoughInFault is like [Enough] for samples that only a particular fault produces. They are optional.
func EnoughInFault(r history.Result, n, required int, what string) history.Result {
	return soften.Scarce(r.Sampled(history.Samples{What: what, Count: n, Minimum: required, Optional: true}))
}

// EnoughFaultFree is like [Enough] for samples that faults prevent or disqualify. They are optional if a fault took effect.
func EnoughFaultFree(h *history.History, r history.Result, n, required int, what string) history.Result {
	if r.Chance && !soften.Countable(r) {
		return r
	}
	if r.Verdict == history.NotJudged && n < required { // more of these samples would not make a pass
		return Missing(h, "too few %s (%d; the minimum is %d)", what, n, required)
	}
	if r.Verdict <= history.Pass {
		evidence := map[string]any{"seen": n}
		maps.Copy(evidence, r.Evidence)
		r.Evidence = evidence
	}
	return soften.Scarce(r.Sampled(history.Samples{What: what, Count: n, Minimum: required, Optional: faulted(h)}))
}

func faulted(h *history.History) bool {
	return slices.ContainsFunc(h.Windows, func(w history.Window) bool { return w.Took })
}

// Missing returns the verdict for a guarantee that has too few samples, where faults can prevent or disqualify samples.
// The verdict is "not judged" if a fault took effect. Otherwise it is unknown for lack of samples.
func Missing(h *history.History, format string, args ...any) history.Result {
	if faulted(h) {
		return soften.Prevented(history.Skipped(format, args...))
	}
	return history.Scarce(format, args...)
}

// Inapplicable returns the result of a guarantee that makes no claim about a run; see [history.Result.Inapplicable].
func Inapplicable(format string, args ...any) history.Result {
	return history.Skipped(format, args...).Because(cause.NoClaim)
}

// Supplementary wraps the check of a rare request type within a [checker.All] whose other checks decide whether the run had
// enough samples. The check can fail the guarantee, but its own lack of samples has no effect.
func Supplementary(c checker.Checker) checker.Checker {
	return checker.Func(func(h *history.History) history.Result {
		r := soften.Scarce(c.Check(h))
		if r.Chance {
			return r.Because(cause.Unexercised)
		}
		return r
	})
}
