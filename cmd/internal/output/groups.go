package output

import (
	"fmt"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/cmd/internal/escape"
	"faultlab/cmd/internal/phrase"
	"faultlab/internal/plural"
	"faultlab/labs"
)

// This file prints the groups of a multi-seed run or a campaign; see [labs.Group].

// groups is like [labs.Set.Groups], and adds the commands of the cheapest runs.
func (r Set) groups() (groups []labs.Group, of []int) {
	groups, of = r.Set.Groups()
	for _, g := range groups {
		if g.Cheapest != nil {
			g.Cheapest.Command = r.Command(g.Cheapest.Seed)
		}
	}
	return groups, of
}

// groupTitle returns the title of a group of runs with the same cause: the name of the guarantee, or "the run as a
// whole".
func groupTitle(g labs.Group) string {
	if g.ID == "" {
		return "the run as a whole"
	}
	return g.ID + " " + g.Name
}

// describeGroup describes a group of runs with the same cause: the number of runs, their seeds, and the reason.
func describeGroup(g labs.Group, runs int) string {
	also := ""
	if n := len(g.Also); n > 0 {
		also = " (some also for " + plural.Count(n, "other check") + ")"
	}
	return fmt.Sprintf("%d of %s, with %s%s%s",
		g.Runs, plural.Count(runs, "run"), groupSeeds(g), also, phrase.Colon(g.Reason))
}

// groupSeeds returns "seed 1" or "seeds 1, 2, 3, 4, 5 and 7 more".
func groupSeeds(g labs.Group) string {
	listed := g.Seeds[:min(len(g.Seeds), maxSeedsExplained)]
	switch more := g.Runs - len(listed); {
	case more > 0:
		return fmt.Sprintf("seeds %s and %d more", labs.Seeds(listed), more)
	case g.Runs == 1:
		return "seed " + labs.Seeds(listed)
	}
	return "seeds " + labs.Seeds(listed)
}

// groupVerdict returns the verdict of a group, with the reason why it does not count, if any.
func groupVerdict(g labs.Group) string {
	if g.Known != nil {
		return "known failure (" + g.Known.Source + ")"
	}
	if g.Doubted {
		return "doubted failure"
	}
	return g.Verdict.String() + excuse(g.Excused)
}

// groupCommand returns the command that repeats the cheapest run of a group, or else its first run.
func groupCommand(g labs.Group) string {
	if g.Cheapest != nil && g.Cheapest.Command != "" {
		return g.Cheapest.Command
	}
	return g.Command
}

func describeExample(e *labs.Example) string {
	return fmt.Sprintf("seed %d, with %s and %s",
		e.Seed, plural.Count(e.Faults, "fault"), plural.Count(e.Operations, "operation"))
}

// knownRuns says how many of the failed runs had only known failures.
func knownRuns(groups []labs.Group) string {
	runs := 0
	for _, g := range groups {
		if g.Known != nil && !g.Doubted {
			runs += g.Runs
		}
	}
	if runs == 0 {
		return ""
	}
	return fmt.Sprintf(" (%d known)", runs)
}

// newVerdict returns the verdict of a guarantee for CI systems: not-judged if only known failures keep it from passing.
func newVerdict(c labs.Count, runs int, groups []labs.Group) history.Verdict {
	v := c.Verdict(runs)
	isKnown := func(g labs.Group) bool { return g.Known != nil }
	if v <= history.Pass || c.Unmet() || !slices.ContainsFunc(groups, isKnown) {
		return v
	}
	v = history.NotJudged
	for _, g := range groups {
		if g.Known == nil && !g.Excused && (g.ID == c.ID || slices.Contains(g.Also, c.ID)) {
			v = max(v, g.Verdict)
		}
	}
	return v
}

// group prints a group as text. The parameter runs is the total number of runs.
func (p *printer) group(g labs.Group, runs int, verbose bool) {
	if g.Cheapest != nil {
		g.Also = nil // the signatures name them
	}
	p.Text(fmt.Sprintf("%s: %s: %s", groupVerdict(g), groupTitle(g), describeGroup(g, runs)))
	if g.Cheapest != nil && verbose {
		p.Prefixed("  signatures:   ", strings.Join(g.Signatures, ", "))
		p.Line("  cheapest run: " + describeExample(g.Cheapest))
	}
	p.groupErrors("  errors:       ", g)
	if g.Shrunk != "" {
		p.Line("  smallest run: " + g.Shrunk)
	}
	if command := groupCommand(g); g.Failed() && command != "" {
		p.Line("  repeat it:    " + command)
	}
}

// groupErrors prints the errors that the clients of a group's runs got.
func (p *printer) groupErrors(label string, g labs.Group) {
	for _, line := range g.Errors.Lines() {
		p.Prefixed(label, line)
		label = strings.Repeat(" ", len(label))
	}
}

// group prints a group as an item of a list. counts has the guarantees of all runs.
func (p *markdownPage) group(g labs.Group, counts []labs.Count, runs int) {
	if g.Cheapest != nil {
		g.Also = nil // the signatures name them
	}
	name := groupTitle(g)
	if i := slices.IndexFunc(counts, func(c labs.Count) bool { return c.ID == g.ID }); i >= 0 {
		name = title(g.ID, g.Name, counts[i].Tier)
	}
	p.Line("- **" + escape.Markdown(name) + "** " + escape.Markdown(groupVerdict(g)+": "+describeGroup(g, runs)))
	if g.Cheapest != nil {
		p.Line("")
		p.Line("  " + escape.Markdown(fmt.Sprintf("Signatures: %s. Cheapest run: %s.",
			strings.Join(g.Signatures, ", "), describeExample(g.Cheapest))))
	}
	if lines := g.Errors.Lines(); len(lines) > 0 {
		p.Line("")
		p.Line("  " + escape.Markdown("Commonest errors in these runs, on "+strings.Join(lines, "; on ")+"."))
	}
	if command := groupCommand(g); command != "" {
		p.Line("")
		p.Line("      " + escape.Line(command))
		p.Line("")
	}
}

// logKnown prints one line of a job's log for each group of known failures.
func (p *printer) logKnown(groups []labs.Group, runs int) {
	for _, g := range groups {
		if g.Known != nil {
			p.Line(escape.Line(fmt.Sprintf("%s: %s: %s", groupVerdict(g), groupTitle(g), describeGroup(g, runs))))
		}
	}
}
