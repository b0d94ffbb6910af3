package judging

import (
	"slices"
	"time"

	"faultlab/checker/history"
)

// UnlessStalled returns r, the result of checking a time limit that started at the given time. If r is a failure and the
// machine was overloaded after that time, the verdict is unknown. Never pass it the violation of a safety property.
func UnlessStalled(h *history.History, since time.Duration, r history.Result) history.Result {
	if r.Verdict != history.Fail || !slices.ContainsFunc(h.Stalls, func(s history.Stall) bool { return s.End > since }) {
		return r
	}
	return history.Doubted("%s; the machine was overloaded, which may be the cause", r.Reason)
}
