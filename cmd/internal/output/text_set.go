package output

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"faultlab/checker/history"
	"faultlab/cmd/internal/phrase"
	"faultlab/cmd/internal/store"
	"faultlab/cmd/internal/terminal"
	"faultlab/internal/plural"
	"faultlab/internal/spelling"
	"faultlab/labs"
)

// maxSeedsListed is the maximum number of seeds in a list in the text output. summary.json lists all seeds.
const maxSeedsListed = 20

func textSet(w io.Writer, s terminal.Screen, r Set) error {
	set := r.Set
	if r.quiet {
		_, err := fmt.Fprintf(w, "%s  %s %s: %s  %s%s\n", s.Paint(set.Verdict, set.Verdict.String()),
			set.Lab, phrase.Seeds(set.Seed, set.Seeds), r.counts(), r.Folder, phrase.Aside(phrase.OneLine(set.Reason)))
		return err
	}
	p := newPrinter(w, s)
	table := set.Verdict == history.Pass && firstFailure(set) < 0 && p.fits(func(p *printer) { p.set(r, true) })
	p.tight = !r.verbose && !p.fits(func(p *printer) { p.set(r, table) })
	p.set(r, table)
	return p.Err
}

// counts says how many runs got each verdict.
func (r Set) counts() string {
	set := r.Set
	failed, unknown := len(set.With(history.Fail)), len(set.With(history.Undetermined))
	groups, _ := set.Groups()
	return fmt.Sprintf("%d passed, %d failed%s, %d unknown%s", len(set.Runs)-failed-unknown,
		failed, knownRuns(groups), unknown, excusedRuns(len(set.Excused()))+doubtedRuns(set.Doubted))
}

// set prints a multi-seed run. It has the table of results only if table is set, or with --verbose.
func (p *printer) set(r Set, table bool) {
	set := r.Set
	p.Text(fmt.Sprintf("%s, %s, nemesis %s%s: %s, %s", set.Lab, phrase.Seeds(set.Seed, set.Seeds),
		set.Nemesis, bugNote(set.Bug), plural.Count(len(set.Runs), "run"), r.counts()))
	p.settings(r.Lab, r.Options, countedRows(set.Guarantees, len(set.Runs)))
	p.Line("")
	results := func() {
		p.countedResults(set.Guarantees, len(set.Runs), r.gaps(), r.verbose, table)
		p.gap()
	}
	if r.verbose {
		results()
		if set.Sum != nil {
			p.setExemptions(set)
		}
		p.eachRun(set)
	}
	p.groups(r)
	if !r.verbose {
		results()
	}
	p.impactSum(set.Sum)
	if set.Sum != nil {
		p.activity(set.Verdict, set.Sum.Activity, r.verbose)
		p.sites(set.Verdict, set.Sum.Activity, r.verbose)
		p.setNotes(set.Sum.Skipped, warningsOf(set.Sum), r.verbose)
	}
	if set.Coverage != nil {
		p.Text("code coverage: " + set.Coverage.String())
	}
	p.unmet(set.Guarantees)
	p.seeds("failing seeds: ", set.With(history.Fail), r.verbose)
	if unknown := set.With(history.Undetermined); len(unknown) == len(set.Excused()) {
		p.seeds("unknown seeds whose gaps other runs filled: ", unknown, r.verbose)
	} else {
		p.seeds("unknown seeds: ", unknown, r.verbose)
	}
	p.advisories(advisoriesOf(set))
	if n := len(set.Unreached); n > 0 && r.verbose {
		p.Text(fmt.Sprintf("%s never reached: %s", plural.Count(n, "probe"), strings.Join(set.Unreached, "; ")))
	}
	if len(r.NewProbes) > 0 && r.verbose {
		p.Text("new probes: " + strings.Join(r.NewProbes, "; "))
	}
	p.porcupine(porcupineOfSet(set))
	p.caveat(r.unsupported(), r.verbose)
	for _, note := range r.Notes {
		p.Text(note)
	}
	reason, folder := set.Reason, ""
	if i := firstFailure(set); i >= 0 {
		folder = set.Runs[i].Folder
		if !r.verbose {
			reason = shortSetReason(reason, failureOfLine(set.Runs[i], set.Guarantees).name)
		}
	}
	p.verdict(set.Verdict, reason)
	if r.Folder != "" {
		p.Line("summary:    " + r.Folder)
	}
	p.reportPath(folder)
}

// shortSetReason returns the reason of a set with only one of three or more violated guarantees. That is main, if the
// reason names it.
func shortSetReason(reason, main string) string {
	list, rest, found := strings.Cut(reason, spelling.ViolatedIn)
	names := strings.Split(list, ", ")
	if !found || len(names) <= maxInVerdict {
		return reason
	}
	if slices.Contains(names, main) {
		names[0] = main
	}
	return spelling.First(1, names) + spelling.ViolatedIn + rest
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

// groups prints the first run of each group of new failures, and a short entry for the other groups. With --verbose, every
// group of failures also has that entry. Without, the causes of unknown runs follow, except for excused runs.
func (p *printer) groups(r Set) {
	set := r.Set
	groups, of := r.groups()
	first, shown := firstFailure(set), 0
	if first >= 0 { // lab explain chooses that run
		p.failedRun(r, first, groups[of[first]])
	}
	before, unknown := p.Lines, 0
	for i, g := range groups {
		isFirst := first >= 0 && i == of[first]
		switch {
		case !g.Failed():
			if g.Excused || r.verbose {
				continue
			}
			if unknown++; unknown <= p.limit(maxExplained, 1) {
				p.group(g, len(set.Runs), false)
				shown++
			}
		case r.verbose || g.Known != nil:
			p.group(g, len(set.Runs), r.verbose)
		case !isFirst:
			p.failedRun(r, slices.Index(of, i), g)
			before = p.Lines
		}
	}
	if more := unknown - shown; more > 0 {
		p.Text(plural.Count(more, "other cause") + " not shown; --verbose lists the runs")
	}
	if p.Lines > before {
		p.gap()
	}
}

// unmet prints the statements of the first few guarantees that had to hold in at least one run, but held in no run.
func (p *printer) unmet(counts []labs.Count) {
	counts = slices.DeleteFunc(slices.Clone(counts), func(c labs.Count) bool { return !c.Unmet() })
	for _, c := range counts[:min(len(counts), maxExplained)] {
		p.Text(spelling.Guarantee(c.ID, c.Name) + " held in no run: " + c.Statement)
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

// failedRun explains the run with index i, which stands for its group.
func (p *printer) failedRun(r Set, i int, g labs.Group) {
	l, details := r.Set.Runs[i], &SetDetails{}
	if i == firstFailure(r.Set) {
		details = r.Details
	}
	f := failureOfLine(l, r.Set.Guarantees)
	f.stack, f.diagnostics = details.stack, details.diagnostics
	f.busy = l.Stalled
	p.failure(f, r.verbose)
	if g.Runs > 1 {
		shared := "a similar failure"
		if g.ID == "" && f.name != "" {
			shared = "a similar crash"
		}
		p.Text(fmt.Sprintf("%d of %d runs have %s: %s.", g.Runs, len(r.Set.Runs), shared, groupSeeds(g)))
	}
	if l.First != "" && !(labs.Guarantee{ID: l.First}).Safety() && !r.verbose && !p.tight {
		p.groupErrors("errors: ", g)
	}
	p.diagnostics(details.diagnostics)
	if l.Impact != nil && l.Impact.Losses != nil && len(l.Impact.Losses.Writes) > 0 {
		p.losses(*l.Impact.Losses, r.verbose)
	}
	if len(l.Knobs) > 0 && !slices.Equal(l.Knobs, r.Set.Pinned) {
		p.Text(fmt.Sprintf("settings of seed %d: %s", l.Seed, strings.Join(l.Knobs, ", ")))
	}
	var next FollowUp
	if f.busy {
		next.Next = busyRemedy
	} else if l.Folder != "" && r.Next != nil {
		next = r.Next(l.Folder)
		if l.First != "" && len(r.Options.Known.New(l.Signatures)) < len(l.Signatures) { // they may choose a known failure
			next.Explain += " --check " + l.First
			next.Next += " --check " + l.First
		}
	}
	p.commands(r.Command(l.Seed), next, r.unsupported())
	p.Line("")
}

// failureOfLine is like failureOf, for a run of a set with these guarantees.
func failureOfLine(l labs.Line, guarantees []labs.Count) failure {
	seed := fmt.Sprint(" with seed ", l.Seed)
	f := failure{subject: "The run" + seed, where: seed}
	if l.Whole == history.Fail || l.Doubted && l.First == "" {
		f.whole = l.Reason
	}
	for _, found := range l.Findings {
		name := spelling.Guarantee(found.ID, found.Name)
		if found.ID == l.First {
			f.name, f.seen = name, found.Reason
		} else if found.Verdict == history.Fail || found.Doubted {
			f.others = append(f.others, name)
		}
	}
	if i := slices.IndexFunc(guarantees, func(c labs.Count) bool { return c.ID == l.First }); i >= 0 {
		f.statement = guarantees[i].Statement
	}
	return f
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

// countedResults prints the results and the gaps of a multi-seed run or a campaign. Unless table or verbose is set, it only
// counts the verdicts, and names the guarantees that few runs judged.
func (p *printer) countedResults(counts []labs.Count, runs int, g gaps, verbose, table bool) {
	rows := countedRows(counts, runs)
	if verbose {
		g.unjudged = nil // their rows have the reasons
	}
	if table || verbose {
		p.results(g.others(rows), verbose, false)
	} else {
		p.tally(rows)
		p.seldomJudged(counts, runs)
	}
	p.gaps(g)
}

// seldomJudged names the guarantees that fewer than half of the runs judged, the rarest first. It prints nothing if a
// guarantee failed.
func (p *printer) seldomJudged(counts []labs.Count, runs int) {
	if slices.ContainsFunc(counts, func(c labs.Count) bool { return c.Fail > 0 && c.Tier != labs.TierAdvisory }) {
		return
	}
	var seldom []string
	for _, c := range slices.SortedStableFunc(slices.Values(counts), func(a, b labs.Count) int { return a.Pass - b.Pass }) {
		if c.Tier == labs.TierGuarantee && !c.Once && c.Pass > 0 && 2*c.Pass < runs {
			seldom = append(seldom, fmt.Sprintf("%s (%s)", spelling.Guarantee(c.ID, c.Name), plural.Count(c.Pass, "run")))
		}
	}
	if len(seldom) > 0 {
		p.Text("seldom judged: " + spelling.First(maxExplained, seldom))
	}
}

// countedRows returns the rows of the results table for a multi-seed run or a campaign. The parameter runs is the total
// number of runs.
func countedRows(counts []labs.Count, runs int) (rows []row) {
	for _, c := range counts {
		v := c.Verdict(runs)
		rows = append(rows, row{
			id: c.ID, name: c.Name, tier: c.Tier, verdict: v, word: v.String(), reason: verdictCounts(c), asserted: c.Asserted,
		})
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
	}{{c.Pass, "pass"}, {c.Fail, "fail"}, {c.Unknown, "unknown" + scarceRuns(c.Chance)}, {c.NotJudged, "not judged"}} {
		if part.n > 0 {
			words = append(words, fmt.Sprint(part.n, " ", part.word))
		}
	}
	if c.Judged() == 0 {
		return strings.Join(words, ", ") + phrase.Colon(c.WhyNotJudged)
	}
	return strings.Join(words, ", ")
}

// scarceRuns says how many of a guarantee's unknown runs only lacked samples.
func scarceRuns(n int) string {
	if n == 0 {
		return ""
	}
	return fmt.Sprintf(" (%d for lack of samples)", n)
}

// excusedRuns says how many of the unknown runs do not affect the overall verdict; see [labs.Line.Excused].
func excusedRuns(n int) string {
	if n == 0 {
		return ""
	}
	return fmt.Sprintf(" (%d covered by other seeds)", n)
}

// excuse returns the remark printed after the verdict of excused runs, which do not affect the overall verdict of a
// multi-seed run.
func excuse(excused bool) string {
	if excused {
		return ", but covered by other seeds"
	}
	return ""
}
