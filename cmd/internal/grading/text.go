package grading

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"faultlab/checker/history"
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
	apart := true                  // tasks that take one line have no empty line between them
	reasons := map[string]string{} // the first task with each result of onlyReason
	stated := map[string]bool{}
	tasks, shortened := shownTasks(g)
	for _, t := range tasks {
		passed := !slices.ContainsFunc(t.Earned, func(e grade.Earned) bool { return e.Verdict != history.Pass })
		heading, why := fmt.Sprintf("%s: %s of %d", t.Name, points(t.Points), t.Most), onlyReason(t)
		first, repeated := reasons[why]
		if repeated {
			heading += fmt.Sprintf(", for the same reason as %q", first)
		} else if why != "" {
			reasons[why] = t.Name
		}
		brief := passed || repeated
		if apart || !brief {
			p.Line("")
		}
		apart = !brief
		p.Text(heading)
		if !brief {
			printEarned(p, t.Earned, stated)
		}
	}
	if shortened {
		p.Line("")
		p.Text("Fix this first. For all tasks and details, add --format html=grade.html.")
	}
	if g.LabVersion != "" {
		p.Line("")
		p.Line(gradedBy(g))
	}
	return p.Err
}

// shownTasks returns the tasks to print. A program that earns nothing and cannot be judged in its first task, such as
// a starter, fails everywhere for one cause. Only its first failure is shown, with the end of the example.
func shownTasks(g *grade.Grade) (tasks []grade.Result, shortened bool) {
	const exampleLines = 4
	unknown := func(e grade.Earned) bool { return e.Verdict == history.Undetermined }
	if g.Points > 0 || len(g.Tasks) < 2 || !slices.ContainsFunc(g.Tasks[0].Earned, unknown) {
		return g.Tasks, false
	}
	first := g.Tasks[0]
	for _, e := range first.Earned {
		if e.Example != nil {
			words := e.Example.Words
			e.Example = &grade.Example{Words: words[max(0, len(words)-exampleLines):]}
			first.Earned = []grade.Earned{e}
			return []grade.Result{first}, true
		}
	}
	return g.Tasks, false
}

// onlyReason returns the reason that all entries of a task share, if all are unknown and have no example, or else "".
func onlyReason(t grade.Result) (why string) {
	for _, e := range t.Earned {
		if e.Verdict != history.Undetermined || e.Example != nil || e.Why != t.Earned[0].Why {
			return ""
		}
		why = e.Why
	}
	return why
}

// notes returns the remarks on a whole grade.
func notes(g *grade.Grade) string {
	all := strings.TrimSpace(g.Note + "\n" + g.Notice)
	if g.Resembles == "" {
		return all
	}
	return strings.TrimSpace(all + "\nfor the teacher to review: " + g.Resembles)
}

// gradedBy returns the line that names the version of lab.
func gradedBy(g *grade.Grade) string { return "graded by lab " + g.LabVersion }

// printEarned prints the points of guarantees, and the reason and the example of each loss. Entries that passed share a
// line, and so do entries with the same reason. stated has the expectations that were printed before.
func printEarned(p *terminal.Printer, all []grade.Earned, stated map[string]bool) {
	for all = slices.Clone(all); len(all) > 0; {
		e := all[0]
		var names []string
		all = slices.DeleteFunc(all, func(other grade.Earned) bool {
			if other.Verdict != e.Verdict || e.Verdict != history.Pass && other.Why != e.Why {
				return false
			}
			if other.Example != nil && other.Example != e.Example {
				return false
			}
			name := strings.Join(slices.Compact([]string{other.ID, other.Name}), " ")
			names = append(names, fmt.Sprintf("%s %s of %d", name, points(other.Points), other.Most))
			return true
		})
		p.Prefixed("  ", strings.Join(names, ", ")+": "+p.Screen.Paint(e.Verdict, e.Verdict.String()))
		if e.Verdict == history.Pass {
			continue
		}
		p.Prefixed("    ", e.Why)
		if e.Expected != "" && !stated[e.Expected] {
			stated[e.Expected] = true
			p.Prefixed("    expected: ", e.Expected)
		}
		if e.Seen != "" {
			p.Prefixed("    seen: ", e.Seen)
		}
		if e.Example != nil {
			for _, l := range e.Example.Words {
				p.Prefixed("    - ", l)
			}
		}
		if e.Repeat != "" {
			p.CommandAfter("    see it:", e.Repeat)
		}
		if e.Try != "" {
			p.CommandAfter("    try:", e.Try)
		}
		if e.Explain != "" {
			p.CommandAfter("    see why:", e.Explain)
		}
	}
}

// feedback returns the feedback on one guarantee as text.
func feedback(e grade.Earned) string {
	lines := []string{e.Why}
	add := func(label, text string) {
		if text != "" {
			lines = append(lines, label+": "+text)
		}
	}
	add("expected", e.Expected)
	add("seen", e.Seen)
	if e.Example != nil {
		lines = append(lines, e.Example.Words...)
	}
	add("see it", e.Repeat)
	add("try", e.Try)
	add("see why", e.Explain)
	return escape.Text(strings.Join(lines, "\n"))
}

// PrintMisses prints the points of each task, and the entries that earned less than their points. It returns the number
// of these entries.
func PrintMisses(w io.Writer, s terminal.Screen, g *grade.Grade) (missed int, err error) {
	p := terminal.NewPrinter(w, s)
	p.Prefixed("", notes(g))
	stated := map[string]bool{}
	for _, t := range g.Tasks {
		t.Earned = slices.DeleteFunc(t.Earned, func(e grade.Earned) bool { return e.Points >= float64(e.Most) })
		missed += len(t.Earned)
		if g.Note == "" { // otherwise nothing ran, and the note says why
			p.Text(fmt.Sprintf("%s: %s of %d", t.Name, points(t.Points), t.Most))
			printEarned(p, t.Earned, stated)
		}
	}
	return missed, p.Err
}
