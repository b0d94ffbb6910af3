package cli

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"faultlab/cmd/internal/regression"
	"faultlab/cmd/internal/store"
	"faultlab/labs"
)

// This file keeps an open regression of --known from hiding other bugs after its own bug is fixed.

// unfixedFailures returns the known failures without those of the files that hold now. The files run on the system
// that the flags of lab run select.
func (a *app) unfixedFailures(ctx context.Context, known labs.Known, run runFlags, st store.Store) labs.Known {
	f := &regressFlags{set: run.Set, hostAccess: run.HostAccess, store: st}
	f.output.Quiet = true
	overrides := withoutEmpty(map[string]string{"bug": run.Bug, "bin": run.Bin, "image": run.Image})
	fixed := map[string]bool{}
	return slices.DeleteFunc(known, func(failure labs.KnownFailure) bool {
		name := failure.Source
		if _, tried := fixed[name]; !tried {
			fixed[name] = a.holdsNow(ctx, name, overrides, f)
		}
		return fixed[name]
	})
}

// holdsNow runs an open regression until its first failure, and reports whether it holds. A file that cannot run does
// not hold.
func (a *app) holdsNow(ctx context.Context, name string, overrides map[string]string, f *regressFlags) bool {
	result, err := a.runUntilFailure(ctx, name, overrides, f)
	switch {
	case ctx.Err() != nil:
		return false
	case err != nil:
		a.warn(fmt.Sprintf("--known uses %s, although it cannot run the file: %s", name, err))
		return false
	case result.Held():
		a.warn(fmt.Sprintf("--known skips %s, which now passes; remove its field open", name))
	}
	return result.Held()
}

// runUntilFailure runs a regression, and saves no run. The result is empty if the file only lists signatures.
func (a *app) runUntilFailure(ctx context.Context, name string, overrides map[string]string,
	f *regressFlags) (none regression.Result, err error) {
	file, err := regression.Read(name)
	if err != nil || file.Faults == nil && len(maps.Collect(file.Flags())) == 0 {
		return none, err
	}
	r, err := a.checkedRegression(ctx, name, overrides, f)
	if err != nil {
		return none, err
	}
	r.untilFailure = true
	if r.goTest != nil {
		return a.runGoRegression(ctx, name, r, f)
	}
	return a.runRegression(ctx, name, r, f.overridesFor(r, overrides), f.store, &f.output)
}
