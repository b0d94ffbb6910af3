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

// This file keeps an open regression of --known from hiding other bugs if it no longer shows its own bug.

// unfixedFailures returns the known failures of the files that still show their bugs. The files run on the system that
// the flags of lab run select.
func (a *app) unfixedFailures(ctx context.Context, known labs.Known, run runFlags, st store.Store) labs.Known {
	f := &regressFlags{set: run.Set, hostAccess: run.HostAccess, store: st}
	f.output.Quiet = true
	overrides := withoutEmpty(map[string]string{"bug": run.Bug, "bin": run.Bin, "image": run.Image})
	fixed := map[string]bool{}
	return slices.DeleteFunc(known, func(failure labs.KnownFailure) bool {
		name := failure.Source
		if _, tried := fixed[name]; !tried {
			fixed[name] = !a.stillFails(ctx, name, overrides, f)
		}
		return fixed[name]
	})
}

// stillFails reports whether an open regression fails as its file expects. A file that only lists signatures has no run,
// so stillFails returns true for that file.
func (a *app) stillFails(ctx context.Context, name string, overrides map[string]string, f *regressFlags) bool {
	var result regression.Result
	file, err := regression.Read(name)
	if err == nil && file.Faults == nil && len(maps.Collect(file.Flags())) == 0 {
		return true
	}
	if err == nil {
		result, err = a.runUntilFailure(ctx, name, overrides, f)
	}
	switch {
	case ctx.Err() != nil:
	case err != nil:
		a.warn(fmt.Sprintf("--known skips %s, which cannot run: %s", name, err))
	case result.Outcome == regression.BreaksStill:
		return true
	case result.Held():
		a.warn(fmt.Sprintf("--known skips %s, which now passes; remove its field open", name))
	default:
		a.warn(fmt.Sprintf("--known skips %s, which did not fail as it expects: %s", name, result.Reason))
	}
	return false
}

// excusesNothing is the format of the warning about an open file without a usable signature.
const excusesNothing = "--known skips %s, which has no signature that identifies a failure; lab regress prints the signatures"

// runUntilFailure runs a regression, and saves no run.
func (a *app) runUntilFailure(ctx context.Context, name string, overrides map[string]string,
	f *regressFlags) (none regression.Result, err error) {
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
