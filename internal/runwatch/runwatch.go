// Package runwatch carries reports about a run in progress from the engine to the command line.
package runwatch

import (
	"context"
	"time"
)

// A Watcher receives the reports of one run at a time. Its functions are called on the cluster's event loop.
type Watcher struct {
	// Event reports that a phase has started, or that a fault has started or ended. at is the time of the history.
	Event func(at time.Duration, text string)
	// Status is called periodically, and after each event.
	Status func(Status)
}

// A Status says how far a run has got.
type Status struct {
	Phase            string
	Elapsed, Planned time.Duration // of the phase; Planned is 0 if its length is not known
	Operations       int
	Faults           []string // the active ones, as "partition:region"
}

type key struct{}

// With returns a context whose runs report to w.
func With(ctx context.Context, w Watcher) context.Context { return context.WithValue(ctx, key{}, w) }

// From returns the watcher of a context, and whether it has one.
func From(ctx context.Context) (Watcher, bool) {
	w, ok := ctx.Value(key{}).(Watcher)
	return w, ok
}
