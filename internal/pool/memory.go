package pool

import (
	"context"
	"errors"
	"slices"
	"time"
)

// This file lowers the parallelism when memory runs out.

// Room is the multiple of the live heap that must fit into memory for runs to continue.
const Room = 3.0

const watchInterval = 50 * time.Millisecond

// ErrEvicted is the cause with which [Guard] cancels a run whose result it will discard.
var ErrEvicted = errors.New("the run was evicted for lack of memory")

// A tenant is a call of [Guard] whose run is in progress.
type tenant struct {
	cancel  context.CancelCauseFunc
	evicted bool
}

// Guard calls run, which is the part of a task that needs much memory and can be repeated. When memory runs out, the
// pool cancels the run that started last, and admits fewer runs from then on. Guard then calls run again, so the result
// does not change. Calls must not be nested. Outside a task of [Start], Guard only calls run.
func Guard[R any](ctx context.Context, run func(context.Context) (R, error)) (R, error) {
	p, inTask := ctx.Value(taskKey{}).(*Pool)
	if !inTask || p.Fits == nil {
		return run(ctx)
	}
	for {
		t := &tenant{}
		result, err := func() (R, error) {
			defer p.leave(t)
			return run(p.enter(ctx, t))
		}()
		if !t.evicted {
			return result, err
		}
	}
}

// enter waits for a free slot, and returns the context of the tenant's run.
func (p *Pool) enter(ctx context.Context, t *tenant) context.Context {
	p.slots <- struct{}{}
	p.mu.Lock()
	defer p.mu.Unlock()
	ctx, t.cancel = context.WithCancelCause(ctx)
	p.tenants = append(p.tenants, t)
	return ctx
}

// leave records the end of a run. The slot of an evicted run stays occupied.
func (p *Pool) leave(t *tenant) {
	p.mu.Lock()
	defer p.mu.Unlock()
	t.cancel(nil)
	p.tenants = slices.DeleteFunc(p.tenants, func(other *tenant) bool { return other == t })
	if !t.evicted {
		<-p.slots
	}
}

// Relieve is like Fits for a run that is alone. If several runs are in progress, it evicts one in place of returning an
// error.
func (p *Pool) Relieve(factor float64) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.tenants) < 2 {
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

// evictIfShort evicts the latest of several runs if memory is short, unless an evicted run still holds its memory. The
// caller holds p.mu.
func (p *Pool) evictIfShort(factor float64) {
	others := len(p.tenants) - 1
	if others < 1 || slices.ContainsFunc(p.tenants, func(t *tenant) bool { return t.evicted }) || p.Fits(factor) == nil {
		return
	}
	for range cap(p.slots) { // occupy the free slots, so that only those of the other runs remain
		select {
		case p.slots <- struct{}{}:
		default:
		}
	}
	p.tenants[others].evicted = true
	p.tenants[others].cancel(ErrEvicted)
	if p.Throttled != nil {
		p.Throttled(others)
	}
}
