package output

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/cmd/internal/escape"
	"faultlab/cmd/internal/phrase"
	"faultlab/cmd/internal/terminal"
	"faultlab/labs/explain"
	"faultlab/labs/explain/page"
	"faultlab/labs/report"
)

const (
	explanationLines = 55 // the length that an explanation aims at without --verbose
	firstLines       = 35 // the same for a first explanation
	maxContrastSteps = 3  // of each side, without --verbose
	maxFaultRows     = 4  // without --verbose, unless more faults are necessary
)

// A detail says how much of an explanation is printed. The zero value prints everything.
type detail struct {
	findings  int // the most findings
	stepLines int // the most lines for the text of one step
}

// details lists the levels of detail for an explanation printed without --verbose, from longest to shortest.
var details = []detail{{3, 3}, {3, 2}, {2, 2}}

// A firstText is the printed part of a first explanation. It does not keep the trace, which may take much memory.
type firstText struct {
	reason string
	story  explain.Story
	notes  []string
}

// PrintFirstExplanation prints the story of an explanation that will be refined, unless output is quiet or
// machine-readable.
func (o *Writer) PrintFirstExplanation(x *explain.Explanation) {
	if !o.human || o.Quiet {
		return
	}
	p := newPrinter(o.stdout, o.screen)
	p.fitted(firstLines, o.Verbose, func(p *printer, d detail) {
		p.story(x, d)
		p.notes(x, nil)
	})
	o.first = &firstText{page.Reason(x), x.Story, page.Notes(x)}
}

// PrintRefining ends a first explanation, if one was printed. Its page is in folder, which is "" if there is no page.
func (o *Writer) PrintRefining(folder string) {
	if o.first == nil {
		return
	}
	p := newPrinter(o.stdout, o.screen)
	p.Line("")
	if folder != "" {
		p.Line("first page: " + filepath.Join(folder, report.ExplanationFile))
	}
	p.Paragraph("Refining with more replays. Ctrl-C keeps this first explanation.")
}

// PrintExplanation prints x, whose page is in folder. folder is "" if the page could not be written. After
// [Writer.PrintFirstExplanation], the text has only the parts that are new.
func (o *Writer) PrintExplanation(x *explain.Explanation, folder string) error {
	if !o.human {
		return writeJSON(o.stdout, newExplanationJSON(x, folder))
	}
	p, path := newPrinter(o.stdout, o.screen), filepath.Join(folder, report.ExplanationFile)
	if run := x.Original; o.Quiet {
		p.Line(fmt.Sprintf("%s  %s seed %d  %s%s",
			p.Screen.Paint(run.Verdict, run.Verdict.String()), run.Lab, run.Options.Seed, path,
			phrase.Aside(phrase.OneLine(verdictReason(run)))))
		return p.Err
	}
	p.fitted(explanationLines, o.Verbose, func(p *printer, d detail) { p.explanation(x, o.first, d) })
	p.Line("")
	if folder != "" {
		p.Line("page: " + path)
	}
	return p.Err
}

// PrintNotReproduced says that the failed run in dir passes on this build. replay is the command that replays it.
func (o *Writer) PrintNotReproduced(dir, replay string) error {
	const note = "The saved violation does not occur when the run is replayed on this build, " +
		"so there is nothing to explain."
	if !o.human {
		return writeJSON(o.stdout, explanationJSON{Verdict: history.Pass, Folder: dir, Notes: []string{note}})
	}
	p := newPrinter(o.stdout, o.screen)
	if o.Quiet {
		p.Line("no longer fails  " + dir)
		return p.Err
	}
	p.Paragraph(note)
	p.commands("", FollowUp{Next: replay}, nil)
	return p.Err
}

// fitted calls print with the most detail that fits into that many lines, or with every detail if verbose is set.
func (p *printer) fitted(lines int, verbose bool, print func(*printer, detail)) {
	var d detail
	if !verbose {
		for _, d = range details {
			if p.measure(func(p *printer) { print(p, d) }) <= lines {
				break
			}
		}
	}
	print(p, d)
}

// explanation prints x, without the parts that the first explanation had. first may be nil.
func (p *printer) explanation(x *explain.Explanation, first *firstText, d detail) {
	verbose := d == detail{}
	if reduction := page.Reduction(x); reduction != "" {
		p.Line("")
		p.Text(reduction)
	}
	if first == nil {
		p.story(x, d)
	} else {
		p.refinedStory(x, first, d)
	}
	p.contrast(x.Contrast, d)
	tested := slices.ContainsFunc(x.Faults, func(f explain.Fault) bool { return f.Need != explain.Untested })
	if tested || !x.Incomplete {
		p.needs(x, verbose)
	}
	p.certainty(x.Certainty)
	p.knownBug(x.Bug, verbose)
	p.notes(x, first)
}

// notes prints the notes of x that the first explanation did not have. first may be nil.
func (p *printer) notes(x *explain.Explanation, first *firstText) {
	notes := page.Notes(x)
	if first != nil {
		notes = slices.DeleteFunc(notes, func(note string) bool { return slices.Contains(first.notes, note) })
	}
	for i, note := range notes {
		if i == 0 {
			p.Line("")
		}
		p.Text("note: " + note)
	}
}

// contrast prints the first difference between a node's behavior with and without a known bug. Steps that are the same
// in both runs are printed only with --verbose.
func (p *printer) contrast(c *explain.Contrast, d detail) {
	if c == nil {
		return
	}
	verbose := d == detail{}
	side := func(name string, all []explain.Step) {
		prefix, steps := terminal.Pad("  "+name, len("  without:  ")), all
		if !verbose {
			steps = slices.DeleteFunc(slices.Clone(all), func(s explain.Step) bool { return !s.Key })
			steps = steps[:min(len(steps), maxContrastSteps)]
		}
		if len(all) == 0 {
			p.hanging(prefix, c.Node+" does nothing", 0)
		} else if len(steps) == 0 {
			p.hanging(prefix, "no step that the other run lacks", 0)
		}
		for _, s := range steps {
			if verbose {
				p.hanging(prefix+page.Clock(s.At)+"  ", s.Text, 0)
			} else {
				p.hanging(prefix, s.Text, max(d.stepLines, 2)) // the difference may be at the end of the text
			}
			prefix = strings.Repeat(" ", len(prefix))
		}
	}
	p.Line("")
	p.Text("First effect of the bug, at " + page.Clock(c.At) + " on " + c.Node + " (it may be harmless):")
	if verbose && len(c.Before) > 0 {
		side("before:", c.Before)
	}
	side("with:", c.With)
	side("without:", c.Without)
}

// needs prints whether each fault is necessary to reproduce the failure. Unless verbose is set, the faults that
// shrinking removed share one line.
func (p *printer) needs(x *explain.Explanation, verbose bool) {
	all, faultless := x.Faults, page.Faultless(x)
	if len(all) == 0 && faultless == "" {
		return
	}
	p.Line("")
	p.Text("Faults: " + faultless)
	if faultless != "" && !verbose {
		return
	}
	rows, others := 0, map[explain.Need]int{}
	for _, f := range all {
		if !verbose && (!f.Kept || f.Need != explain.Necessary && rows >= maxFaultRows) {
			others[f.Need]++
			continue
		}
		rows++
		text := page.FaultText(f.Window) + " at " + page.Clock(f.Window.Start) + phrase.Colon(f.Reason)
		p.hanging("  "+terminal.Pad(string(f.Need), len(explain.Unnecessary))+"  ", text, 0)
	}
	for _, need := range []explain.Need{explain.Necessary, explain.Unclear, explain.Unnecessary, explain.Untested} {
		noun := "other fault"
		if rows == 0 {
			noun = "fault"
		}
		if others[need] > 0 {
			p.hanging("  "+terminal.Pad(string(need), len(explain.Unnecessary))+"  ", phrase.Count(others[need], noun), 0)
		}
	}
}

// certainty prints the summary, and a plot over time with a row for each kind of continuation.
func (p *printer) certainty(c *explain.Certainty) {
	if c == nil {
		return
	}
	p.Line("")
	p.Text("Certainty: " + c.Summary)
	if len(c.Points) < 2 {
		return
	}
	const label = "  with later faults  "
	from, to := c.Points[0].At, c.Points[len(c.Points)-1].At
	left, right := page.Clock(from)+" ", " "+page.Clock(to)
	columns := min(30, p.Screen.Width-len(label+left+right))
	if columns < 10 {
		return
	}
	var planned, calm string
	for column, i := 0, 0; column < columns; column++ { // a column shows the last point up to its time
		for at := from + (to-from)*time.Duration(column)/time.Duration(columns-1); i+1 < len(c.Points) && c.Points[i+1].At <= at; {
			i++
		}
		planned, calm = planned+shareBar(c.Points[i].Planned), calm+shareBar(c.Points[i].Calm)
	}
	if planned == calm {
		p.Line(terminal.Pad("  share that fails", len(label)) + left + planned + right)
		return
	}
	p.Line(label + left + planned + right)
	p.Line(terminal.Pad("  without them", len(label)) + left + calm + right)
}

// shareBar returns one character whose height is the share of failures. Only 0% is "_", and only 100% is a full block.
func shareBar(s explain.Share) string {
	switch {
	case s.Runs == 0:
		return " "
	case s.Failed == 0:
		return "_"
	case s.Failed == s.Runs:
		return "█"
	}
	bars := []rune("▂▃▄▅▆▇")
	return string(bars[len(bars)*s.Failed/s.Runs])
}

func (p *printer) knownBug(b *explain.Bug, verbose bool) {
	if b == nil {
		return
	}
	p.Line("")
	p.Text("Known bug " + b.Name + ": " + phrase.Sentence(b.About))
	for _, place := range b.Places {
		p.hanging("  in ", page.Location(place), 0)
		if !verbose {
			return
		}
		for line := range strings.Lines(place.Code) {
			p.Line("    " + escape.Line(strings.ReplaceAll(strings.TrimRight(line, "\n"), "\t", "  ")))
		}
	}
}
