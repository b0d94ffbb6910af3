package labs

import (
	"maps"
	"slices"
	"strings"
)

// This file adds up the warnings of a set's runs.

const warningsKept = 200 // per Sum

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
