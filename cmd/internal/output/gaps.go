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

// gaps are the parts of a test that a pass left out. Any other verdict has no gaps.
type gaps struct {
	unjudged []row    // guarantees, of which only the id, the name and the reason are set
	faults   []string // that were scheduled and hit nothing
}

func (r Run) gaps() (g gaps) {
	if r.Run.Verdict != history.Pass {
		return g
	}
	for _, j := range r.Run.Judged {
		if j.Tier == labs.TierGuarantee && j.Verdict == history.NotJudged {
			g.unjudged = append(g.unjudged, row{id: j.ID, name: j.Name, reason: j.Reason})
		}
	}
	g.faults = r.Run.MissedFaults()
	return g
}

func (r Set) gaps() gaps {
	if r.Set.Sum == nil {
		return gaps{}
	}
	return countedGaps(r.Set.Verdict, r.Set.Guarantees, r.Set.Sum.MissedFaults())
}

func (r campaignResult) gaps() gaps { return countedGaps(r.Verdict, r.Guarantees, r.MissedFaults) }

func countedGaps(v history.Verdict, counts []labs.Count, missed []string) (g gaps) {
	if v != history.Pass {
		return g
	}
	for _, c := range counts {
		if c.Tier == labs.TierGuarantee && c.Judged() == 0 && c.WhyNotJudged != "" {
			g.unjudged = append(g.unjudged, row{id: c.ID, name: c.Name, reason: c.WhyNotJudged})
		}
	}
	g.faults = missed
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
