package output

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/cmd/internal/escape"
	"faultlab/cmd/internal/phrase"
	"faultlab/cmd/internal/terminal"
	"faultlab/labs/tools/explain"
	"faultlab/labs/tools/explain/page"
	"faultlab/labs/tools/report"
	"faultlab/labs/tools/trace"
)

const (
	explanationLines = 40 // the most lines of lab explain without --verbose, on a screen of 80 columns
)

// A detail says how much of an explanation is printed. The zero value prints everything.
type detail struct {
	findings  int // the most findings
	steps     int // the most steps
	stepLines int // the most lines for the text of one step
	textLines int // the most lines for a finding, a fault, a note or a line of quoted output
}

// PrintFirstStory prints the story of a first explanation, if a person is waiting for it at a terminal. It then calls
// writePage, which returns the folder of the page, or "" if there is no page.
func (o *Writer) PrintFirstStory(x *explain.Explanation, writePage func() (folder string)) {
	if !o.human || o.Quiet || o.screen.Piped {
		writePage()
		return
	}
	p := newPrinter(o.stdout, o.screen)
	const others = 4 // the lines that name the run and the page, and announce the refinement
	o.told = statements(x, p.fitted(explanationLines-others, o.Verbose, func(p *printer, d detail) { p.story(x, d) }))
	p.Line("")
	if folder := writePage(); folder != "" {
		p.Line("first page: " + filepath.Join(folder, report.ExplanationFile))
	}
	p.Paragraph("Refining with more replays. Ctrl-C prints what is known so far.")
}

// PrintExplanation prints x, whose page is in folder. folder is "" if the page could not be written. next has the
// commands to try next. The story is left out if it adds nothing to that of [Writer.PrintFirstStory].
func (o *Writer) PrintExplanation(x *explain.Explanation, folder string, next []string) error {
	if !o.human {
		j := newExplanationJSON(x, folder)
		j.Next = next
		return writeJSON(o.stdout, j)
	}
	p, path := newPrinter(o.stdout, o.screen), filepath.Join(folder, report.ExplanationFile)
	if run := x.Original; o.Quiet {
		p.Line(fmt.Sprintf("%s  %s seed %d  %s%s",
			p.Screen.Paint(run.Verdict, run.Verdict.String()), run.Lab, run.Options.Seed, path,
			phrase.Aside(phrase.OneLine(verdictReason(run, true)))))
		return p.Err
	}
	p.fitted(explanationLines-1, o.Verbose, func(p *printer, d detail) { // one line names the run
		p.explanation(x, d, o.told)
		if folder != "" {
			p.Line("page: " + path)
		}
		for i, command := range next {
			p.Line([]string{"next: ", "      "}[min(i, 1)] + command)
		}
	})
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
// It returns that detail.
func (p *printer) fitted(lines int, verbose bool, print func(*printer, detail)) detail {
	if verbose {
		print(p, detail{})
		return detail{}
	}
	const fewSteps = 5 // below this, the other parts are shortened first
	d := detail{findings: 2, steps: lines, stepLines: 3, textLines: 4}
	for d.steps > 1 && p.measure(func(p *printer) { print(p, d) }) > lines {
		switch {
		case d.steps <= 2*fewSteps && d.findings > 1:
			d.findings--
		case d.steps <= fewSteps && d.textLines > 1:
			d.textLines--
		default:
			d.steps--
		}
	}
	print(p, d)
	return d
}

// explanation prints x, and its story unless that has only the statements in told. The contrast is printed only with
// every detail.
func (p *printer) explanation(x *explain.Explanation, d detail, told []string) {
	verbose := d == detail{}
	if x.Original != nil && tooBusy(x.Original) {
		p.Paragraph(busyLead + "this run, so the nodes may be correct; " + busyRemedy + ".")
	}
	if reduction := page.Reduction(x); reduction != "" {
		p.Text(reduction)
	}
	if slices.ContainsFunc(statements(x, d), func(s string) bool { return !slices.Contains(told, s) }) {
		p.story(x, d)
	}
	p.Line("")
	if verbose {
		p.contrast(x.Contrast)
	}
	tested := slices.ContainsFunc(x.Faults, func(f explain.Fault) bool { return f.Need != explain.Untested })
	if tested || !x.Incomplete {
		p.needs(x, d)
	}
	p.certainty(x.Certainty)
	p.knownBug(x.Bug, d)
	notes := page.Notes(x)
	if verbose {
		for _, note := range notes {
			p.Text("note: " + note)
		}
		return
	}
	// Without the list of all faults, this note would seem to contradict the summary of the needs.
	notes = slices.DeleteFunc(notes, func(note string) bool { return note == explain.OtherFaultsSuffice })
	if len(notes) > 0 {
		p.hanging("note: ", strings.Join(notes, " "), min(d.textLines, 3))
	}
}

// contrast prints the first difference between a node's behavior with and without a known bug.
func (p *printer) contrast(c *explain.Contrast) {
	if c == nil {
		return
	}
	side := func(name string, steps []explain.Step) {
		prefix := terminal.Pad("  "+name, len("  without:  "))
		if len(steps) == 0 {
			p.hanging(prefix, c.Node+" does nothing", 0)
		}
		for _, s := range steps {
			p.hanging(prefix+page.Clock(s.At)+"  ", s.Text, 0)
			prefix = strings.Repeat(" ", len(prefix))
		}
	}
	p.Text("First effect of the bug, at " + page.Clock(c.At) + " on " + c.Node + " (it may be harmless):")
	if len(c.Before) > 0 {
		side("before:", c.Before)
	}
	side("with:", c.With)
	side("without:", c.Without)
	p.Line("")
}

// needs prints whether the failure needs each fault and each kind of admin action.
func (p *printer) needs(x *explain.Explanation, d detail) {
	faultless := page.Faultless(x)
	if d != (detail{}) {
		if text := cmp.Or(needsSummary(x.Faults), faultless); text != "" {
			p.hanging("", text, d.textLines)
		}
		return
	}
	if len(x.Faults) > 0 || faultless != "" {
		p.Text(cmp.Or(faultless, "Faults:"))
	}
	for _, f := range x.Faults {
		text := page.FaultText(f.Window) + " at " + page.Clock(f.Window.Start) + phrase.Colon(f.Reason)
		p.hanging("  "+terminal.Pad(string(f.Need), len(explain.Unnecessary))+"  ", text, 0)
	}
}

// needsSummary lists the faults and admin actions of the explained run by the result of their test.
func needsSummary(faults []explain.Fault) string {
	var parts []string
	for _, need := range []explain.Need{explain.Necessary, explain.Unclear, explain.Untested, explain.Unnecessary} {
		var names, actions []string
		for _, f := range faults {
			switch {
			case !f.Kept || f.Need != need:
			case f.Window.Kind == trace.AdminAction && need == explain.Unnecessary: // the story need not show it
			case f.Window.Kind == trace.AdminAction:
				actions = append(actions, f.Window.Form)
			default:
				names = append(names, page.FaultText(f.Window)+" at "+page.Clock(f.Window.Start))
			}
		}
		count := len(names) + len(actions)
		if len(actions) == 1 {
			names = append(names, "the admin action "+actions[0])
		} else if actions != nil {
			names = append(names, "the admin actions "+strings.Join(actions, ", "))
		}
		switch list := strings.Join(names, " and "); {
		case names == nil:
		case need == explain.Necessary:
			parts = append(parts, "The failure needs "+list+".")
		case need == explain.Unclear:
			parts = append(parts, "The failure may need "+list+".")
		case need == explain.Unnecessary && len(names) > 1 && parts == nil:
			parts = append(parts, fmt.Sprintf("No single fault is needed: each of the %d can be left out.", len(names)))
		case need == explain.Unnecessary && len(names) > 1:
			parts = append(parts, fmt.Sprintf("%d other faults can each be left out.", len(names)))
		case need == explain.Unnecessary:
			parts = append(parts, "The run also fails without "+list+".")
		case count > 2:
			parts = append(parts, fmt.Sprintf("%d faults or admin actions were not tested.", count))
		default:
			parts = append(parts, "Not tested: "+list+".")
		}
	}
	return strings.Join(parts, " ")
}

// certainty prints the summary, and a plot over time with a row for each kind of continuation.
func (p *printer) certainty(c *explain.Certainty) {
	if c == nil {
		return
	}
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

func (p *printer) knownBug(b *explain.Bug, d detail) {
	if b == nil {
		return
	}
	p.hanging("", "Known bug "+b.Name+": "+phrase.Sentence(b.About), d.textLines)
	for _, place := range b.Places {
		p.hanging("  in ", page.Location(place), 0)
		if d != (detail{}) {
			return
		}
		for line := range strings.Lines(place.Code) {
			p.Line("    " + escape.Line(strings.ReplaceAll(strings.TrimRight(line, "\n"), "\t", "  ")))
		}
	}
}
