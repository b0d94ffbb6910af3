package pool

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"
)

// This file lowers the parallelism when memory runs out.

// Room is the multiple of the live heap that must fit into memory for runs to continue.
const Room = 3.0

const watchInterval = 50 * time.Millisecond

// ErrEvicted is the cause with which [Guard] cancels a run whose result it will discard.
var ErrEvicted = errors.New("the run was evicted for lack of memory")

// An admission tracks the calls of [Guard] by the indexes of their tasks.
type admission struct {
	mu      sync.Mutex
	changed sync.Cond
	limit   int // 0 until memory runs out
	running map[int64]context.CancelCauseFunc
	waiting []int64
	evicted int64 // the run that was evicted and still holds its memory, or 0
}

// Guard calls run, which is the part of a task that needs much memory and can be repeated. When memory runs out, the
// pool cancels the run of its latest task, and admits fewer runs from then on. Guard then calls run again, so the result
// does not change. Calls must not be nested. Outside a task of [Start], Guard only calls run.
func Guard[R any](ctx context.Context, run func(context.Context) (R, error)) (result R, err error) {
	p := of(ctx)
	index, inTask := ctx.Value(taskKey{}).(int64)
	if !inTask || p.Fits == nil {
		return run(ctx)
	}
	evicted := true
	attempt := func() {
		own := p.enter(ctx, index)
		defer func() { evicted = p.leave(index) }()
		result, err = run(own)
	}
	for evicted {
		result, err = *new(R), nil // frees the memory of an evicted run
		attempt()
	}
	return result, err
}

// enter waits until a run may start, and returns its context. Earlier tasks go first.
func (a *admission) enter(ctx context.Context, index int64) context.Context {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.running == nil {
		a.running, a.changed.L = map[int64]context.CancelCauseFunc{}, &a.mu
	}
	a.waiting = append(a.waiting, index)
	for a.limit > 0 && len(a.running) >= a.limit || index != slices.Min(a.waiting) {
		a.changed.Wait()
	}
	a.waiting = slices.DeleteFunc(a.waiting, func(other int64) bool { return other == index })
	ctx, a.running[index] = context.WithCancelCause(ctx)
	a.changed.Broadcast()
	return ctx
}

// leave records the end of a run, and reports whether the run was evicted.
func (a *admission) leave(index int64) (evicted bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.running[index](nil)
	delete(a.running, index)
	evicted = a.evicted == index
	if evicted {
		a.evicted = 0
	}
	a.changed.Broadcast()
	return evicted
}

// Relieve is like Fits for a run that is alone. If several runs are in progress, it evicts one in place of returning an
// error.
func (p *Pool) Relieve(factor float64) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.running) < 2 {
		return p.Fits(factor)
	}
	p.evictIfShort(factor)
	return nil
}

// watch checks the memory until ctx ends. It never stops a run that is alone.
func (p *Pool) watch(ctx context.Context) {
	for p.Fits != nil {
		select {
		case <-ctx.Done():
			return
		case <-time.After(watchInterval):
		}
		p.mu.Lock()
		p.evictIfShort(Room)
		p.mu.Unlock()
	}
}

// evictIfShort evicts the latest of several runs if memory is short. The caller holds p.mu.
func (p *Pool) evictIfShort(factor float64) {
	if len(p.running) < 2 || p.evicted != 0 || p.Fits(factor) == nil {
		return
	}
	p.limit = len(p.running) - 1
	p.evicted = slices.Max(slices.Collect(maps.Keys(p.running)))
	p.running[p.evicted](ErrEvicted)
	if p.Throttled != nil {
		p.Throttled(p.limit)
	}
}
