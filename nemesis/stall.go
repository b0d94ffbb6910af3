package nemesis

import (
	"context"
	"errors"

	"faultlab/nodes"
)

var stall = Kind{
	Name:   "stall",
	Code:   "P3",
	About:  "a simulated program's next write, sync, connect or send blocks, while its other threads continue",
	OnlyGo: true,
	Works:  has[callStaller],
	Check:  needNodes,
	Takes:  func(Fault) Loss { return Presence },
	Inject: stallCalls,
}.with(form{"one", one}, form{"leader", leader})

// A callStaller is a cluster that can hold one call of a node. release reports whether there was such a call.
type callStaller interface {
	StallCall(id nodes.ID) (release func() bool, err error)
}

// stallCalls holds the next call at a call site in each target of f. The targets are not down, because they may still serve.
func stallCalls(_ context.Context, t Target, f Fault) (func(context.Context) error, Strike, error) {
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
	w := Strike{Nodes: ids, Took: len(ids) > 0, Why: why}
	missed := false
	w.late = func(w *Strike) {
		if missed && w.Took {
			w.Took, w.Why = false, "no thread of "+join(ids)+" wrote, connected or sent"
		}
	}
	return func(context.Context) error {
		missed = true
		for _, release := range releases {
			missed = !release() && missed
		}
		return nil
	}, w, errors.Join(errs...)
}
