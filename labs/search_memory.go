package labs

import (
	"context"
	"errors"
	"slices"
	"sync"
)

// This file lowers the parallelism of a multi-seed run when memory runs out.

// errEvicted ends a run that must start again when fewer runs are in progress.
var errEvicted = errors.New("the run was evicted for lack of memory")

// An admission limits the number of runs in progress. When memory runs out, it evicts one run and lowers the limit. The
// evicted run starts again later, so the results do not change.
type admission struct {
	mu       sync.Mutex
	changed  sync.Cond
	limit    int
	running  []int // indexes of the runs
	waiting  []int
	evicting bool // an evicted run still holds its memory
}

func newAdmission(limit int) *admission {
	a := &admission{limit: limit}
	a.changed.L = &a.mu
	return a
}

// do is like [Do] for the run with index i.
func (a *admission) do(ctx context.Context, lab Lab, o Options, i int) (*Run, error) {
	for o.Fits != nil {
		if run, err := a.attempt(ctx, lab, o, i); !errors.Is(err, errEvicted) {
			return run, err
		}
	}
	return Do(ctx, lab, o)
}

// attempt waits for the run's turn, and performs the run unless it is evicted.
func (a *admission) attempt(ctx context.Context, lab Lab, o Options, i int) (run *Run, err error) {
	a.enter(i)
	defer func() { a.leave(i, errors.Is(err, errEvicted)) }()
	fits := o.Fits
	o.Fits = func(factor float64) error {
		a.mu.Lock()
		defer a.mu.Unlock()
		alone := len(a.running) == 1
		if !alone && (a.evicting || i == slices.Min(a.running)) { // another run gives way
			return nil
		}
		err := fits(factor)
		if err == nil || alone {
			return err
		}
		a.evicting, a.limit = true, len(a.running)-1
		if o.Throttled != nil {
			o.Throttled(a.limit)
		}
		return errEvicted
	}
	return Do(ctx, lab, o)
}

// enter waits until the run may start. Earlier runs go first.
func (a *admission) enter(i int) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.waiting = append(a.waiting, i)
	for len(a.running) >= a.limit || i != slices.Min(a.waiting) {
		a.changed.Wait()
	}
	a.waiting = slices.DeleteFunc(a.waiting, func(other int) bool { return other == i })
	a.running = append(a.running, i)
	a.changed.Broadcast()
}

// leave records the end of a run.
func (a *admission) leave(i int, evicted bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.running = slices.DeleteFunc(a.running, func(other int) bool { return other == i })
	a.evicting = a.evicting && !evicted
	a.changed.Broadcast()
}
