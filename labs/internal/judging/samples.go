// Package judging holds the parts of checkers that the labs share.
package judging

import (
	"maps"
	"slices"

	"faultlab/checker"
	"faultlab/checker/history"
)

const tooFew = "too few %s (%d; the minimum is %d)"

// Enough returns r if the run had at least the required number of samples. Otherwise it returns an unknown verdict,
// which a longer run or another seed may resolve. It never replaces a failure or an unknown verdict. The parameter
// what, such as "writes were acknowledged", follows "too few" in the reason. n is added to the evidence as "seen",
// unless that key is already set.
func Enough(r history.Result, n, required int, what string) history.Result {
	if r.Verdict > history.Pass {
		return r
	}
	evidence := map[string]any{"seen": n}
	maps.Copy(evidence, r.Evidence)
	if n < required {
		r = history.Scarce(tooFew, what, n, required)
	}
	r.Evidence = evidence
	return r
}

// EnoughInFault is like [Enough] for samples that only a particular fault produces. Their number depends on the faults of
// the run, so with too few the guarantee is not judged.
func EnoughInFault(r history.Result, n, required int, what string) history.Result {
	if r.Verdict == history.Pass && n < required {
		return history.Skipped("under the faults of this run, "+tooFew, what, n, required)
	}
	return r
}

// EnoughFaultFree is like [Enough] for samples that faults prevent or disqualify. See [Missing].
func EnoughFaultFree(h *history.History, r history.Result, n, required int, what string) history.Result {
	if r.Verdict <= history.Pass && n < required {
		return Missing(h, tooFew, what, n, required)
	}
	return Enough(r, n, required, what)
}

// Missing returns the verdict for a guarantee that has too few samples, where faults can prevent or disqualify samples.
// The verdict is "not judged" if a fault took effect. Otherwise it is unknown for lack of samples.
func Missing(h *history.History, format string, args ...any) history.Result {
	if slices.ContainsFunc(h.Windows, func(w history.Window) bool { return w.Took }) {
		return history.Skipped("under the faults of this run, "+format, args...)
	}
	return history.Scarce(format, args...)
}

// Supplementary wraps the check of a rare request type within a [checker.All] whose other checks decide whether the run had
// enough samples. The check can fail the guarantee, but its own lack of samples has no effect.
func Supplementary(c checker.Checker) checker.Checker {
	return checker.Func(func(h *history.History) history.Result {
		r := c.Check(h)
		if r.Chance {
			r.Verdict, r.Chance = history.NotJudged, false
		}
		return r
	})
}
