package labs

import "context"

// This file supports searches that perform many runs and check each run only for one particular violation.

// Attempt performs a run and reports whether it violates the guarantee with the given id; see [Run.Has]. It is cheaper
// than [Do], because it judges no other guarantee. If ctx ends, Attempt returns the context's error.
func Attempt(ctx context.Context, lab Lab, o Options, id string) (has bool, err error) {
	run, err := AttemptRun(ctx, lab, o, id)
	return err == nil && run.Has(id), err
}

// AttemptRun is like [Attempt], but returns the run. Only the guarantee with the given id is judged in it.
func AttemptRun(ctx context.Context, lab Lab, o Options, id string) (run *Run, err error) {
	defer Recover(&err)
	o.Record.Brief, o.focus = true, &focus{id: id, verdictOnly: true}
	run, err = Do(ctx, lab, o)
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	return run, err
}
