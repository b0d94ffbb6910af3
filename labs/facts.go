package labs

import (
	"sync"

	"faultlab/checker"
	"faultlab/checker/history"
)

// Facts is what several promises need to know of a history, worked out once: [Facts.In] calls Of for a history that it has
// not seen last.
type Facts[T any] struct {
	Of func(*history.History) T

	mu    sync.Mutex
	h     *history.History
	facts T
}

// In returns the facts of h.
func (f *Facts[T]) In(h *history.History) T {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.h != h {
		f.h, f.facts = h, f.Of(h)
	}
	return f.facts
}

// Judge is a checker that goes by the facts.
func (f *Facts[T]) Judge(judge func(T) history.Result) checker.Checker {
	return checker.Func(func(h *history.History) history.Result { return judge(f.In(h)) })
}

// InTime is like [Facts.Judge], for what has to be done in time: a failure proves nothing where the machine was too busy for
// the nodes.
func (f *Facts[T]) InTime(judge func(T) history.Result) checker.Checker {
	return checker.Func(func(h *history.History) history.Result {
		r := judge(f.In(h))
		if r.Verdict == history.Fail && len(h.Stalls) > 0 {
			return history.Doubted("%s; the machine was overloaded, which may be the cause", r.Reason)
		}
		return r
	})
}
