package grading

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"faultlab/cmd/internal/escape"
	"faultlab/cmd/internal/terminal"
	"faultlab/labs/grade"
)

// points formats a score without trailing zeros: 7, 2.5.
func points(x float64) string { return strconv.FormatFloat(x, 'f', -1, 64) }

func writeText(w io.Writer, s terminal.Screen, g *grade.Grade) error {
	p := terminal.NewPrinter(w, s)
	name := g.Title
	if g.Student != "" {
		name += ", " + g.Student
	}
	p.Text(fmt.Sprintf("%s: %s of %d points", name, points(g.Points), g.Most))
	p.Prefixed("", notes(g))
	for _, t := range g.Tasks {
		p.Line("")
		p.Text(fmt.Sprintf("%s: %s of %d", t.Name, points(t.Points), t.Most))
		if !t.Done && t.Note == "" && g.Note == "" {
			p.Line("  not reached yet")
			continue
		}
		printEarned(p, t.Earned)
	}
	if g.LabVersion != "" {
		p.Line("")
		p.Line(gradedBy(g))
	}
	return p.Err
}

// notes returns the remarks on a whole grade.
func notes(g *grade.Grade) string {
	if g.Resembles == "" {
		return g.Note
	}
	return strings.TrimSpace(g.Note + "\nfor the teacher to review: " + g.Resembles)
}

// gradedBy returns the line that names the version of lab.
func gradedBy(g *grade.Grade) string { return "graded by lab " + g.LabVersion }

// printEarned prints the points of guarantees, each with its reason and its example.
func printEarned(p *terminal.Printer, all []grade.Earned) {
	for _, e := range all {
		what := e.ID
		if e.Name != e.ID {
			what += " " + e.Name
		}
		p.Text(fmt.Sprintf("  %s  %s of %d  %s",
			what, points(e.Points), e.Most, p.Screen.Paint(e.Verdict, e.Verdict.String())))
		p.Prefixed("    ", e.Why)
		if e.Example != nil {
			for _, l := range e.Example.Words {
				p.Prefixed("    - ", l)
			}
			if e.Example.Plan != "" {
				p.Line("    plan.yaml:")
				for l := range strings.Lines(e.Example.Plan) {
					p.Line("      " + strings.TrimRight(l, "\n"))
				}
			}
		}
		if e.Repeat != "" {
			p.Line("    see it: " + e.Repeat)
		}
	}
}

// feedback returns the feedback on one guarantee as text.
func feedback(e grade.Earned) string {
	lines := []string{e.Why}
	if e.Example != nil {
		lines = append(lines, e.Example.Words...)
		if e.Example.Plan != "" {
			lines = append(lines, "plan.yaml:", e.Example.Plan)
		}
	}
	if e.Repeat != "" {
		lines = append(lines, "see it: "+e.Repeat)
	}
	return escape.Text(strings.Join(lines, "\n"))
}

// PrintMisses prints the points of each task, and the entries that earned less than their points. It returns the number
// of these entries.
func PrintMisses(w io.Writer, s terminal.Screen, g *grade.Grade) (missed int, err error) {
	p := terminal.NewPrinter(w, s)
	p.Prefixed("", g.Note)
	for _, t := range g.Tasks {
		t.Earned = slices.DeleteFunc(t.Earned, func(e grade.Earned) bool { return e.Points >= float64(e.Most) })
		missed += len(t.Earned)
		if g.Note == "" { // otherwise nothing ran, and the note says why
			p.Text(fmt.Sprintf("%s: %s of %d", t.Name, points(t.Points), t.Most))
			printEarned(p, t.Earned)
		}
	}
	return missed, p.Err
}
