package checker

import (
	"cmp"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/internal/cause"
	"faultlab/internal/soften"
)

// All combines several checkers. The worst verdict wins, with the reasons of the checkers that returned it. The evidence of
// all checkers is merged, and duplicate names get a number. The summary comes from the first checker with the
// worst verdict that has a summary or samples.
type All []Checker

// Check runs each checker in order and combines the results.
func (all All) Check(h *history.History) history.Result {
	results := make([]history.Result, len(all))
	var worst history.Verdict
	for i, c := range all {
		results[i] = soften.Scarce(c.Check(h))
		worst = max(worst, results[i].Verdict)
	}
	r := history.Result{Verdict: worst, Evidence: map[string]any{}}
	var reasons, anomalies []string
	var violations history.Result
	summarized, why := false, cause.None
	for i, one := range results {
		r.Brief = r.Brief || one.Brief
		violations = violations.Or(one)
		r.Shares = append(r.Shares, one.Shares...)
		if one.Verdict != history.NotJudged || worst == history.NotJudged {
			r = r.Sampled(one.Samples...)
		}
		if one.Verdict == worst {
			if !slices.Contains(reasons, one.Reason) {
				reasons = append(reasons, one.Reason)
			}
			if !summarized {
				r.Summary = one.Summary
				summarized = one.Summary != "" || len(one.Samples) > 0
			}
			why = max(why, one.Cause())
			r.Background = mergedBackground(r, one)
			r.Ops = append(r.Ops, one.Ops...)
			if worst == history.Fail || one.Doubt {
				anomalies = append(anomalies, one.Anomaly)
			}
			r.Offender = cmp.Or(r.Offender, one.Offender)
			if r.Picture == nil {
				r.Picture = one.Picture
			}
			r.Keys, r.Times = append(r.Keys, one.Keys...), append(r.Times, one.Times...)
		}
		for name, n := range one.Exempt {
			if r.Exempt == nil {
				r.Exempt = map[string]int{}
			}
			r.Exempt[name] += n
		}
		for name, v := range one.Evidence {
			if _, taken := r.Evidence[name]; taken {
				name += "_" + string(rune('1'+i))
			}
			r.Evidence[name] = v
		}
	}
	if slices.ContainsFunc(results, func(one history.Result) bool { return one.Chance && !soften.Countable(one) }) {
		r.Samples = nil // more of these samples would not make a pass
	}
	if why != cause.None {
		r = r.Because(why)
	}
	r.Delay, r.Further = violations.Delay, violations.Further
	slices.Sort(r.Ops)
	r.Ops = slices.Compact(r.Ops)
	r.Reason = strings.Join(reasons, "; ")
	r.Anomaly = strings.Join(slices.Compact(anomalies), ",")
	return r
}

// mergedBackground returns the background of two results, without the operations that show the violation of either.
func mergedBackground(a, b history.Result) []int {
	shows := func(r history.Result, i int) bool {
		return slices.Contains(r.Ops, i) && !slices.Contains(r.Background, i)
	}
	return slices.DeleteFunc(slices.Concat(a.Background, b.Background), func(i int) bool { return shows(a, i) || shows(b, i) })
}
