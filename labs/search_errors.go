package labs

import (
	"slices"

	"faultlab/checker/history"
	"faultlab/internal/errorcount"
	"faultlab/nodes/wire"
)

// errorCounts returns the errors of the whole run, if they may explain its verdict: the run is unknown, or it violates a
// guarantee of availability or recovery. Timeouts alone explain nothing, so at least one reply must be an error.
func (run *Run) errorCounts() ErrorCounts {
	unavailable := func(j Judged) bool { return j.Liveness || j.Recovery }
	if run.Verdict != history.Undetermined && !slices.ContainsFunc(run.Violations(), unavailable) {
		return nil
	}
	failures := slices.DeleteFunc(run.unsuccessful(), func(op *history.Op) bool {
		// These replies report the state of the data, such as an empty account, and not a problem of the node.
		e, isError := op.Out.(wire.Error)
		refused := op.Outcome == history.Failed && op.Out != nil && !isError
		return refused || e.Code == wire.KeyNotFound || e.Code == wire.KeyExists || e.Code == wire.Precondition
	})
	if !slices.ContainsFunc(failures, errorcount.IsError) {
		return nil
	}
	return ErrorCounts{}.Plus(errorcount.Of(failures))
}
