package labs

import (
	"maps"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/internal/warning"
	"faultlab/labs/internal/judging"
)

// This file collects the warnings of a run, and adds up those of a multi-seed run.

const (
	maxWarningText = 400 // runes of a clause or a detail
	warningsKept   = 200 // per Sum
)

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
	for _, find := range lab.Warnings {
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
	j.inconclusive(strings.Join(reasons[:min(len(reasons), maxNamed)], "; "))
}

// warningText returns the text as one line of bounded length.
func warningText(text string) string {
	runes := []rune(strings.Join(strings.Fields(text), " "))
	if len(runes) > maxWarningText {
		return string(runes[:maxWarningText]) + "..."
	}
	return string(runes)
}

// A summarizedEvent is an event of which a multi-seed run warns, unless its summary is "".
type summarizedEvent interface{ Summary() string }

// countedWarnings returns Sum.Warnings for this run alone.
func (run *Run) countedWarnings() map[string]int {
	all := map[string]int{}
	for _, w := range run.Warnings {
		if !w.IfAllRuns {
			all[w.Clause] = 1
		}
	}
	for _, e := range run.History.Events {
		event, is := e.Event.(summarizedEvent)
		if is && event.Summary() != "" {
			all[strings.TrimSpace(e.Node+" "+event.Summary())] = 1
		}
	}
	return all
}

// warningCases returns Sum.WarningCases for this run alone.
func (run *Run) warningCases() map[string]int {
	all := map[string]int{}
	for _, w := range run.Warnings {
		if w.Cases > 0 && !w.IfAllRuns {
			all[w.Clause] += w.Cases
		}
	}
	return all
}

// warningErrors returns Sum.WarningErrors for this run alone.
func (run *Run) warningErrors() map[string]ErrorCounts {
	all := map[string]ErrorCounts{}
	for _, w := range run.Warnings {
		if w.Errors != nil && !w.IfAllRuns {
			all[w.Clause] = all[w.Clause].Plus(*w.Errors)
		}
	}
	return all
}

// clauses returns the sorted clauses of the selected warnings.
func (run *Run) clauses(selects func(Warning) bool) (clauses []string) {
	for _, w := range run.Warnings {
		if selects(w) {
			clauses = append(clauses, w.Clause)
		}
	}
	return union(clauses, nil)
}

// addWarnings adds to s.Warnings. It keeps the first clauses in sorted order, so the order of the runs does not matter.
func (s *Sum) addWarnings(more map[string]int) {
	for clause, runs := range more {
		if s.Warnings == nil {
			s.Warnings = map[string]int{}
		}
		s.Warnings[clause] += runs
	}
	if len(s.Warnings) > warningsKept {
		for _, clause := range slices.Sorted(maps.Keys(s.Warnings))[warningsKept:] {
			delete(s.Warnings, clause)
		}
	}
}

// addWarningCases adds to s.WarningCases, for the clauses that s.Warnings has kept.
func (s *Sum) addWarningCases(more map[string]int) {
	for clause, cases := range more {
		if s.WarningCases == nil {
			s.WarningCases = map[string]int{}
		}
		s.WarningCases[clause] += cases
	}
	maps.DeleteFunc(s.WarningCases, func(clause string, _ int) bool { return s.Warnings[clause] == 0 })
}

// addWarningErrors adds to s.WarningErrors, for the clauses that s.Warnings has kept.
func (s *Sum) addWarningErrors(more map[string]ErrorCounts) {
	for clause, errors := range more {
		if s.WarningErrors == nil {
			s.WarningErrors = map[string]ErrorCounts{}
		}
		s.WarningErrors[clause] = s.WarningErrors[clause].Plus(errors)
	}
	maps.DeleteFunc(s.WarningErrors, func(clause string, _ ErrorCounts) bool { return s.Warnings[clause] == 0 })
}

// addCommonWarnings narrows s.CommonWarnings and s.CommonGaps to those of further runs. first says that s had no run before.
func (s *Sum) addCommonWarnings(warnings, gaps []string, first bool) {
	narrow := func(before, more []string) (common []string) {
		for _, clause := range more {
			if first || slices.Contains(before, clause) {
				common = append(common, clause)
			}
		}
		return common
	}
	s.CommonWarnings = narrow(s.CommonWarnings, warnings)
	s.CommonGaps = narrow(s.CommonGaps, gaps)
}
