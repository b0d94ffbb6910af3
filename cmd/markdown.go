package cmd

import (
	"fmt"
	"io"

	"faultlab/checker/history"
	"faultlab/cmd/internal/escape"
	"faultlab/labs"
)

// markdownFormat prints what people read on the page of a job, or in a comment: what did not hold, why, and the command that
// does it again.
var markdownFormat = format{name: "markdown", about: "a short page in Markdown, as for a job's summary on GitHub", alone: true, run: markdownRun, set: markdownSet, regress: markdownRegress, campaign: markdownCampaign}

func markdownRun(w io.Writer, _ screen, r shown) error {
	p := &page{printer{w: w}}
	results := r.run.Results()
	p.head(r.run.Verdict, fmt.Sprintf("%s, seed %d", r.run.Lab, r.run.Options.Seed))
	held := 0
	for _, g := range results.Guarantees {
		switch g.Verdict {
		case history.Pass:
			held++
		case history.Fail, history.Undetermined:
			p.item(g.Verdict, g.ID+" "+g.Name, g.Reason)
		}
	}
	if r.run.Reason != "" {
		p.item(r.run.Whole, "the run as a whole", r.run.Reason)
	}
	p.end(held, r.command, r.run.Verdict)
	return p.err
}

func markdownSet(w io.Writer, _ screen, r shownSet) error {
	set, p := r.set, &page{printer{w: w}}
	p.head(set.Verdict, fmt.Sprintf("%s, seeds %d to %d", set.Lab, set.Seed, set.Seed+uint64(set.Seeds)-1))
	held := 0
	for _, c := range set.Guarantees {
		v := c.Verdict(len(set.Runs))
		if v == history.Pass {
			held++
		}
		if v != history.Fail && v != history.Undetermined {
			continue
		}
		seeds, reason := []uint64{}, ""
		for _, l := range set.Runs {
			if why := l.Of(c.ID, v); why != "" {
				if seeds = append(seeds, l.Seed); reason == "" {
					reason = why
				}
			}
		}
		p.item(v, c.ID+" "+c.Name, fmt.Sprintf("%s of %d (seed %s): %s", count(len(seeds), "run"), len(set.Runs), labs.Seeds(seeds), reason))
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
	p.end(held, command, set.Verdict)
	return p.err
}

// A page is Markdown being printed.
type page struct{ printer }

func (p *page) head(v history.Verdict, what string) {
	p.line("### " + plain(what) + ": " + v.String())
	p.line("")
}

func (p *page) item(v history.Verdict, what, why string) {
	p.line("- **" + plain(what) + "** " + v.String() + ": " + plain(why))
}

func (p *page) end(held int, command string, v history.Verdict) {
	if held > 0 {
		p.line("")
		p.line(count(held, "promise") + " held.")
	}
	if v == history.Fail && command != "" {
		p.line("")
		p.line("Repeat it:")
		p.line("")
		p.line("    " + escape.Line(command))
	}
	p.line("")
}

// plain is text that Markdown leaves as it is, on one line.
func plain(text string) string { return escape.Markdown(text) }
