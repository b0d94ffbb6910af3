package labs

import (
	"sync"

	"faultlab/checker"
	"faultlab/checker/history"
)

// Facts caches data that several checkers derive from a history. [Facts.In] calls Of only if the history differs from that of
// the previous call.
type Facts[T any] struct {
	Of func(*history.History) T

	mu    sync.Mutex
	h     *history.History
	facts T
}

// In returns the data derived from h, and computes it only if it is not cached.
func (f *Facts[T]) In(h *history.History) T {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.h != h {
		f.h, f.facts = h, f.Of(h)
	}
	return f.facts
}

// Judge returns a checker that passes the data derived from the history to the given function.
func (f *Facts[T]) Judge(judge func(T) history.Result) checker.Checker {
	return checker.Func(func(h *history.History) history.Result { return judge(f.In(h)) })
}

// InTime is like [Facts.Judge], but is meant for checks of time limits. If the machine was too busy for the nodes
// during the run, a failing verdict becomes unknown.
func (f *Facts[T]) InTime(judge func(T) history.Result) checker.Checker {
	return checker.Func(func(h *history.History) history.Result {
		r := judge(f.In(h))
		if r.Verdict == history.Fail && len(h.Stalls) > 0 {
			return history.Doubted("%s; the machine was overloaded, which may be the cause", r.Reason)
		}
		return r
	})
}
