package sdk

import (
	"fmt"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/errorcount"
	"faultlab/internal/plural"
	"faultlab/labs"
)

// This file judges the calls of a check that ended with an error.

// idleAfter is the time without a call after which a server may have closed the check's connection.
const idleAfter = 2 * time.Second

// callErrors holds the calls of a check that ended with an error.
type callErrors struct {
	calls       int             // with or without an error
	explained   []history.Event // by a fault, a start or a dead connection
	unexplained []history.Event
}

// withErrors changes a pass to unknown if the check had an error that no fault explains, even on only one node. Such an
// error may report a violation.
func (c Check) withErrors(h *history.History, r history.Result) history.Result {
	e := c.errorsIn(h)
	if r.Verdict == history.Fail || len(e.unexplained) == 0 {
		return r
	}
	first := e.unexplained[0]
	reason := fmt.Sprintf("the check ended with an error in %d of %s although no fault was active and the system had "+
		"recovered, first on %s at %s; the commonest error was %q", len(e.unexplained), plural.Count(e.calls, "call"),
		first.Node, history.Seconds(first.At), commonest(e.unexplained))
	if r.Verdict == history.Undetermined && !r.Chance {
		r.Reason += "; " + reason
		return r
	}
	return history.Doubted("%s; if that is a violation, make the check false, and if the check does not apply to the "+
		"node, make it true", reason)
}

// ExplainedErrors returns one warning for all errors of the checks that a fault or a start explains, if there are any.
func (cs Checks) ExplainedErrors(run *labs.Run) []labs.Warning {
	var all []history.Event
	for _, c := range cs.All {
		all = append(all, c.errorsIn(run.History).explained...)
	}
	if len(all) == 0 {
		return nil
	}
	return []labs.Warning{{
		Kind:   labs.WarningInformation,
		Clause: "checks had errors during a fault, a recovery or a start",
		Detail: fmt.Sprintf("%s, most often %q", plural.Count(len(all), "call"), commonest(all)),
		Cases:  len(all),
		Errors: new(countErrors(all)),
	}}
}

// errorsIn classifies the errors of the check. The first of consecutive errors on a node is explained if it may have used
// a dead connection.
func (c Check) errorsIn(h *history.History) (all callErrors) {
	var round []history.Event              // its calls so far, which all ended with an error
	var lastAnswer time.Duration           // the end of the last call without an error
	lastCall := map[string]time.Duration{} // by node: the end of its last call
	failedBefore := map[string]bool{}      // by node: that call ended with an error
	endRound := func() {
		if len(round) == 0 {
			return
		}
		start, end := round[0].At-round[0].Event.(Evaluation).Took, round[len(round)-1].At
		recovered := c.Recovered(h, start, end, lastAnswer)
		for _, call := range round {
			stale := start-lastCall[call.Node] >= idleAfter || lostConnections(h, start)
			if !recovered || stale && !failedBefore[call.Node] || c.Exempt != nil && c.Exempt(h, call.Node) {
				all.explained = append(all.explained, call)
			} else {
				all.unexplained = append(all.unexplained, call)
			}
			failedBefore[call.Node] = true
			lastCall[call.Node] = call.At
		}
		round = nil
	}
	for _, event := range h.Events {
		e, is := event.Event.(Evaluation)
		if !is || e.Message != c.Name || e.Altered || e.Exited {
			continue
		}
		all.calls++
		if !e.Hit {
			round = append(round, event)
		}
		if e.Hit || len(round) >= len(c.Nodes) {
			endRound()
		}
		if e.Hit {
			lastAnswer = event.At
			lastCall[event.Node] = event.At
			failedBefore[event.Node] = false
		}
	}
	endRound()
	return all
}

// lostConnections reports whether a fault before that time has ended connections without notifying their peers.
func lostConnections(h *history.History, before time.Duration) bool {
	return slices.ContainsFunc(h.Windows, func(w history.Window) bool {
		return w.Took && w.Kind == "half-open" && w.Start < before
	})
}

// countErrors counts the errors of calls that ended with one.
func countErrors(calls []history.Event) errorcount.Table {
	var errors errorcount.Counter
	for _, event := range calls {
		errors.Add(event.Node, event.Event.(Evaluation).Details)
	}
	return errors.Table()
}

// commonest returns the commonest error of calls that ended with one.
func commonest(calls []history.Event) string {
	const maxBytes = 160
	return cut(countErrors(calls).Overall()[0].Text, maxBytes)
}
