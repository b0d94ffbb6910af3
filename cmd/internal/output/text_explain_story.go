package output

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"faultlab/checker/history"
	"faultlab/cmd/internal/phrase"
	"faultlab/cmd/internal/terminal"
	"faultlab/labs/explain"
	"faultlab/labs/explain/page"
)

// This file prints the story of an explanation: its violation, findings and steps.

// story prints the violation, the findings and the steps.
func (p *printer) story(x *explain.Explanation, d detail) {
	verbose := d == detail{}
	p.Line("")
	if page.Failed(x) {
		for _, l := range terminal.Wrap(page.Headline(x), p.Screen.Width) {
			p.Line(p.Screen.Paint(history.Fail, l))
		}
		if verbose && x.Violation.Statement != "" {
			p.Paragraph("It states: " + x.Violation.Statement)
		}
		p.Paragraph("In this run, " + phrase.Sentence(page.Reason(x)))
	} else if x.Trace != nil {
		p.Paragraph(page.Headline(x) + " The page has the space-time diagram of the run.")
	} else {
		p.Paragraph(page.Headline(x))
	}
	p.findings("Findings", x.Story.Findings, d.findings)
	p.steps(x.Story.Steps, d.stepLines)
}

// refinedStory prints the findings and steps that the first story did not have. If a step number of the first story
// has changed its meaning, it says so and prints the whole story.
func (p *printer) refinedStory(x *explain.Explanation, first *firstText, d detail) {
	if page.Reason(x) != first.reason {
		if page.Reduction(x) == "" {
			p.Line("")
		}
		p.Paragraph("In the shrunk run, " + phrase.Sentence(page.Reason(x)))
	}
	was, is := first.story, x.Story
	printed := shownSteps(was.Steps, d.stepLines)
	if renumbered(was, is, printed) {
		p.Line("")
		p.Paragraph("The steps have changed. The step numbers below replace those above.")
		p.findings("Findings", is.Findings, d.findings)
		p.steps(is.Steps, d.stepLines)
		return
	}
	found := slices.DeleteFunc(slices.Clone(is.Findings), func(f explain.Finding) bool {
		return slices.ContainsFunc(was.Findings, func(old explain.Finding) bool { return old.Text == f.Text })
	})
	p.findings("New findings", found, d.findings)
	added := slices.DeleteFunc(shownSteps(is.Steps, d.stepLines), func(i int) bool {
		quotesStep := func(f explain.Finding) bool { return quotesLines(f) && slices.Contains(f.Steps, i) }
		isQuoted := d != detail{} && is.Steps[i].Kind == explain.NodeStep && slices.ContainsFunc(found, quotesStep)
		return isQuoted || slices.Contains(printed, i)
	})
	p.stepList("Further steps:", is.Steps, added, d.stepLines)
}

// renumbered reports whether a step of the first story that was printed or cited has another number in the last story, or
// is missing from it.
func renumbered(first, last explain.Story, printed []int) bool {
	moved := func(i int) bool {
		return i >= len(last.Steps) || last.Steps[i].At != first.Steps[i].At || last.Steps[i].Text != first.Steps[i].Text
	}
	citesMoved := func(f explain.Finding) bool { return slices.ContainsFunc(f.Steps, moved) }
	return slices.ContainsFunc(printed, moved) || slices.ContainsFunc(first.Findings, citesMoved)
}

// quotesLines reports whether a finding quotes log lines below its statement.
func quotesLines(f explain.Finding) bool { return strings.Contains(f.Text, "\n") }

// hanging prints text after a prefix, and indents continuation lines by the width of the prefix. The lines of the text
// stay apart, and keep their indentation. Each is wrapped to at most limit lines; 0 means no limit. With a limit, a text
// of many lines keeps only its first and last lines, because a traceback has its message at one of its ends.
func (p *printer) hanging(prefix, text string, limit int) {
	indent := utf8.RuneCountInString(prefix)
	width := max(p.Screen.Width-indent, 16)
	lines := strings.Split(strings.TrimRight(text, "\n"), "\n")
	if end := 2 * limit; limit > 0 && len(lines) > 2*end+1 {
		omitted := len(lines) - 2*end
		lines = slices.Replace(lines, end, end+omitted, "... "+phrase.Count(omitted, "more line"))
	}
	for _, line := range lines {
		for _, l := range wrapIndented(line, width, limit) {
			p.Line(strings.TrimRight(prefix+l, " "))
			prefix = strings.Repeat(" ", indent)
		}
	}
}

// wrapIndented wraps one line to at most limit lines; 0 means no limit. An indented line keeps its indentation, and its
// continuation lines get more.
func wrapIndented(line string, width, limit int) []string {
	line = strings.ReplaceAll(line, "\t", "  ")
	margin, hang := min(len(line)-len(strings.TrimLeft(line, " ")), width/2), 0
	if margin > 0 {
		hang = 2
	}
	width -= margin + hang
	lines := terminal.Wrap(line, width)
	if limit > 0 && len(lines) > limit {
		last := []rune(strings.Join(lines[limit-1:], " "))
		lines = lines[:limit]
		lines[limit-1] = string(last[:min(len(last), width-3)]) + "..."
	}
	for i, l := range lines {
		lines[i] = strings.Repeat(" ", margin+min(i, 1)*hang) + l
	}
	return lines
}

// findings prints the first limit findings, and those that quote log lines. A limit of 0 prints all.
func (p *printer) findings(title string, all []explain.Finding, limit int) {
	if len(all) == 0 {
		return
	}
	p.Line("")
	var shown []explain.Finding
	for i, f := range all {
		if limit == 0 || i < limit || quotesLines(f) {
			shown = append(shown, f)
		}
	}
	if len(shown) < len(all) {
		title += fmt.Sprintf(" (%d of %d)", len(shown), len(all))
	}
	p.Text(title + ":")
	for _, f := range shown {
		var numbers []string
		for _, i := range f.Steps {
			numbers = append(numbers, fmt.Sprint(i+1))
		}
		cited := ""
		switch len(numbers) {
		case 0:
		case 1:
			cited = " (step " + numbers[0] + ")"
		default:
			cited = " (steps " + strings.Join(numbers, ", ") + ")"
		}
		if limit > 0 {
			f.Text = f.Brief()
		}
		statement, _, _ := strings.Cut(f.Text, "\n") // the other lines are quoted
		statement = strings.TrimSuffix(statement, ":")
		p.hanging("  - ", statement+cited+f.Text[len(statement):], 0)
	}
}

// steps prints the key steps of a story, or all steps if limit is 0. See [printer.hanging] for limit.
func (p *printer) steps(all []explain.Step, limit int) {
	shown, title := shownSteps(all, limit), "Steps:"
	if len(shown) < len(all) {
		title = fmt.Sprintf("Key steps (%d of %d; --verbose prints all):", len(shown), len(all))
	}
	p.stepList(title, all, shown, limit)
}

// shownSteps returns the indexes of the key steps, or of all steps if limit is 0.
func shownSteps(all []explain.Step, limit int) (indexes []int) {
	if limit > 0 {
		return page.KeySteps(all)
	}
	for i := range all {
		indexes = append(indexes, i)
	}
	return indexes
}

// stepList prints the steps with the given indexes, each with its number in the full list of steps.
func (p *printer) stepList(title string, all []explain.Step, indexes []int, limit int) {
	if len(indexes) == 0 {
		return
	}
	p.Line("")
	p.Text(title)
	digits, clock := len(fmt.Sprint(len(all))), len(page.Clock(all[len(all)-1].At))
	for _, i := range indexes {
		p.hanging(fmt.Sprintf("  %*d  %*s  ", digits, i+1, clock, page.Clock(all[i].At)), all[i].Text, limit)
	}
}
