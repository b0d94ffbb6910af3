package output

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/cmd/internal/escape"
	"faultlab/internal/plural"
	"faultlab/labs"
)

// activityLines describes how hard runs with the verdict v tested the system. It returns no lines unless they passed.
func activityLines(v history.Verdict, a *labs.Activity) (lines []string) {
	if v != history.Pass || a == nil {
		return nil
	}
	var events []string
	if a.LeaderChanges != nil {
		events = append(events, plural.Count(*a.LeaderChanges, "leader change"))
	}
	if a.Restarts > 0 {
		events = append(events, plural.Count(a.Restarts, "restart"))
	}
	if a.PowerLosses > 0 {
		text := fmt.Sprint(a.PowerLosses, " power loss")
		if a.PowerLosses > 1 {
			text += "es"
		}
		if a.DiscardedData != nil {
			text += fmt.Sprintf(" (%d discarded data)", *a.DiscardedData)
		}
		events = append(events, text)
	}
	if len(events) > 0 {
		lines = append(lines, "covered: "+strings.Join(events, ", "))
	}
	if ops := a.DuringFaults; ops.Asked > 0 {
		lines = append(lines,
			fmt.Sprintf("during faults: %d of %s succeeded", ops.OK, plural.Count(ops.Asked, "operation")))
	}
	if a.ReliedOnExt4 != "" {
		lines = append(lines, "relied on ext4: "+a.ReliedOnExt4+"; to test without ext4's guarantees, use --disk-model strict")
	}
	if len(a.LeftOut) > 0 {
		lines = append(lines, "not tried: "+strings.Join(a.LeftOut, ", "))
	}
	if len(a.UntriedOfAll) > 0 {
		lines = append(lines, "not injected, although in --nemesis all: "+strings.Join(a.UntriedOfAll, ", "))
	}
	others := slices.DeleteFunc(slices.Clone(a.Untried), func(name string) bool { return slices.Contains(a.UntriedOfAll, name) })
	var clauses []string
	if len(others) > 0 {
		clauses = append(clauses, "faults not tried: "+strings.Join(others, ", "))
	}
	const declare = "to test timeouts and 5xx replies, set x-lab.dependencies"
	switch {
	case a.NoDependencies && slices.Contains(a.Untried, "http"):
		clauses = append(clauses, declare)
	case a.NoDependencies: // containers do not support that fault
		clauses = append(clauses, declare+" and use --on sim")
	case len(others) > 0:
		clauses = append(clauses, "to try one, use --nemesis "+others[0])
	default:
		return lines
	}
	return append(lines, strings.Join(clauses, "; "))
}

// situationLines says how many situations passing runs have tried. It names them only if all is set, because a situation
// such as "power loss" can remain untried although other situations have injected the fault of that name.
func situationLines(v history.Verdict, a *labs.Activity, all bool) []string {
	if v != history.Pass || a == nil || len(a.Situations) == 0 {
		return nil
	}
	var tried, untried []string
	for _, s := range a.Situations {
		if s.Runs > 0 {
			tried = append(tried, s.Name)
		} else {
			untried = append(untried, s.Name)
		}
	}
	count := fmt.Sprintf("tried %d of %d combinations of faults", len(tried), len(a.Situations))
	lines := []string{count + "; --verbose lists them"}
	if all {
		lines = []string{count + ": " + cmp.Or(strings.Join(tried, "; "), "none")}
	}
	if all && len(untried) > 0 { // the line would otherwise deny the combinations that the subject cannot get
		lines = append(lines, "combinations not tried: "+strings.Join(untried, "; "))
	}
	if a.TimeBound {
		lines = append(lines, "not tried: long outages (fixed --time, no --long)")
	}
	return lines
}

func (p *printer) activity(v history.Verdict, a *labs.Activity, verbose bool) {
	for _, line := range append(situationLines(v, a, verbose), activityLines(v, a)...) {
		p.Text(line)
	}
}

func (p *markdownPage) activity(v history.Verdict, a *labs.Activity) {
	places := siteLines(v, a, false)
	for _, line := range slices.Concat(situationLines(v, a, false), activityLines(v, a), places[:min(len(places), 1)]) {
		p.Line("- " + escape.Markdown(line))
	}
}

// siteLines says at how many of the places that write to disk a set or a campaign crashed a node, and lists the others.
func siteLines(v history.Verdict, a *labs.Activity, all bool) []string {
	if a == nil || v != history.Pass && !all {
		return nil
	}
	crashed, others := a.Sites.Crashed()
	if crashed == 0 {
		return nil
	}
	lines := []string{fmt.Sprintf("crashed at %d of %d places that write to disk", crashed, crashed+len(others))}
	for i, site := range others {
		if i == maxExplained && !all {
			return append(lines, fmt.Sprintf("and %d more, see --verbose", len(others)-i))
		}
		line := "not crashed at " + site.String()
		if site.Calls == 0 {
			line += " (only before the faults)"
		}
		lines = append(lines, line)
	}
	return lines
}

func (p *printer) sites(v history.Verdict, a *labs.Activity, verbose bool) {
	for _, line := range siteLines(v, a, verbose) {
		p.Text(line)
	}
}

// skippedLines returns the lines about the faults and options that runs of a set or a campaign left out.
func skippedLines(skipped []string, all bool) (lines []string) {
	for i, why := range skipped {
		if i == maxExplained && !all {
			return append(lines, fmt.Sprintf("and %d more, see --verbose", len(skipped)-i))
		}
		lines = append(lines, "skipped in some runs: "+why)
	}
	return lines
}

func (p *printer) setNotes(skipped []string, warnings setWarnings, verbose bool) {
	limit := maxWarnings
	if verbose {
		limit = 0
	}
	for _, line := range append(skippedLines(skipped, verbose), warnings.lines(limit)...) {
		p.Text(line)
	}
}

func (p *markdownPage) setNotes(skipped []string, warnings setWarnings) {
	for _, line := range append(skippedLines(skipped, false), warnings.lines(maxMarkdownWarnings)...) {
		p.Line("- " + escape.Markdown(line))
	}
}
