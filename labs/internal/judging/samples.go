// Package judging holds the parts of checkers that the labs share.
package judging

import (
	"maps"
	"slices"

	"faultlab/checker"
	"faultlab/checker/history"
)

const tooFew = "too few %s (%d; the minimum is %d)"

// Enough returns r if the run had at least the required number of samples, and otherwise unknown by chance: a longer run or
// another seed may have them. A failure or an unknown verdict is never replaced. what follows "too few" in the reason, as
// in "writes were acknowledged". The first count is added to the evidence as "seen".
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

// Missing returns the verdict on a guarantee that lacks samples which the workload produces unless faults prevent or
// disqualify them. It is not judged if a fault took effect, and unknown by chance otherwise.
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
