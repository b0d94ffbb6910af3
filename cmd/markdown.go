package cmd

import (
	"fmt"
	"io"
	"slices"

	"faultlab/checker/history"
	"faultlab/cmd/internal/escape"
	"faultlab/labs"
)

// markdownFormat prints a summary for a CI job's page or a comment: the failures, their reasons, and the command that reproduces
// them.
var markdownFormat = format{name: "markdown", about: "a short Markdown page, for example for a GitHub job summary", alone: true, run: markdownRun, set: markdownSet, regress: markdownRegress, campaign: markdownCampaign}

func markdownRun(w io.Writer, _ screen, r shown) error {
	p := &markdownPage{printer{w: w}}
	p.head(r.run.Verdict, fmt.Sprintf("%s, seed %d", r.run.Lab, r.run.Options.Seed))
	for _, j := range slices.Concat(r.run.Violations(), undecided(r.run)) {
		p.item(j.Verdict, title(j.ID, j.Name, j.Tier), j.Reason)
	}
	if r.run.Reason != "" {
		p.item(r.run.Whole, "the run as a whole", r.run.Reason)
	}
	p.end(runRows(r.run), advisoriesOfRun(r.run), r.command, r.run.Verdict)
	return p.err
}

func markdownSet(w io.Writer, _ screen, r shownSet) error {
	set, p := r.set, &markdownPage{printer{w: w}}
	p.head(set.Verdict, fmt.Sprintf("%s, seeds %d to %d", set.Lab, set.Seed, set.Seed+uint64(set.Seeds)-1))
	rows := countedRows(set.Guarantees, len(set.Runs))
	for _, c := range slices.Concat(ofTier(rows, labs.TierGuarantee), ofTier(rows, labs.TierImplementation)) {
		v := c.verdict
		if v <= history.Pass {
			continue
		}
		seeds, reason := []uint64{}, ""
		for _, l := range set.Runs {
			if why := l.Of(c.id, v); why != "" {
				if seeds = append(seeds, l.Seed); reason == "" {
					reason = why
				}
			}
		}
		text := c.reason // no single run is the cause
		if len(seeds) > 0 {
			text = fmt.Sprintf("%s of %d (seed %s): %s", count(len(seeds), "run"), len(set.Runs), labs.Seeds(seeds), reason)
		}
		p.item(v, title(c.id, c.name, c.tier), text)
	}
	told := 0
	for _, l := range set.Runs {
		if l.Reason != "" && l.Whole > history.Pass && !l.Excused && told < seedsTold {
			told++
			p.item(l.Whole, fmt.Sprintf("seed %d as a whole", l.Seed), l.Reason)
		}
	}
	if set.Reason != "" {
		p.line("")
		p.line(plain(set.Reason))
	}
	for _, note := range r.notes {
		p.line("")
		p.line(plain(note))
	}
	command := ""
	if failed := set.With(history.Fail); len(failed) > 0 {
		command = r.command(failed[0])
	}
	p.end(rows, advisoriesOf(set), command, set.Verdict)
	return p.err
}

// A markdownPage is Markdown being printed.
type markdownPage struct{ printer }

func (p *markdownPage) head(v history.Verdict, what string) {
	p.line("### " + plain(what) + ": " + v.String())
	p.line("")
}

func (p *markdownPage) item(v history.Verdict, what, why string) {
	p.line("- **" + plain(what) + "** " + v.String() + ": " + plain(why))
}

// title names a guarantee, or an implementation check as such.
func title(id, name string, tier labs.Tier) string {
	if tier == labs.TierImplementation {
		return id + " " + name + " (implementation check)"
	}
	return id + " " + name
}

func (p *markdownPage) end(rows []row, notes []advice, command string, v history.Verdict) {
	if held := passed(rows); held != "" {
		p.line("")
		p.line(held + ".")
	}
	for _, note := range notes {
		p.line("")
		p.line("Note: " + plain(note.String()))
	}
	if v == history.Fail && command != "" {
		p.line("")
		p.line("Repeat it:")
		p.line("")
		p.line("    " + escape.Line(command))
	}
	p.line("")
}

// plain escapes text so that Markdown shows it literally, on one line.
func plain(text string) string { return escape.Markdown(text) }
