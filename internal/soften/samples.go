package soften

import (
	"cmp"
	"fmt"
	"slices"

	"faultlab/checker/history"
	"faultlab/internal/cause"
)

// Prevented returns r as the result of a check whose samples the run's faults have prevented.
func Prevented(r history.Result) history.Result {
	r.Reason = "under the faults of this run, " + r.Reason
	return r.Because(cause.Prevented)
}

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
			return r.Because(cause.FewSamples)
		}
		r = Prevented(r)
	}
	return r
}

// Countable reports whether r is a pass, or would be one with more samples.
func Countable(r history.Result) bool {
	short := slices.ContainsFunc(r.Samples, func(s history.Samples) bool { return s.Count < s.Minimum })
	return r.Verdict == history.Pass || r.Chance && short
}

// A minimum up to this size says what one run must contain, such as two versions or all three kinds of job.
const perRunMinimum = 3

// Poolable returns the samples of r that a set may add up. Of the counts that share a name, it keeps the lowest relative
// to its minimum, so that one part of a check cannot make up for another.
func Poolable(r history.Result) []history.Samples {
	incomplete := func(s history.Samples) bool { return s.Count < s.Minimum && s.Minimum <= perRunMinimum }
	if !Countable(r) || slices.ContainsFunc(r.Samples, incomplete) {
		return nil
	}
	all := slices.SortedStableFunc(slices.Values(r.Samples), func(a, b history.Samples) int {
		return cmp.Or(cmp.Compare(a.What, b.What), cmp.Compare(a.Count*b.Minimum, b.Count*a.Minimum))
	})
	return slices.CompactFunc(all, func(a, b history.Samples) bool { return a.What == b.What })
}
