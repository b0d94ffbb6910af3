package sdk

import (
	"fmt"
	"regexp"
	"slices"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/errorcount"
	"faultlab/labs/internal/judging"
)

// This file judges the calls of a check that ended with an error.

// idleAfter is the time without a call after which a server may have closed the check's connection.
const idleAfter = 2 * time.Second

// withErrors adds the commonest error of the check to its result. A pass becomes unknown if the check was not
// evaluated although the system had recovered.
func (c Check) withErrors(h *history.History, r history.Result) history.Result {
	var all []history.Event
	calls := 0
	for _, event := range h.Events {
		e, is := event.Event.(Evaluation)
		if !is || e.Message != c.Name {
			continue
		}
		calls++
		if !e.Hit {
			all = append(all, event)
		}
	}
	if len(all) == 0 || r.Verdict == history.Fail {
		return r
	}
	if r.Verdict == history.Pass {
		if missed := c.unexplained(h); len(missed) > 0 {
			r = history.Doubted("the check ended with an error in %s although no fault was active and the system had "+
				"recovered, first at %s; the commonest error was %q; if that is a violation, make the check false",
				judging.Count(len(missed), "call"), history.Seconds(missed[0].At), commonest(missed))
		}
	}
	text := commonest(all)
	general := withoutNumbers(text)
	detail := fmt.Sprintf("%d of %s ended with an error", len(all), judging.Count(calls, "call"))
	if general != text {
		detail += fmt.Sprintf(", such as %q", text)
	}
	clause := fmt.Sprintf("the check %s had the error %q", Name(c.Name), general)
	r.Evidence = judging.WithDetailedWarning(r.Evidence, clause, detail)
	return r
}

// unexplained returns the calls of the rounds in which no node answered the check although the system had recovered.
// It omits the first of consecutive such rounds if that round may have used a dead connection.
func (c Check) unexplained(h *history.History) (all []history.Event) {
	var round []history.Event              // its calls so far, which all ended with an error
	var lastAnswer, lastCall time.Duration // the ends of the last call without an error, and of the last round
	failedBefore := false                  // no node answered in the last round
	for _, event := range h.Events {
		e, is := event.Event.(Evaluation)
		if !is || e.Message != c.Name {
			continue
		}
		if e.Hit {
			lastAnswer, lastCall = event.At, event.At
			round = nil
			failedBefore = false
			continue
		}
		round = append(round, event)
		if len(round) < c.Nodes {
			continue
		}
		start := round[0].At - round[0].Event.(Evaluation).Took
		stale := !failedBefore && (start-lastCall >= idleAfter || lostConnections(h, start))
		if !stale && c.Recovered(h, start, event.At, lastAnswer) {
			all = append(all, round...)
		}
		lastCall = event.At
		round = nil
		failedBefore = true
	}
	return all
}

// lostConnections reports whether a fault before that time has ended connections without notifying their peers.
func lostConnections(h *history.History, before time.Duration) bool {
	return slices.ContainsFunc(h.Windows, func(w history.Window) bool {
		return w.Took && w.Kind == "half-open" && w.Start < before
	})
}

// commonest returns the commonest error of calls that ended with one.
func commonest(calls []history.Event) string {
	const maxBytes = 160
	var errors errorcount.Counter
	for _, event := range calls {
		errors.Add(event.Node, event.Event.(Evaluation).Details)
	}
	return cut(errors.Table().Overall()[0].Text, maxBytes)
}

var (
	number     = regexp.MustCompile(`\b(?:\d+|[0-9a-f]{8,})(?:[.-][0-9a-f]+)*\b`) // or an address, or a hexadecimal id
	httpStatus = regexp.MustCompile(`^[45]\d\d$`)
)

// withoutNumbers replaces the numbers of an error with N, so that a set can count the error across seeds. It keeps the
// numbers that may be an HTTP status.
func withoutNumbers(text string) string {
	return number.ReplaceAllStringFunc(text, func(n string) string {
		if httpStatus.MatchString(n) {
			return n
		}
		return "N"
	})
}
