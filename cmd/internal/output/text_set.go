package output

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/cmd/internal/phrase"
	"faultlab/cmd/internal/store"
	"faultlab/cmd/internal/terminal"
	"faultlab/internal/spelling"
	"faultlab/labs"
)

// maxSeedsListed is the maximum number of seeds in a list in the text output. summary.json lists all seeds.
const maxSeedsListed = 20

func textSet(w io.Writer, s terminal.Screen, r Set) error {
	set := r.Set
	failed, unknown := set.With(history.Fail), set.With(history.Undetermined)
	groups, of := r.groups()
	counts := fmt.Sprintf("%d passed, %d failed%s, %d unknown%s", len(set.Runs)-len(failed)-len(unknown),
		len(failed), knownRuns(groups), len(unknown), byChance(len(set.Excused()))+doubtedRuns(set.Doubted))
	seeds := phrase.Seeds(set.Seed, set.Seeds)
	if r.quiet {
		_, err := fmt.Fprintf(w, "%s  %s %s: %s  %s%s\n", s.Paint(set.Verdict, set.Verdict.String()),
			set.Lab, seeds, counts, r.Folder, phrase.Aside(phrase.OneLine(set.Reason)))
		return err
	}
	p := newPrinter(w, s)
	p.Text(fmt.Sprintf("%s, %s, nemesis %s%s: %s, %s",
		set.Lab, seeds, set.Nemesis, bugNote(set.Bug), phrase.Count(len(set.Runs), "run"), counts))
	p.settings(r.Lab, r.Options)
	p.Line("")
	p.countedResults(countedRows(set.Guarantees, len(set.Runs)), r.gaps(), r.verbose)
	p.Line("")
	if r.verbose && set.Sum != nil {
		p.setExemptions(set)
	}
	p.impactSum(set.Sum)
	if set.Sum != nil {
		p.activity(set.Verdict, set.Sum.Activity, r.verbose)
		p.sites(set.Verdict, set.Sum.Activity, r.verbose)
		p.setNotes(set.Sum.Skipped, setWarnings{set.Sum.Warnings, set.Sum.WarningCases, set.Sum.CommonWarnings}, r.verbose)
	}
	if set.Coverage != nil {
		p.Text("code coverage: " + set.Coverage.String())
	}
	if r.verbose {
		p.eachRun(set)
	}
	if i := firstFailure(set); i >= 0 {
		groups[of[i]].Reason = "" // the output ends with that run
	}
	p.groups(groups, len(set.Runs), r.verbose)
	p.unmet(set.Guarantees)
	p.seeds("failing seeds: ", failed, r.verbose)
	if len(unknown) == len(set.Excused()) {
		p.seeds("unknown seeds whose gaps other runs filled: ", unknown, r.verbose)
	} else {
		p.seeds("unknown seeds: ", unknown, r.verbose)
	}
	p.advisories(advisoriesOf(set))
	if n := len(set.Unreached); n > 0 && r.verbose {
		p.Text(fmt.Sprintf("%s never reached: %s", phrase.Count(n, "probe"), strings.Join(set.Unreached, "; ")))
	}
	if len(r.NewProbes) > 0 && r.verbose {
		p.Text("new probes: " + strings.Join(r.NewProbes, "; "))
	}
	p.caveat(r.unsupported(), r.verbose)
	for _, note := range r.Notes {
		p.Text(note)
	}
	p.verdict(set.Verdict, set.Reason)
	p.Line("summary:    " + r.Folder)
	if i := firstFailure(set); i >= 0 {
		p.failedRun(r, set.Runs[i])
	}
	return p.Err
}

// firstFailure returns the index of the first run with a new failure, or -1. It prefers one that is not doubted.
func firstFailure(set *labs.Set) int {
	certain := slices.IndexFunc(set.Runs, func(l labs.Line) bool { return l.Verdict == history.Fail && !l.Known })
	if certain >= 0 {
		return certain
	}
	return slices.IndexFunc(set.Runs, func(l labs.Line) bool { return l.Doubted && !l.Known })
}

// eachRun prints the verdict reason for each of the first few runs that did not pass.
func (p *printer) eachRun(set *labs.Set) {
	runs := slices.DeleteFunc(slices.Clone(set.Runs), func(l labs.Line) bool { return l.Verdict == history.Pass })
	for _, l := range runs[:min(len(runs), maxSeedsListed)] {
		p.Text(fmt.Sprintf("seed %d: %s%s: %s", l.Seed, l.Verdict, excuse(l.Excused), l.Why()))
		if l.Folder != "" {
			p.Line("  " + l.Folder)
		}
	}
	if more := len(runs) - maxSeedsListed; more > 0 {
		p.Text(fmt.Sprintf("and %d more, see %s", more, store.SummaryFile))
	}
}

// groups prints each group of failed runs. Unless the runs were listed, it also prints the first few causes of unknown
// runs, except for those that are unknown only by chance (see [labs.Line.Excused]).
func (p *printer) groups(groups []labs.Group, runs int, listed bool) {
	unknown := 0
	for _, g := range groups {
		if g.Failed() {
			p.group(g, runs)
		} else if !g.Excused && !listed {
			if unknown++; unknown <= maxExplained {
				p.group(g, runs)
			}
		}
	}
	if more := unknown - maxExplained; more > 0 {
		p.Text(phrase.Count(more, "other cause") + " not shown; --verbose lists the runs")
	}
}

// unmet prints the statements of the first few guarantees that had to hold in at least one run, but held in no run.
func (p *printer) unmet(counts []labs.Count) {
	counts = slices.DeleteFunc(slices.Clone(counts), func(c labs.Count) bool { return !c.Unmet() })
	for _, c := range counts[:min(len(counts), maxExplained)] {
		p.Text(c.ID + " held in no run: " + c.Statement)
	}
}

// seeds prints a list of seeds, unless it is empty.
func (p *printer) seeds(heading string, seeds []uint64, all bool) {
	more := ""
	if n := len(seeds) - maxSeedsListed; n > 0 && !all {
		seeds, more = seeds[:maxSeedsListed], fmt.Sprintf(" and %d more", n)
	}
	if len(seeds) > 0 {
		p.Text(heading + strings.Trim(fmt.Sprint(seeds), "[]") + more)
	}
}

// failedRun explains one failing seed of a multi-seed run.
func (p *printer) failedRun(r Set, l labs.Line) {
	p.reportPath(l.Folder)
	p.Line("")
	seed := fmt.Sprint("seed ", l.Seed)
	if l.Whole == history.Fail || l.Doubted && l.First == "" {
		p.Paragraph("The run with " + seed + " failed because " + phrase.Sentence(l.Reason))
		p.stack(r.Details.stack, r.verbose)
	}
	var others []string
	for _, f := range l.Findings {
		if (f.Verdict == history.Fail || f.Doubted) && f.ID != l.First {
			others = append(others, spelling.Guarantee(f.ID, f.Name))
		}
	}
	for _, c := range r.Set.Guarantees {
		if c.ID == l.First {
			reason := cmp.Or(l.Of(c.ID, history.Fail), l.Of(c.ID, history.Undetermined))
			p.violation(c.ID+" "+c.Name, c.Statement, seed, reason, others)
		}
	}
	if r.Details.diagnostics != nil {
		p.Line("")
		p.diagnostics(r.Details.diagnostics)
	}
	if l.Impact != nil && l.Impact.Losses != nil && len(l.Impact.Losses.Writes) > 0 {
		p.Line("")
		p.losses(*l.Impact.Losses, r.verbose)
	}
	if len(l.Knobs) > 0 && !slices.Equal(l.Knobs, r.Set.Pinned) {
		p.Text("knobs of " + seed + ": " + strings.Join(l.Knobs, ", "))
	}
	var next FollowUp
	if l.Folder != "" && r.Next != nil {
		next = r.Next(l.Folder)
	}
	p.commands(r.Command(l.Seed), next, r.unsupported())
}

// advisoriesOf returns a note for each advisory check that failed in a multi-seed run, with the reason from the first
// seed on which the check failed.
func advisoriesOf(set *labs.Set) (notes []advisoryNote) {
	for _, c := range set.Guarantees {
		var seeds []uint64
		reason := ""
		for _, l := range set.Runs {
			if i := slices.IndexFunc(l.Notes, func(f labs.Finding) bool { return f.ID == c.ID }); i >= 0 {
				if seeds = append(seeds, l.Seed); len(seeds) == 1 {
					reason = l.Notes[i].Reason
				}
			}
		}
		if len(seeds) > 0 {
			notes = append(notes, advisoryNote{c.ID, c.Name, " with seed " + labs.Seeds(seeds), reason})
		}
	}
	return notes
}

// countedResults prints the results table and the gaps of a multi-seed run or a campaign.
func (p *printer) countedResults(rows []row, g gaps, verbose bool) {
	if verbose {
		g.unjudged = nil // their rows have the reasons
	}
	p.results(g.others(rows), verbose, false)
	p.gaps(g)
}

// countedRows returns the rows of the results table for a multi-seed run or a campaign. The parameter runs is the total
// number of runs.
func countedRows(counts []labs.Count, runs int) (rows []row) {
	for _, c := range counts {
		v := c.Verdict(runs)
		rows = append(rows, row{c.ID, c.Name, c.Tier, v, v.String(), verdictCounts(c), c.Asserted, true})
	}
	return rows
}

// verdictCounts says how often a guarantee got each verdict, as "8 pass, 2 not judged".
func verdictCounts(c labs.Count) string {
	if c.Unmet() && c.Unknown == 0 {
		return "held in no run"
	}
	var words []string
	for _, part := range []struct {
		n    int
		word string
	}{{c.Pass, "pass"}, {c.Fail, "fail"}, {c.Unknown, "unknown" + byChance(c.Chance)}, {c.NotJudged, "not judged"}} {
		if part.n > 0 {
			words = append(words, fmt.Sprint(part.n, " ", part.word))
		}
	}
	if c.Judged() == 0 {
		return strings.Join(words, ", ") + phrase.Colon(c.WhyNotJudged)
	}
	return strings.Join(words, ", ")
}

// byChance says how many of the unknown runs only lacked samples or an effective fault.
func byChance(n int) string {
	if n == 0 {
		return ""
	}
	return fmt.Sprintf(" (%d by chance)", n)
}

// excuse returns the remark printed after the verdict of excused runs, which do not affect the overall verdict of a
// multi-seed run.
func excuse(excused bool) string {
	if excused {
		return " by chance, but judged in other runs"
	}
	return ""
}
