package workload

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/plural"
	"faultlab/labs"
	"faultlab/labs/internal/judging"
	"faultlab/nemesis"
	"faultlab/nodes"
)

// untested is labs.Lab.Gaps.Untested. It finds runs whose operations did not reach the nodes that the faults targeted.
func (d definition) untested(s settings, run *labs.Run) string {
	if run.Verdict == history.Fail { // the violation may be the cause, and the remedies would mislead
		return ""
	}
	return cmp.Or(d.servedByNoNode(s, run), unknownWithoutFaults(s, run.History), errorHidesLoss(run.History))
}

// servedByNoNode returns a reason if writes succeeded while every node was down. Reads do not count, because a read
// that waits for a value may correctly return none.
func (d definition) servedByNoNode(s settings, run *labs.Run) string {
	graceful := slices.ContainsFunc(run.Schedule, func(f nemesis.Fault) bool { return f.Graceful })
	var down []history.Window // the faults that keep their targets down from start to end
	for _, w := range faults(run.History) {
		if w.Kind == "kill" && !graceful || w.Kind == "pause" || w.Kind == "power-loss" || w.Kind == "wipe" {
			down = append(down, w.Surely())
		}
	}
	var found []*history.Op
	for i := range run.History.Ops {
		op := &run.History.Ops[i]
		up := func(id nodes.ID) bool {
			return !slices.ContainsFunc(down, func(w history.Window) bool {
				return w.Start < op.Call && op.Return < w.End && slices.Contains(w.Down, string(id))
			})
		}
		if served(op) && !isState(op) && d.class(op.In) == writes && !slices.ContainsFunc(s.Nodes, up) {
			found = append(found, op)
		}
	}
	if len(found) == 0 {
		return ""
	}
	return fmt.Sprintf("%s succeeded while every node was down, the first (#%d) at %s; make the client connect to its "+
		"argument node and report errors, and list the services that it uses in x-lab.nodes",
		plural.Count(len(found), "write"), found[0].Index, judging.Seconds(found[0].Return))
}

// unknownWithoutFaults returns a reason if more than 20% of the operations had an unknown outcome at times that no
// fault explains. A fault explains them until the time for recovery is over.
func unknownWithoutFaults(s settings, h *history.History) string {
	const (
		leastOps = 50
		probes   = 10 // per node, the operations in which the router learns that a replica rejects writes
	)
	disturbed := disturbances(h)
	total, affected := 0, map[string]bool{} // affected has the nodes with an unknown outcome
	var unknown []*history.Op
	for i := range h.Ops {
		op := &h.Ops[i]
		explains := func(w history.Window) bool { return w.Start <= op.Return && op.Call < w.End+s.RecoverWithin }
		if op.Phase == history.Final || isState(op) || slices.ContainsFunc(disturbed, explains) {
			continue
		}
		if total++; op.Outcome == history.Unknown {
			unknown = append(unknown, op)
			affected[op.Node] = true
		}
	}
	if total < leastOps || 5*(len(unknown)-probes*len(affected)) <= total {
		return ""
	}
	names := slices.Sorted(maps.Keys(affected))
	return fmt.Sprintf("%d of %d operations had an unknown outcome without any fault, on %s; list only the services "+
		"that serve operations in x-lab.nodes, and make the client report a rejection as a definite failure%s",
		len(unknown), total, judging.List(names), errorsOf(unknown))
}

// disturbances returns the periods in which the system need not serve requests: the faults that took effect, the
// calls of their client functions, and the outages that a repair ended.
// A fault with a permanent action lasts until the end, because only a later fault may
// make up for it. An undo that fails does not prolong its fault, because a stuck system makes it fail.
func disturbances(h *history.History) (all []history.Window) {
	var calls []history.Window
	for _, w := range h.Windows {
		if w.Took = w.Felt().Took || w.Failed; w.Took {
			if w.Backoff > 0 {
				w.Healing = w.Surely().End
				w.End += w.Backoff
			}
			if len(w.Permanent) > 0 {
				w.End = max(w.End, h.End)
			}
			all = append(all, w)
		}
	}
	for _, e := range h.Events {
		call, ok := e.Event.(labs.AdminCall)
		if ok && (call.Error == "" || !call.Definite && anyContains(all, call.Called)) {
			calls = append(calls, history.Window{Start: call.Called, End: e.At, Took: true})
		}
	}
	return slices.Concat(all, calls, repairs(h))
}

// anyContains reports whether one of the windows contains a time.
func anyContains(windows []history.Window, at time.Duration) bool {
	return slices.ContainsFunc(windows, func(w history.Window) bool { return w.Start <= at && at <= w.End })
}
