package workload

import (
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/nemesis"
	"faultlab/nodes/cluster/docker"
)

// This file decides whether a system had recovered when a check of the client ended with an error.

// steadyFor is how long all operations must have succeeded after a fault before the system counts as recovered.
const steadyFor = 2 * time.Second

// Recovered reports whether no fault was active during a call of a check, and the system had recovered from all earlier
// faults. The call lasted from start to end. lastAnswer is the end of the check's last call without an error, or 0.
//
// A system has recovered from a fault after c.RecoverWithin, or as soon as its operations succeed steadily. The
// operations may not use a service that the check reads. After a service has started, only an answer of the check
// therefore shortens that time.
func (c Config) Recovered(h *history.History, start, end, lastAnswer time.Duration) bool {
	for _, w := range slices.Concat(disturbances(h), starts(h)) {
		if w.Start > end || start >= w.End+c.RecoverWithin {
			continue
		}
		if mayRestart(w) && lastAnswer <= w.End || !steady(h, w.End, start, end) {
			return false
		}
	}
	return true
}

// starts returns a window for the start of the run, and for each exit of a service until its restart.
func starts(h *history.History) []history.Window {
	all := []history.Window{{}}
	for _, e := range h.Events {
		exited, is := e.Event.(docker.Exited)
		if is && exited.Restarts {
			all = append(all, history.Window{Start: e.At, End: e.At + exited.Delay})
		}
	}
	return all
}

// mayRestart reports whether a service may start at the end of a window. Starts, repairs and calls have no kind.
func mayRestart(w history.Window) bool {
	return w.Kind == "" || w.Kind == nemesis.Custom || len(w.Down) > 0 && w.Kind != "pause"
}

// steady reports whether the operations showed a recovery from a fault that ended at healed: one has succeeded since,
// and none was unsuccessful from steadyFor before start until end.
func steady(h *history.History, healed, start, end time.Duration) (succeeded bool) {
	if start < healed+steadyFor {
		return false
	}
	for i := range h.Ops {
		op := &h.Ops[i]
		if !answered(op) && op.Call <= end && op.Return > start-steadyFor {
			return false
		}
		succeeded = succeeded || served(op) && op.Call >= healed && op.Return <= start
	}
	return succeeded
}
