package cli

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"faultlab/checker/history"
	"faultlab/cmd/internal/regression"
	"faultlab/internal/errorcount"
	"faultlab/internal/plural"
	"faultlab/labs"
)

// This file counts the runs of a lab's regression that were decided.

// isDecided reports whether a run of a set could have violated the file's guarantee, and did not.
func isDecided(r *regression.File, lab labs.Lab, set *labs.Set, l labs.Line) bool {
	id := r.ID()
	assertion, asserted := lab.Assertion(id)
	unreported := asserted && !assertion.Once // a program does not report an assertion that it never reaches
	aboutAll := id == "" && len(r.Signature) == 0 && !r.LoadHasFailed()
	alone := labs.Set{Guarantees: set.Guarantees, Runs: []labs.Line{l}}
	if unreported || aboutAll {
		return (l.Verdict == history.Pass || l.Excused) && alone.Upheld("") > 0
	}
	scarce := l.Of(id, history.Undetermined) != ""
	return alone.Upheld(id) > 0 && (!scarce || r.LoadHasFailed())
}

// countRuns counts the decided runs of a set, and says why the first other run was undecided. unjudged has, by seed,
// the reasons of the file's guarantee in the runs in which it did not pass, or else the faults that had no effect.
func countRuns(r *regression.File, lab labs.Lab, set *labs.Set, unjudged map[uint64]string) regression.Runs {
	runs := regression.Runs{Done: len(set.Runs)}
	for _, l := range set.Runs {
		if isDecided(r, lab, set, l) {
			runs.Decided++
		} else if runs.Why == "" {
			runs.Why = cmp.Or(l.Reason, unjudged[l.Seed], l.Why())
		}
	}
	id := r.ID()
	at := slices.IndexFunc(set.Guarantees, func(c labs.Count) bool { return c.ID == id })
	switch {
	case at >= 0 && set.Guarantees[at].Tier == labs.TierAdvisory:
		runs.Suspect = fmt.Sprintf("%s is advisory with the selected checks, so its failure would not count; "+
			"select it, or change promise in the file", id)
	case id == "" || at >= 0:
	case lab.Internal.Assertions == nil:
		runs.Why = fmt.Sprintf("lab %s has no guarantee or check %s", lab.Name, id)
	case runs.Decided == 0:
		runs.Why = fmt.Sprintf("no run reached %s; an assertion gets another id when its message changes", id)
	}
	return runs
}

// noteWarnings adds the most frequent warnings of a regression's runs to its result. It omits the warnings about the
// set-up, which lab run has, and which would be the same for all files.
func noteWarnings(t *regression.Result, sum *labs.Sum) {
	const most = 3
	clauses := slices.SortedFunc(maps.Keys(sum.Warnings), func(a, b string) int {
		return cmp.Or(cmp.Compare(sum.Warnings[b], sum.Warnings[a]), cmp.Compare(a, b))
	})
	for _, clause := range clauses[:min(len(clauses), most)] {
		runs := plural.Count(sum.Warnings[clause], "run")
		t.AddNote(fmt.Sprintf("warning: in %s, %s%s", runs, clause, errorcount.MostOften(sum.WarningErrors[clause])))
	}
	if len(clauses) > most {
		t.AddNote(plural.Count(len(clauses)-most, "further warning"))
	}
}

// requiringGuarantees returns a value of --check that selects the same checks, but with which a run that lacks samples
// for a guarantee is unknown. Such a run may be unable to show the bug.
func requiringGuarantees(check []string) []string {
	if len(check) == 0 {
		check = []string{labs.CheckDefault}
	}
	if slices.Contains(check, labs.CheckDefault) && !slices.Contains(check, labs.CheckGuarantees) {
		return append(slices.Clip(check), labs.CheckGuarantees)
	}
	return check
}
