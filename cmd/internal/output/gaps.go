package output

import (
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/cmd/internal/escape"
	"faultlab/cmd/internal/junit"
	"faultlab/internal/spelling"
	"faultlab/labs"
)

// gaps are the parts of a test that a pass left out. For a compose file, they include the unjudged checks of any tier and
// with any verdict, because the user has declared those checks.
type gaps struct {
	unjudged []row    // checks that no run judged
	faults   []string // that were scheduled and hit nothing
}

// gapsOf returns the gaps of a result with the verdict v. unjudged has all checks that no run judged.
func gapsOf(v history.Verdict, services bool, unjudged []row, missed []string) (g gaps) {
	if v == history.Pass {
		g = gaps{ofTier(unjudged, labs.TierGuarantee), missed}
	}
	if services {
		g.unjudged = unjudged
	}
	return g
}

func (r Run) gaps() gaps {
	unjudged := slices.DeleteFunc(runRows(r.Run), func(r row) bool { return r.verdict != history.NotJudged })
	return gapsOf(r.Run.Verdict, r.Run.Traits().Services, unjudged, r.Run.MissedFaults())
}

func (r Set) gaps() gaps {
	if r.Set.Sum == nil {
		return gaps{}
	}
	return gapsOf(r.Set.Verdict, r.Set.Traits().Services, neverJudged(r.Set.Guarantees), r.Set.Sum.MissedFaults())
}

func (r campaignResult) gaps() gaps {
	return gapsOf(r.Verdict, r.Services, neverJudged(r.Guarantees), r.MissedFaults)
}

func neverJudged(counts []labs.Count) (rows []row) {
	for _, c := range counts {
		if c.Judged() == 0 && c.WhyNotJudged != "" && !c.Unmet() { // an unmet guarantee is reported as unknown
			rows = append(rows, row{id: c.ID, name: c.Name, tier: c.Tier, reason: c.WhyNotJudged})
		}
	}
	return rows
}

// withoutGuarantees returns the gaps that the table of results lacks without --verbose.
func (g gaps) withoutGuarantees() gaps {
	g.unjudged = slices.DeleteFunc(slices.Clone(g.unjudged), func(r row) bool { return r.tier == labs.TierGuarantee })
	return g
}

// lines returns a line for each distinct reason, and one for the faults.
func (g gaps) lines() (lines []string) {
	var reasons []string
	names := map[string][]string{}
	for _, r := range g.unjudged {
		if names[r.reason] == nil {
			reasons = append(reasons, r.reason)
		}
		names[r.reason] = append(names[r.reason], spelling.Guarantee(r.id, r.name))
	}
	for _, reason := range reasons {
		lines = append(lines, strings.Join(names[reason], ", ")+" not judged: "+reason)
	}
	if len(g.faults) > 0 {
		lines = append(lines, "faults that hit nothing: "+strings.Join(g.faults, ", "))
	}
	return lines
}

// others returns the rows of the results table that g does not list.
func (g gaps) others(rows []row) []row {
	return slices.DeleteFunc(slices.Clone(rows), func(r row) bool {
		return slices.ContainsFunc(g.unjudged, func(listed row) bool { return listed.id == r.id })
	})
}

func (p *printer) gaps(g gaps) {
	for _, line := range g.lines() {
		p.Text(line)
	}
}

func (p *markdownPage) gaps(g gaps) {
	for _, line := range g.lines() {
		p.Line("- " + escape.Markdown(line))
	}
}

// logGaps prints the gaps in the log of a CI job.
func (p *printer) logGaps(where string, g gaps) {
	for _, line := range g.lines() {
		p.Line(where + ": " + escape.Line(line))
	}
}

// addMissedFaults adds a skipped case for each fault that hit nothing.
func addMissedFaults(s *junit.Suite, class string, g gaps) {
	for _, name := range g.faults {
		s.Add(class, "fault "+name, history.NotJudged, "it was scheduled and hit nothing", "")
	}
}
