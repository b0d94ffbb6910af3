package cmd

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"faultlab/checker/history"
	"faultlab/labs"
)

var textFormat = format{name: "text", about: "a human-readable summary, wrapped to the terminal's width", run: textRun, set: textSet, regress: textRegress, campaign: textCampaign}

// narrow is the screen width below which each row of a table takes two lines.
const narrow = 72

func bugNote(bug string) string {
	if bug == "" {
		return ""
	}
	return ", bug " + bug
}

// because returns a reason in parentheses after a space, or "" if it is empty.
func because(reason string) string {
	if reason == "" {
		return ""
	}
	return "  (" + reason + ")"
}

// oneLine replaces each run of white space with one space.
func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

// sentence ends a reason with a full stop.
func sentence(reason string) string { return strings.TrimRight(reason, ". \n") + "." }

// A printer prints lines, and keeps the first error.
type printer struct {
	w     io.Writer
	s     screen
	lines int
	err   error
	tight bool // lists are shorter and optional lines are left out, so that a run fits on a screen
}

// most returns how many entries of a list are printed.
func (p *printer) most(usual, tight int) int {
	if p.tight {
		return tight
	}
	return usual
}

// gap prints an empty line, unless space is tight.
func (p *printer) gap() {
	if !p.tight {
		p.line("")
	}
}

// measure returns the number of lines that print would print.
func (p *printer) measure(print func(*printer)) int {
	trial := &printer{w: io.Discard, s: p.s, tight: p.tight}
	print(trial)
	return trial.lines
}

func (p *printer) line(text string) {
	p.lines++
	if p.err == nil {
		_, p.err = fmt.Fprintln(p.w, text)
	}
}

// text prints a paragraph, its further lines indented.
func (p *printer) text(text string) {
	for i, l := range wrap(text, p.s.width-2) {
		if i > 0 {
			l = "  " + l
		}
		p.line(l)
	}
}

// paragraph prints a paragraph without indentation.
func (p *printer) paragraph(text string) {
	for _, l := range wrap(text, p.s.width) {
		p.line(l)
	}
}

// page prints the path of a run's report, if it has one.
func (p *printer) page(folder string) {
	path := filepath.Join(folder, "report.html")
	if _, err := os.Stat(path); folder != "" && err == nil {
		p.line("report:     " + path)
	}
}

func (p *printer) verdict(v history.Verdict, reason string) {
	lines := wrap(v.String()+colon(reason), p.s.width-12)
	for i, l := range lines {
		if i == 0 {
			p.line("verdict:    " + p.s.paint(v, v.String()) + strings.TrimPrefix(l, v.String()))
			continue
		}
		p.line(strings.Repeat(" ", 12) + l)
	}
}

func colon(text string) string {
	if text == "" {
		return ""
	}
	return ": " + text
}

// availability prints the percentage of operations that succeeded, with a row for each fault and a column for each region.
func (p *printer) availability(cells []labs.Availability) {
	cells = coarse(cells)
	var faults, regions []string
	for _, c := range cells {
		if !slices.Contains(faults, c.Fault) {
			faults = append(faults, c.Fault)
		}
		if !slices.Contains(regions, c.Region) {
			regions = append(regions, c.Region)
		}
	}
	// Each region lists its faults in time order, but may lack some, so Healed is moved to the end.
	if i := slices.Index(faults, labs.Healed); i >= 0 {
		faults = append(slices.Delete(faults, i, i+1), labs.Healed)
	}
	at := map[[2]string]labs.Availability{}
	name, column := len("succeeded in"), len("100.0 %")
	for _, c := range cells {
		at[[2]string{c.Fault, c.Region}] = c
		name, column = max(name, len(c.Fault)), max(column, utf8.RuneCountInString(c.Region))
	}
	stacked := name+len(regions)*(column+2) > p.s.width
	print := func(first string, cell func(region string) string) {
		text := pad(first, name)
		if stacked {
			p.line(first)
			text = " "
		}
		for _, region := range regions {
			word := cell(region)
			text += "  " + strings.Repeat(" ", max(0, column-utf8.RuneCountInString(word))) + word
		}
		p.line(strings.TrimRight(text, " "))
	}
	print("succeeded in", func(region string) string { return region })
	for _, fault := range faults {
		print(fault, func(region string) string {
			c := at[[2]string{fault, region}]
			if c.Asked == 0 {
				return "-"
			}
			mille := c.OK * 1000 / c.Asked
			return fmt.Sprintf("%d.%d %%", mille/10, mille%10)
		})
	}
	var calm []time.Duration
	for _, c := range cells {
		if c.Fault == labs.Calm && c.OK > 0 {
			calm = append(calm, c.P50, c.P99)
		}
	}
	if len(calm) > 0 {
		var p50s, p99s []string
		for i := 0; i < len(calm); i += 2 {
			p50s, p99s = append(p50s, millis(calm[i])), append(p99s, millis(calm[i+1]))
		}
		p.text(fmt.Sprintf("latency with no fault, by region: median %s ms, 99th percentile %s ms", strings.Join(p50s, ", "), strings.Join(p99s, ", ")))
	}
}

// coarse merges the forms of each fault if the table would have too many rows.
func coarse(cells []labs.Availability) []labs.Availability {
	const most = 10 // rows
	var faults []string
	for _, c := range cells {
		if !slices.Contains(faults, c.Fault) {
			faults = append(faults, c.Fault)
		}
	}
	if len(faults) <= most {
		return cells
	}
	var out []labs.Availability
	for _, c := range cells {
		c.Fault, _, _ = strings.Cut(c.Fault, ":")
		i := slices.IndexFunc(out, func(o labs.Availability) bool { return o.Region == c.Region && o.Fault == c.Fault })
		if i < 0 {
			out = append(out, c)
			continue
		}
		out[i].Asked, out[i].OK = out[i].Asked+c.Asked, out[i].OK+c.OK
	}
	return out
}

func millis(d time.Duration) string {
	tenths := d / (100 * time.Microsecond)
	return fmt.Sprintf("%d.%d", tenths/10, tenths%10)
}

func count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}
