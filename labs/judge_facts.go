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
