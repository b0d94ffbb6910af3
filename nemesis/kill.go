package nemesis

import (
	"cmp"
	"context"
	"errors"

	"faultlab/nodes"
)

var kill = Kind{
	Name:    "kill",
	Code:    "P1",
	About:   "processes are killed and later restarted; all their writes survive, even unsynced ones",
	Works:   has[Processes],
	Check:   needNodes,
	Takes:   func(Fault) Loss { return Presence },
	Options: []Option{switchOption("graceful", func(f *Fault) *bool { return &f.Graceful })},
	Refuses: func(cluster any, f Fault) string {
		if f.Graceful && !has[Stops](cluster) {
			return "a graceful stop needs a compose file: leave out graceful"
		}
		return ""
	},
	Inject: func(ctx context.Context, t Target, f Fault) (func(context.Context) error, Strike, error) {
		if f.Graceful {
			return stop(ctx, t, f)
		}
		if f.Permanent {
			return lose(ctx, t, f, func(ids []nodes.ID) error { return t.kill(ctx, ids) })
		}
		return takeDown(ctx, t, f, func(ids []nodes.ID) error { return errors.Join(t.kill(ctx, ids), t.retune(f, ids)) })
	},
}.with(form{"one", one}, form{"minority", minority}, form{"all", allNodes}, form{"region", region}, form{"leader", leader}, form{"role", role}).named(form{"zone", zone})

// A stopWatcher is a cluster that shows which nodes are in a graceful stop.
type stopWatcher interface {
	// Stopping reports whether the process that got a node's stop signal still runs.
	Stopping(id nodes.ID) bool
	// CutShort reports to the user that such a process is about to be killed, because its fault has ended.
	CutShort(id nodes.ID)
}

// stop sends the targets of f their stop signals. A target that still runs when f is healed is killed, so that it can boot.
func stop(ctx context.Context, t Target, f Fault) (func(context.Context) error, Strike, error) {
	boot, w, err := takeDown(ctx, t, f, func(ids []nodes.ID) error { return forEach(ctx, ids, t.Cluster.(Stops).Stop) })
	stopping := w.Down
	w.Why = cmp.Or(w.Why, "stopped gracefully")
	watcher, watches := t.Cluster.(stopWatcher)
	running := func() []nodes.ID {
		return only(stopping, func(id nodes.ID) bool { return watches && watcher.Stopping(id) })
	}
	w.unfinished = func() bool { return len(running()) > 0 }
	return func(ctx context.Context) error {
		for _, id := range running() {
			watcher.CutShort(id)
		}
		if err := t.kill(ctx, stopping); err != nil {
			return err
		}
		stopping = nil
		return boot(ctx)
	}, w, err
}
