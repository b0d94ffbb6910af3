package labs

import (
	"cmp"
	"slices"
	"sync"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/soften"
	"faultlab/labs/internal/judging"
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

// InTime is like [Facts.Judge], but a stall within 10 s of the operations that a violation cites excuses it. If it cites
// none, any stall does. Prefer [Facts.Judge] with [history.Result.Late], which gives the exact period.
func (f *Facts[T]) InTime(judge func(T) history.Result) checker.Checker {
	late := func(h *history.History) history.Result {
		r := judge(f.In(h))
		var near history.Delay
		for _, op := range slices.Backward(h.Ops) {
			if slices.Contains(r.Ops, op.Index) {
				near = history.Delay{From: op.Call - judging.Recovery, To: max(near.To, min(op.Return, h.End)+judging.Recovery)}
			}
		}
		r.Delay = cmp.Or(r.Delay, near, history.Delay{To: history.Endless})
		return r
	}
	return checker.Func(func(h *history.History) history.Result { return soften.Check(h, late) })
}
