package judging

import (
	"slices"
	"time"

	"faultlab/checker/history"
)

// stallLag is how much later than the overload a recorded stall may start. Waits for a CPU are sampled once per second.
const stallLag = 2 * time.Second

// UnlessStalled returns r, the result of checking a time limit that ran between the times from and to. If r is a
// failure and the machine was overloaded in that period, the verdict is unknown. Use it only for a failure that a delay
// can cause in a correct system.
func UnlessStalled(h *history.History, from, to time.Duration, r history.Result) history.Result {
	overlaps := func(s history.Stall) bool { return s.End > from && s.Start < to+stallLag }
	if r.Verdict != history.Fail || !slices.ContainsFunc(h.Stalls, overlaps) {
		return r
	}
	return history.Doubted("%s; the machine was overloaded, which may be the cause", r.Reason)
}
