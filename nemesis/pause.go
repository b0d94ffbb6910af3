package nemesis

import (
	"context"
	"errors"

	"faultlab/nodes"
)

var pause = Kind{
	Name:    "pause",
	Code:    "P3",
	About:   "processes are suspended for longer than an election timeout or a lease, and then resume",
	Works:   has[Pauses],
	Check:   needNodes,
	Takes:   func(Fault) Loss { return Presence },
	Options: []Option{switchOption("thread", func(f *Fault) *bool { return &f.Thread })},
	Refuses: func(cluster any, f Fault) string {
		if f.Thread && !has[callStaller](cluster) {
			return "pausing one thread needs Linux programs in the simulator: leave out thread"
		}
		return ""
	},
	Inject: func(ctx context.Context, t Target, f Fault) (func(context.Context) error, Strike, error) {
		if f.Thread {
			return stallCalls(t, f)
		}
		return freeze(ctx, t, f)
	},
}.with(form{"one", one}, form{"minority", minority}, form{"leader", leader}, form{"role", role})

// A callStaller is a cluster that can hold one call of a node. release reports whether there was such a call.
type callStaller interface {
	StallCall(id nodes.ID) (release func() bool, err error)
}

// stallCalls holds the next call at a call site in each target of f.
func stallCalls(t Target, f Fault) (func(context.Context) error, Strike, error) {
	ids, why := t.aim(f)
	var releases []func() bool
	var errs []error
	for _, id := range ids {
		release, err := t.Cluster.(callStaller).StallCall(id)
		errs = append(errs, err)
		if err == nil {
			releases = append(releases, release)
		}
	}
	w := Strike{Nodes: ids, Down: ids, Took: len(ids) > 0, Why: why}
	held, healed := false, false
	w.late = func(w *Strike) {
		if healed && !held && w.Took {
			w.Took, w.Why = false, "no thread of "+join(ids)+" wrote, connected or sent"
		}
	}
	return func(context.Context) error {
		for _, release := range releases {
			held = release() || held
		}
		healed = true
		return nil
	}, w, errors.Join(errs...)
}
