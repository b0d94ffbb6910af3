// Package soften holds the two rules that turn a verdict into unknown: stalls of the machine may have caused a
// violation, or a pass has too few samples.
package soften

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"faultlab/checker/history"
)

// A stall can cost more time than it lasts, because timeouts expire and leaders change. That aftereffect is a multiple
// of the stall's length, up to the time of a failover.
const (
	aftereffectFactor = 4
	aftereffectMax    = 3 * time.Second
)

// WithAftereffects returns the stalls, each extended by the time that a correct system may need to resume its work.
func WithAftereffects(stalls []history.Stall) (extended []history.Stall) {
	for _, s := range stalls {
		s.End += min(aftereffectFactor*(s.End-s.Start), aftereffectMax)
		if last := len(extended) - 1; last >= 0 && s.Start <= extended[last].End {
			extended[last].End = max(extended[last].End, s.End)
		} else {
			extended = append(extended, s)
		}
	}
	return extended
}

// Stalled returns the first violation in r that the stalls cannot have caused. If they can have caused all, it returns
// the first as doubted. aftereffects says whether the stalls count [WithAftereffects].
func Stalled(r history.Result, stalls []history.Stall, aftereffects bool) history.Result {
	further := r.Further
	r.Further = nil
	delays := stalls
	if aftereffects {
		delays = WithAftereffects(stalls)
	}
	if r.Verdict != history.Fail || !explain(delays, r.Delay) {
		return r
	}
	for _, next := range further {
		if !explain(delays, next.Delay) {
			return next
		}
	}
	first := slices.IndexFunc(delays, func(s history.Stall) bool { return s.End > r.Delay.From })
	unrelated := func(s history.Stall) bool { return s.Start < delays[first].Start || s.Start >= r.Delay.To }
	return Doubt(r, slices.DeleteFunc(slices.Clone(stalls), unrelated))
}

// explain reports whether the stalls cover enough of the delay's period.
func explain(stalls []history.Stall, d history.Delay) bool {
	var lost time.Duration
	for _, s := range stalls {
		lost += max(0, min(s.End, d.To)-max(s.Start, d.From))
	}
	return lost > 0 && lost >= d.AtLeast
}

// Doubt returns the violation r as doubted. Its reason names the longest of the stalls, and counts the others.
func Doubt(r history.Result, stalls []history.Stall) history.Result {
	s := slices.MaxFunc(stalls, func(a, b history.Stall) int { return cmp.Compare(a.End-a.Start, b.End-b.Start) })
	r.Verdict, r.Doubt = history.Undetermined, true
	r.Reason += fmt.Sprintf("; the machine was overloaded from %s to %s", history.Seconds(s.Start), history.Seconds(s.End))
	if len(stalls) > 1 {
		r.Reason += fmt.Sprintf(" (the longest of %d periods)", len(stalls))
	}
	r.Reason += ", which may be the cause"
	return r
}
