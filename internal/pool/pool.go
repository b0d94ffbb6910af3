// Package pool performs tasks in parallel, and hands out their results in the order of the tasks. The output of a caller
// therefore does not depend on the number of jobs. A context carries the limits, so that one flag reaches every loop of
// a command.
package pool

import (
	"cmp"
	"context"
	"iter"
	"runtime"
	"sync"
)

// A Pool limits the tasks in progress. Its exported fields must not change once it is in use.
type Pool struct {
	// Jobs is the number of tasks in progress at a time; 0 means GOMAXPROCS.
	Jobs int
	// Fits, if not nil, returns an error if memory cannot hold factor times the live heap; see [Guard].
	Fits func(factor float64) error
	// Throttled, if not nil, is called with the new number of parallel runs each time that Fits lowers it.
	Throttled func(jobs int)

	slots   chan struct{} // has an element for each tenant, and for each slot that lack of memory has closed
	mu      sync.Mutex
	tenants []*tenant // in the order of their starts
}

// A context has its *Pool under poolKey. The context of a task also has it under taskKey.
type (
	poolKey struct{}
	taskKey struct{}
)

// With returns a context in which [Start] uses p, which must be new.
func With(ctx context.Context, p *Pool) context.Context {
	ctx = context.WithValue(ctx, poolKey{}, p)
	p.slots = make(chan struct{}, Jobs(ctx))
	return ctx
}

// WithJobs returns a context with the same memory guard and that number of jobs. For 0 it returns ctx.
func WithJobs(ctx context.Context, jobs int) context.Context {
	if jobs == 0 {
		return ctx
	}
	return With(ctx, &Pool{Jobs: jobs, Fits: of(ctx).Fits, Throttled: of(ctx).Throttled})
}

// Jobs returns the number of tasks that [Start] performs at a time.
func Jobs(ctx context.Context) int { return cmp.Or(max(of(ctx).Jobs, 0), runtime.GOMAXPROCS(0)) }

func of(ctx context.Context) *Pool {
	p, _ := ctx.Value(poolKey{}).(*Pool)
	return cmp.Or(p, &Pool{})
}

// Start calls do for each task, in parallel. It yields the started tasks in order, each with a function that waits for
// its result.
//
// The next task is read from tasks, in another goroutine, once fewer than [Jobs] tasks are in progress and the caller's
// loop has yet to finish fewer than Jobs+ahead. With one job and ahead 0, nothing overlaps.
//
// When ctx ends, no more tasks start, but those in progress are still yielded. The end of the caller's loop cancels the
// tasks in progress. It waits until they and the sequence of tasks have returned.
func Start[T, R any](ctx context.Context, ahead int, tasks iter.Seq[T],
	do func(context.Context, T) (R, error)) iter.Seq2[T, func() (R, error)] {
	return func(yield func(T, func() (R, error)) bool) {
		ctx, cancel := context.WithCancel(context.WithValue(ctx, taskKey{}, of(ctx)))
		var all sync.WaitGroup
		defer all.Wait()
		defer cancel()
		running, unread := make(chan struct{}, Jobs(ctx)), make(chan struct{}, Jobs(ctx)+ahead)
		reserve := func() bool { return acquire(ctx, unread) && acquire(ctx, running) }
		type call struct {
			task T
			wait func() (R, error)
		}
		started := make(chan call, cap(unread))
		all.Go(func() { of(ctx).watch(ctx) })
		all.Go(func() {
			defer close(started)
			if !reserve() {
				return
			}
			for task := range tasks {
				if ctx.Err() != nil {
					return
				}
				var result R
				var err error
				done := make(chan struct{})
				all.Go(func() {
					defer func() { close(done); <-running }()
					result, err = do(ctx, task)
				})
				started <- call{task, func() (R, error) { <-done; return result, err }}
				if !reserve() {
					return
				}
			}
		})
		for c := range started {
			if !yield(c.task, c.wait) {
				return
			}
			<-unread
		}
	}
}

// acquire waits for a free slot of a semaphore. It returns false if ctx has ended.
func acquire(ctx context.Context, semaphore chan<- struct{}) bool {
	select {
	case semaphore <- struct{}{}:
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}
