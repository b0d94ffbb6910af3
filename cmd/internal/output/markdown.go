package output

import (
	"fmt"
	"io"
	"slices"

	"faultlab/checker/history"
	"faultlab/cmd/internal/escape"
	"faultlab/cmd/internal/phrase"
	"faultlab/cmd/internal/terminal"
	"faultlab/internal/plural"
	"faultlab/labs"
)

// markdownFormat prints a summary for a CI job's page or a comment: the failures, their reasons, and the command that
// reproduces them.
var markdownFormat = format{
	name: "markdown", about: "a short Markdown page, for example for a GitHub job summary", exclusive: true,
	run: markdownRun, set: markdownSet, regress: markdownRegress, campaign: markdownCampaign, goTests: markdownGoTests,
}

func markdownRun(w io.Writer, _ terminal.Screen, r Run) error {
	p := &markdownPage{newPrinter(w, terminal.Screen{})}
	p.head(r.Run.Verdict, fmt.Sprintf("%s, seed %d", r.Run.Lab, r.Run.Options.Seed))
	for _, j := range slices.Concat(r.Run.Violations(), undecided(r.Run)) {
		p.item(j.Verdict, title(j.ID, j.Name, j.Tier), j.Reason)
	}
	if r.Run.Reason != "" {
		p.item(r.Run.Whole, "the run as a whole", r.Run.Reason)
	}
	p.gaps(r.gaps())
	for _, why := range r.Run.Skipped {
		p.Line("- skipped: " + escape.Markdown(why))
	}
	p.warnings(r.Run)
	p.paragraph(porcupineOfRun(r.Run))
	p.caveat(unsupportedOf(r.Run), r.Run.Failed())
	p.end(runRows(r.Run), advisoriesOfRun(r.Run), r.Command, r.Run.Failed())
	return p.Err
}

func markdownSet(w io.Writer, _ terminal.Screen, r Set) error {
	set, p := r.Set, &markdownPage{newPrinter(w, terminal.Screen{})}
	p.head(set.Verdict, set.Lab+", "+phrase.Seeds(set.Seed, set.Seeds))
	rows := countedRows(set.Guarantees, len(set.Runs))
	groups, _ := r.groups()
	for _, g := range groups {
		if !g.Excused {
			p.group(g, set.Guarantees, len(set.Runs))
		}
	}
	for _, c := range set.Guarantees {
		if c.Unmet() { // no single run is the cause
			p.item(history.Undetermined, title(c.ID, c.Name, c.Tier), verdictCounts(c))
		}
	}
	p.gaps(r.gaps())
	if set.Sum != nil {
		p.activity(set.Verdict, set.Sum.Activity)
		p.setNotes(set.Sum.Skipped, warningsOf(set.Sum))
	}
	p.paragraph(porcupineOfSet(set))
	p.paragraph(set.Reason)
	for _, note := range r.Notes {
		p.paragraph(note)
	}
	command := ""
	if i := firstFailure(set); i >= 0 {
		command = r.Command(set.Runs[i].Seed)
	}
	p.caveat(r.unsupported(), command != "")
	p.end(rows, advisoriesOf(set), command, command != "")
	return p.Err
}

// A markdownPage is Markdown being printed.
type markdownPage struct{ *printer }

func (p *markdownPage) head(v history.Verdict, what string) {
	p.Line("### " + escape.Markdown(what) + ": " + v.String())
	p.Line("")
}

// paragraph prints a text as a paragraph, unless it is empty.
func (p *markdownPage) paragraph(text string) {
	if text != "" {
		p.Line("")
		p.Line(escape.Markdown(text))
	}
}

func (p *markdownPage) item(v history.Verdict, what, why string) {
	p.Line("- **" + escape.Markdown(what) + "** " + v.String() + ": " + escape.Markdown(why))
}

// title returns the display name of a guarantee or an implementation check. The name of an implementation check is
// labelled as one.
func title(id, name string, tier labs.Tier) string {
	if tier == labs.TierImplementation {
		return id + " " + name + " (implementation check)"
	}
	return id + " " + name
}

func (p *markdownPage) end(rows []row, notes []advisoryNote, command string, failed bool) {
	if held := heldSummary(rows); held != "" {
		p.Line("")
		p.Line(held + ".")
	}
	for _, note := range notes {
		p.Line("")
		p.Line("Note: " + escape.Markdown(note.String()))
	}
	if failed && command != "" {
		p.Line("")
		p.Line("Repeat it:")
		p.Line("")
		p.Line("    " + escape.Line(command))
	}
	p.Line("")
}

func markdownCampaign(w io.Writer, _ terminal.Screen, r campaignResult) error {
	p := &markdownPage{newPrinter(w, terminal.Screen{})}
	p.head(r.Verdict, r.title())
	for _, g := range r.Groups {
		if !g.Excused {
			p.group(g, r.Guarantees, r.Runs)
		}
	}
	p.gaps(r.gaps())
	p.activity(r.Verdict, r.Activity)
	p.setNotes(r.Skipped, setWarnings{r.Warnings, r.WarningCases, r.CommonWarnings, r.WarningErrors})
	p.caveat(r.Unsupported, r.Failed+r.Doubted > 0)
	if why := r.unknownReason(); why != "" {
		p.item(history.Undetermined, "the campaign as a whole", why)
	}
	p.Line("")
	p.Line(fmt.Sprintf("%d of %s passed.", r.Passed, plural.Count(r.Runs, "run")))
	p.Line("")
	return p.Err
}

func markdownRegress(w io.Writer, _ terminal.Screen, r regressionResults) error {
	p := &markdownPage{newPrinter(w, terminal.Screen{})}
	p.head(r.Verdict, "Regressions")
	for _, t := range r.Regressions {
		p.Line("- **" + escape.Markdown(t.File) + "** " + outcomeWord(t) + ": " +
			escape.Markdown(t.Guarantee+phrase.Colon(t.Reason)))
		if t.Excuse != "" {
			p.Line("  - " + escape.Markdown(t.Excuse))
		}
		for _, op := range t.Operations {
			p.Line("  - " + escape.Markdown(op))
		}
	}
	p.Line("")
	p.Line(r.summary() + ".")
	p.Line("")
	return p.Err
}
