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
	"faultlab/internal/plural"
	"faultlab/internal/spelling"
	"faultlab/labs"
	"faultlab/labs/tools/explain"
	"faultlab/labs/tools/explain/page"
)

// This file prints the story of an explanation: its violation, findings and steps.

// story prints the violation, the findings and the steps. It never shortens the violation.
func (p *printer) story(x *explain.Explanation, d detail) {
	verbose := d == detail{}
	p.Line("")
	if page.Failed(x) {
		for _, l := range terminal.Wrap(page.Headline(x), p.Screen.Width) {
			p.Line(p.Screen.Paint(history.Fail, l))
		}
		if verbose {
			p.Prefixed(ruleLabel, phrase.OneLine(x.Violation.Statement))
		}
		reason, output, _ := strings.Cut(phrase.Sentence(page.Reason(x)), "\n")
		p.hanging(seenLabel, reason, 0)
		if output != "" { // the reason quotes a log or a traceback
			p.hanging("", output, d.textLines)
		}
		if forwarding := page.Forwarding(x.Story); verbose && forwarding != "" {
			p.Paragraph(forwarding)
		}
	} else if x.Trace != nil {
		p.Paragraph(page.Headline(x) + " The page has the space-time diagram of the run.")
	} else {
		p.Paragraph(page.Headline(x))
	}
	if !page.Failed(x) && x.Run.Verdict == history.Undetermined {
		p.hanging(seenLabel, phrase.Sentence(whyUnknown(x.Run)), 0)
	}
	p.findings(x.Story.Findings, d)
	p.steps(x.Story.Steps, d)
}

// whyUnknown returns the reason of a run whose verdict is unknown, or else that of its first unknown guarantee.
func whyUnknown(run *labs.Run) string {
	for _, j := range run.Judged {
		if run.Reason == "" && j.Verdict == history.Undetermined {
			return spelling.Spoken(j.ID, j.Name) + ": " + j.Reason
		}
	}
	return run.Reason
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
		lines = slices.Replace(lines, end, end+omitted, "... "+plural.Count(omitted, "more line"))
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
		const gap = " ..."
		lines = lines[:limit]
		lines[limit-1] = terminal.Wrap(lines[limit-1], width-len(gap))[0] + gap // whole words
	}
	for i, l := range lines {
		lines[i] = strings.Repeat(" ", margin+min(i, 1)*hang) + l
	}
	return lines
}

// findings prints the first findings. With every detail, it also prints circumstances and the numbers of the steps.
func (p *printer) findings(all []explain.Finding, d detail) {
	if d != (detail{}) {
		for _, f := range all[:min(len(all), d.findings)] {
			if !f.Circumstance {
				p.hanging("", f.Brief(), d.textLines)
			}
		}
		return
	}
	if len(all) > 0 {
		p.Line("")
		p.Text("Findings:")
	}
	for _, f := range all {
		var numbers []string
		for _, i := range f.Steps {
			numbers = append(numbers, fmt.Sprint("step ", i+1))
		}
		remark := phrase.Aside(strings.Join(numbers, ", "))
		if f.Circumstance {
			remark += " (this also happens in correct systems)"
		}
		statement, _, _ := strings.Cut(f.Text, "\n") // the other lines are quoted
		statement = strings.TrimSuffix(statement, ":")
		p.hanging("  - ", statement+remark+f.Text[len(statement):], 0)
	}
}

// bestSteps returns the indexes of the steps that are printed with a detail, in the order of time.
func bestSteps(all []explain.Step, d detail) (best []int) {
	for i := range all {
		best = append(best, i)
	}
	slices.SortStableFunc(best, func(a, b int) int { return all[a].Rank - all[b].Rank })
	return slices.Sorted(slices.Values(best[:min(len(best), cmp.Or(d.steps, len(best)))]))
}

// statements returns what the story of x says with a detail, without its layout.
func statements(x *explain.Explanation, d detail) []string {
	all := []string{page.Reason(x)}
	for _, f := range x.Story.Findings {
		if !f.Circumstance || d == (detail{}) {
			all = append(all, f.Text)
		}
	}
	for _, i := range bestSteps(x.Story.Steps, d) {
		step := x.Story.Steps[i]
		all = append(all, page.Clock(step.At)+step.Text)
		if d == (detail{}) {
			all = append(all, step.Changes...)
		}
	}
	return all
}

// steps prints the steps of a story that have the best ranks, or all steps with every detail.
func (p *printer) steps(all []explain.Step, d detail) {
	if len(all) == 0 {
		return
	}
	shown := bestSteps(all, d)
	p.Line("")
	if d.steps > 0 {
		p.Text(fmt.Sprintf("Key steps (%d of the page's %d; times in seconds):", len(shown), len(all)))
	} else {
		p.Text("Steps:")
	}
	digits, clock := len(fmt.Sprint(len(all))), len(page.Clock(all[shown[len(shown)-1]].At))
	for _, i := range shown {
		at := fmt.Sprintf("%*s", clock, page.Clock(all[i].At))
		if d.steps > 0 {
			p.hanging(strings.TrimSuffix(at, "s"), all[i].Text, d.stepLines)
			continue
		}
		prefix := fmt.Sprintf("  %*d  %s  ", digits, i+1, at)
		p.hanging(prefix, strings.Join(append([]string{all[i].Text}, all[i].Changes...), "\n  "), 0)
	}
}
