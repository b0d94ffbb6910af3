// Package soften holds the two rules that turn a verdict into unknown: stalls of the machine may have caused a
// violation, or a pass has too few samples.
package soften

import (
	"cmp"
	"fmt"
	"iter"
	"slices"
	"sort"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/cause"
)

// A stall can cost more time than it lasts, because timeouts expire and leaders change. That aftereffect is a multiple
// of the stall's length, up to the time of a failover.
const (
	aftereffectFactor = 3
	aftereffectMax    = 3 * time.Second
)

// Judge checks h as if the machine had not stalled, so that no stall turns a failure into a pass. It doubts a failure
// in two cases: the stalls cover the Delay of each violation, or the failure disappears when check is called again with
// the stalls, and skips the samples that are [Disturbed]. aftereffects says whether those count towards a Delay.
func Judge(check func(*history.History) history.Result, h *history.History, stalls []history.Stall, aftereffects bool) history.Result {
	r := check(With(h, nil))
	if len(stalls) == 0 {
		return r
	}
	delays := stalls
	if aftereffects {
		delays = extended(stalls)
	}
	r, certain := unexcused(r, delays)
	if certain {
		if again, certain := unexcused(check(With(h, stalls)), delays); certain || again.Doubt {
			return again
		}
	}
	if r.Verdict == history.Fail {
		r = r.Because(cause.Stalled)
		r.Reason += "; the machine was overloaded " + describe(h, r, stalls) + ", which may be the cause"
	}
	return r
}

// Check is [Judge] for an exported checker, which must also work without the engine.
func Check(h *history.History, check func(*history.History) history.Result) history.Result {
	return Judge(check, h, h.Stalls, true)
}

// With returns h with other stalls. It avoids a copy if it can, because labs cache facts by the history's address.
func With(h *history.History, stalls []history.Stall) *history.History {
	if !slices.Equal(h.Stalls, stalls) {
		h = new(*h)
		h.Stalls = stalls
	}
	return h
}

// unexcused returns the first violation in r whose Delay the stalls do not cover, or else r and false.
func unexcused(r history.Result, stalls []history.Stall) (history.Result, bool) {
	for _, v := range append([]history.Result{r}, r.Further...) {
		if r.Verdict == history.Fail && overlap(stalls, v.Delay.From, v.Delay.To) < max(v.Delay.AtLeast, 1) {
			return v, true
		}
	}
	return r, false
}

// describe names the last stall that started before the violation r was evident.
func describe(h *history.History, r history.Result, stalls []history.Stall) string {
	evident := r.Delay.To
	for i := range h.Ops {
		if slices.Contains(r.Ops, h.Ops[i].Index) {
			evident = max(evident, h.Ops[i].Return)
		}
	}
	n := sort.Search(len(stalls), func(i int) bool { return stalls[i].Start >= cmp.Or(evident, h.End) })
	s := stalls[max(n-1, 0)]
	text := fmt.Sprintf("from %s to %s", history.Seconds(s.Start), history.Seconds(s.End))
	if len(stalls) > 1 {
		text += " and at other times"
	}
	return text
}

// extended returns the stalls with their aftereffects.
func extended(stalls []history.Stall) []history.Stall {
	stalls = slices.Clone(stalls)
	for i, s := range stalls {
		stalls[i].End += min(aftereffectFactor*(s.End-s.Start), aftereffectMax)
	}
	return stalls
}

// overlap returns the time between from and to that lies in any of the stalls, which are sorted by Start.
func overlap(stalls []history.Stall, from, to time.Duration) (sum time.Duration) {
	for _, s := range stalls {
		sum += max(0, min(s.End, to)-max(s.Start, from))
		from = max(from, s.End)
	}
	return sum
}

// Running returns the time between from and to in which the machine did not stall.
func Running(h *history.History, from, to time.Duration) time.Duration {
	return to - from - overlap(h.Stalls, from, to)
}

// Disturbed reports whether stalls and their aftereffects took over 10% of a period. It is for checks that cannot say
// how long a delay would explain their violation; the others use [history.Result.Late].
func Disturbed(h *history.History, from, to time.Duration) bool {
	return 10*overlap(extended(h.Stalls), from, to+1) > max(to-from, 0)
}

// Delayed reports whether stalls took over 10% of an operation's time. A share leaves such an operation out.
func Delayed(h *history.History, op *history.Op) bool {
	return 10*overlap(h.Stalls, op.Call, op.Return+1) > max(op.Return-op.Call, 0)
}

// Deadline returns the time at which d has passed since from, not counting stalls and their aftereffects.
func Deadline(h *history.History, from, d time.Duration) time.Duration {
	for _, s := range extended(h.Stalls) {
		if s.Start < from+d {
			from, d = max(from, s.End), d-max(0, s.Start-from)
		}
	}
	return from + d
}

// Rewind returns the time that lies d before now, not counting the stalls and the given pauses.
func Rewind(h *history.History, now, d time.Duration, pauses ...history.Stall) time.Duration {
	frozen := slices.Concat(h.Stalls, pauses)
	slices.SortFunc(frozen, func(a, b history.Stall) int { return cmp.Compare(b.End, a.End) })
	for _, s := range frozen {
		if s.End > now-d {
			now, d = min(now, s.Start), d-max(0, now-s.End)
		}
	}
	return now - d
}

// Outages yields the outages among ops that exceed limit, the longest first. A stall may excuse only some of them.
func Outages(ops []*history.Op, limit time.Duration, longest func([]*history.Op) ([]*history.Op, time.Duration),
) iter.Seq2[[]*history.Op, time.Duration] {
	return func(yield func([]*history.Op, time.Duration) bool) {
		for outage, length := longest(ops); length > limit && yield(outage, length); outage, length = longest(ops) {
			ops = slices.DeleteFunc(slices.Clone(ops), func(op *history.Op) bool { return slices.Contains(outage, op) })
		}
	}
}
