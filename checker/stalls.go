package checker

import (
	"slices"
	"time"

	"faultlab/checker/history"
)

// excused checks a history with the function judge, allowing for stalls of the host machine. If the history fails, it
// is judged again without the operations that overlap a stall and for which blamed(op) is true. If the history then
// passes, the stall may be the cause, and the verdict is undetermined. The function judge receives the stalls to allow
// for, which are nil in the first call.
func excused(h *history.History, blamed func(op *history.Op) bool, judge func(h *history.History, stalls []history.Stall) history.Result) history.Result {
	r := judge(h, nil)
	if r.Verdict != history.Fail || len(h.Stalls) == 0 {
		return r
	}
	without := *h
	without.Ops = nil
	met := map[history.Stall]bool{}
	for _, op := range h.Ops {
		keep := true
		for _, s := range h.Stalls {
			if blamed(&op) && overlaps(s, &op) {
				keep, met[s] = false, true
			}
		}
		if keep {
			without.Ops = append(without.Ops, op)
		}
	}
	again := judge(&without, h.Stalls)
	if again.Verdict == history.Fail {
		again.Reason += " (not counting operations during which the machine was overloaded)"
		return again
	}
	guilty := h.Stalls
	if len(met) > 0 {
		guilty = slices.DeleteFunc(slices.Clone(guilty), func(s history.Stall) bool { return !met[s] })
	}
	doubt := history.Doubted("%s; the machine was overloaded %s, which may be the cause", r.Reason, describeStalls(guilty))
	doubt.Evidence = r.Evidence
	return doubt
}

// overlaps reports whether an operation was in progress during any part of a stall.
func overlaps(s history.Stall, op *history.Op) bool { return s.Start <= op.Return && op.Call <= s.End }

// describeStalls describes the longest stall and counts the others.
func describeStalls(stalls []history.Stall) string {
	s := stalls[0]
	for _, other := range stalls {
		if other.End-other.Start > s.End-s.Start {
			s = other
		}
	}
	text := "from " + seconds(s.Start).Text + " to " + seconds(s.End).Text
	if n := len(stalls) - 1; n > 0 {
		text += " and in " + plural(n, "shorter period")
	}
	return text
}

// calm returns the start of the first stall-free period of the given length, searching from the given time.
func calm(from, long time.Duration, stalls []history.Stall) time.Duration {
	for _, s := range stalls {
		if s.Start < from+long && from < s.End {
			from = s.End
		}
	}
	return from
}
