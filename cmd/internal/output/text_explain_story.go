package output

import (
	"cmp"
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
		p.hanging("", "In this run, "+phrase.Sentence(page.Reason(x)), d.textLines)
		if forwarding := page.Forwarding(x.Story); forwarding != "" {
			p.Paragraph(forwarding)
		}
	} else if x.Trace != nil {
		p.Paragraph(page.Headline(x) + " The page has the space-time diagram of the run.")
	} else {
		p.Paragraph(page.Headline(x))
	}
	p.steps(x.Story.Steps, p.findings(x.Story.Findings, d), d)
}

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

// findings prints the first findings, and circumstances only with every detail. It returns
// the indexes of the steps that they cite.
func (p *printer) findings(all []explain.Finding, d detail) (cited []int) {
	total := len(all)
	if d != (detail{}) {
		all = slices.DeleteFunc(slices.Clone(all), func(f explain.Finding) bool { return f.Circumstance })
	}
	if d.findings > 0 {
		all = all[:min(len(all), d.findings)]
	}
	if len(all) == 0 {
		return nil
	}
	p.Line("")
	if len(all) < total {
		p.Text(fmt.Sprintf("Findings (%d of %d):", len(all), total))
	} else {
		p.Text("Findings:")
	}
	for _, f := range all {
		var numbers []string
		for _, i := range f.Steps {
			numbers, cited = append(numbers, fmt.Sprint(i+1)), append(cited, i)
		}
		remark := ""
		switch len(numbers) {
		case 0:
		case 1:
			remark = " (step " + numbers[0] + ")"
		default:
			remark = " (steps " + strings.Join(numbers, ", ") + ")"
		}
		if f.Circumstance {
			remark += " (this also happens in correct systems)"
		}
		if d.findings > 0 {
			f.Text = f.Brief()
		}
		statement, _, _ := strings.Cut(f.Text, "\n") // the other lines are quoted
		statement = strings.TrimSuffix(statement, ":")
		p.hanging("  - ", statement+remark+f.Text[len(statement):], d.textLines)
	}
	return cited
}

// steps prints the key steps of a story, or all steps with every detail. If there are too many, it prefers the cited
// steps, then the first fault, then requests and other faults. Of each sort it keeps the latest.
func (p *printer) steps(all []explain.Step, cited []int, d detail) {
	var shown []int
	for i := range all {
		shown = append(shown, i)
	}
	if d.steps > 0 {
		firstFault := slices.IndexFunc(all, func(s explain.Step) bool { return s.Key && s.Kind == explain.FaultStep })
		rank := func(i int) int {
			switch kind := all[i].Kind; {
			case i == len(all)-1 || slices.Contains(cited, i):
				return 0
			case i == firstFault:
				return 1
			case kind == explain.FaultStep || kind == explain.LossStep || kind == explain.RequestStep:
				return 2
			}
			return 3
		}
		shown = page.KeySteps(all)
		slices.SortFunc(shown, func(a, b int) int { return cmp.Or(rank(a)-rank(b), b-a) })
		shown = slices.Sorted(slices.Values(shown[:min(len(shown), d.steps)]))
	}
	if len(shown) == 0 {
		return
	}
	p.Line("")
	if len(shown) < len(all) {
		p.Text(fmt.Sprintf("Key steps (%d of %d; the page has all):", len(shown), len(all)))
	} else {
		p.Text("Steps:")
	}
	digits, clock := len(fmt.Sprint(len(all))), len(page.Clock(all[len(all)-1].At))
	for _, i := range shown {
		prefix := fmt.Sprintf("  %*d  %*s  ", digits, i+1, clock, page.Clock(all[i].At))
		p.hanging(prefix, all[i].Text, d.stepLines)
		if d.steps == 0 && len(all[i].Changes) > 0 {
			p.hanging(strings.Repeat(" ", len(prefix)), "  "+strings.Join(all[i].Changes, "\n  "), 0)
		}
	}
}
