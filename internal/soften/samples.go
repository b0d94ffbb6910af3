package soften

import (
	"fmt"
	"slices"

	"faultlab/checker/history"
)

// Scarce returns r, unless r is a pass and one of its counts of samples is below the minimum. The verdict is then
// unknown by chance, or not judged if only optional samples are missing.
func Scarce(r history.Result) history.Result {
	if r.Verdict != history.Pass {
		return r
	}
	for _, s := range r.Samples {
		if s.Count >= s.Minimum {
			continue
		}
		r.Reason = fmt.Sprintf("too few %s (%d; the minimum is %d)", s.What, s.Count, s.Minimum)
		if !s.Optional {
			r.Verdict, r.Chance = history.Undetermined, true
			return r
		}
		r.Verdict, r.Reason = history.NotJudged, "under the faults of this run, "+r.Reason
	}
	return r
}

// Countable reports whether r is a pass, or would be one with more samples.
func Countable(r history.Result) bool {
	short := slices.ContainsFunc(r.Samples, func(s history.Samples) bool { return s.Count < s.Minimum })
	return r.Verdict == history.Pass || r.Chance && short
}
