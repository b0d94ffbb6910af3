package labs

import (
	"cmp"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/internal/spelling"
)

// This file adds up the assertions of a set's runs; see [Assertions].

// An asserted value records the verdict that one run gave an assertion.
type asserted struct {
	Count   // without counts
	verdict history.Verdict
}

// countOf returns the initial [Count] of a guarantee, with no verdicts counted yet.
func countOf(g Guarantee) Count {
	return Count{ID: g.ID, Name: g.Name, Statement: g.Statement, Tier: g.Tier, Asserted: g.Asserted, Once: g.Once}
}

// addAssertions appends the assertions that any run reported to the guarantees of s, and extends each run's verdicts to
// match. An assertion counts as not judged in a run that did not report it.
func (s *Set) addAssertions() {
	known := map[string]bool{}
	var all []Count
	for _, line := range s.Runs {
		for id, a := range line.asserted {
			if !known[id] {
				known[id], all = true, append(all, a.Count)
			}
		}
	}
	slices.SortFunc(all, func(a, b Count) int { return cmp.Or(strings.Compare(a.Name, b.Name), strings.Compare(a.ID, b.ID)) })
	s.Guarantees = append(s.Guarantees, all...)
	for i := range s.Runs {
		line := &s.Runs[i]
		for _, c := range all {
			line.verdicts, line.could = append(line.verdicts, line.asserted[c.ID].verdict), append(line.could, false)
		}
		line.asserted = nil
	}
}

// withAssertionsOf returns the per-guarantee totals of s, extended by the assertions that occur only in the other Sum.
func (s *Sum) withAssertionsOf(other *Sum) []Part {
	parts := slices.Clone(s.Guarantees)
	for _, p := range other.Guarantees {
		if p.Asserted && !slices.ContainsFunc(s.Guarantees, func(own Part) bool { return own.ID == p.ID }) {
			p.Pass, p.Fail, p.Unknown, p.NotJudged, p.Chance = 0, 0, 0, s.Runs, 0
			parts = append(parts, p)
		}
	}
	if first := slices.IndexFunc(parts, func(p Part) bool { return p.Asserted }); first >= 0 {
		slices.SortFunc(parts[first:], func(a, b Part) int { return cmp.Or(strings.Compare(a.Name, b.Name), strings.Compare(a.ID, b.ID)) })
	}
	return parts
}

// Unmet reports whether the guarantee must hold for at least one seed of a multi-seed run, but has neither passed nor
// failed for any seed.
func (c Count) Unmet() bool { return c.Once && c.Tier != TierAdvisory && c.Pass+c.Fail == 0 }

// unmet returns the reason why a multi-seed run is unknown because of unmet guarantees (see [Count.Unmet]), or "" if
// there are none.
func unmet(parts []Part) string {
	var names []string
	for _, p := range parts {
		if p.counted(Guarantee{}).Unmet() {
			names = append(names, spelling.Guarantee(p.ID, p.Name))
		}
	}
	if len(names) == 0 {
		return ""
	}
	return spelling.First(maxNamed, names) + " held in no run (use more --seeds or a longer --time)"
}
