package labs

import (
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/internal/cause"
	"faultlab/internal/errorcount"
	"faultlab/internal/warning"
	"faultlab/labs/internal/judging"
)

// This file collects the warnings of a run.

const maxWarningText = 400 // runes of a clause or a detail

// A WarningKind decides how a [Warning] affects the verdict.
type WarningKind = warning.Kind

// The kinds of warning. The zero value is WarningInconclusive.
const (
	WarningInconclusive = warning.Inconclusive // a violation may be hidden, so the run is unknown
	WarningGap          = warning.Gap          // a set of 20 or more runs is unknown if all of them have the warning
	WarningInformation  = warning.Information  // no violation can be hidden
)

// A Warning names something that no check judges.
type Warning struct {
	Kind   WarningKind
	Clause string // the same for all seeds, so that a multi-seed run can count the runs that have it
	Detail string // about one run; may be empty
	Cases  int    // how often it applies in the run, if a multi-seed run should add that up; otherwise 0

	// Errors counts the errors of the cases, so that a multi-seed run can quote the commonest. It may be nil.
	Errors *ErrorCounts

	// IfAllRuns means that a multi-seed run reports the warning only if each of its runs has it.
	IfAllRuns bool
}

// String returns the clause, followed by the detail.
func (w Warning) String() string {
	if w.Detail == "" {
		return w.Clause
	}
	return w.Clause + ": " + w.Detail
}

// collectWarnings sets Run.Warnings, after the guarantees were judged.
func (run *Run) collectWarnings(lab Lab) {
	run.Warnings = nil
	if run.History == nil {
		return
	}
	add := func(w Warning) {
		w.Clause, w.Detail = warningText(w.Clause), warningText(w.Detail)
		if !slices.Contains(run.Warnings, w) {
			run.Warnings = append(run.Warnings, w)
		}
	}
	for _, j := range run.Judged {
		for _, clause := range judging.Warnings(j.Evidence) {
			add(Warning{Kind: WarningInformation, Clause: clause})
		}
	}
	for _, find := range lab.Gaps.Warnings {
		for _, w := range find(run) {
			add(w)
		}
	}
}

// judgeWarnings objects to each warning that may hide a violation, unless the run has failed.
func (j *judgment) judgeWarnings() {
	run := j.run
	if run.Verdict == history.Fail {
		return
	}
	var reasons []string
	for _, w := range run.Warnings {
		if w.Kind == WarningInconclusive {
			reasons = append(reasons, w.String())
		}
	}
	for _, e := range run.History.Events {
		if w, is := e.Event.(warning.Event); is && w.WarningKind() == WarningInconclusive {
			reasons = appendNew(reasons, warningText(e.Node+" "+w.Warning()))
		}
	}
	for _, call := range run.UnsupportedCalls {
		if call.Critical && !run.Doubted() {
			reasons = append(reasons, call.String()+", so the run did not test how it stores data on Linux; use a real kernel")
		}
	}
	j.object(cause.Untested, strings.Join(reasons[:min(len(reasons), maxNamed)], "; "))
}

// warningText returns the text as one line of bounded length.
func warningText(text string) string {
	runes := []rune(strings.Join(strings.Fields(text), " "))
	if len(runes) > maxWarningText {
		return string(runes[:maxWarningText]) + "..."
	}
	return string(runes)
}

// ErrorCounts lists the commonest errors that clients got from each node. Each entry has the fields Node, Text and Times,
// and Varied if it stands for several similar texts.
type ErrorCounts = errorcount.Table

// maxNamed is the number of guarantees or warnings that a clause of a reason names.
const maxNamed = 3

// appendNew appends the values that the list does not have yet.
func appendNew[T comparable](list []T, values ...T) []T {
	for _, v := range values {
		if !slices.Contains(list, v) {
			list = append(list, v)
		}
	}
	return list
}
