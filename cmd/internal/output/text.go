package output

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
	"faultlab/cmd/internal/phrase"
	"faultlab/cmd/internal/terminal"
	"faultlab/labs"
)

var textFormat = format{
	name: "text", about: "a human-readable summary, wrapped to the terminal's width",
	run: textRun, set: textSet, regress: textRegress, campaign: textCampaign, goTests: textGoTests,
}

func bugNote(bug string) string {
	if bug == "" {
		return ""
	}
	return ", bug " + bug
}

// A printer prints the parts of a result.
type printer struct {
	*terminal.Printer
	tight bool // lists are shorter and optional lines are left out, so that a run fits on a screen
}

func newPrinter(w io.Writer, s terminal.Screen) *printer {
	return &printer{Printer: terminal.NewPrinter(w, s)}
}

// limit returns how many entries of a list are printed.
func (p *printer) limit(usual, tight int) int {
	if p.tight {
		return tight
	}
	return usual
}

// gap prints an empty line, unless space is tight.
func (p *printer) gap() {
	if !p.tight {
		p.Line("")
	}
}

// measure returns the number of lines that the given function would print.
func (p *printer) measure(print func(*printer)) int {
	trial := newPrinter(io.Discard, p.Screen)
	trial.tight = p.tight
	print(trial)
	return trial.Lines
}

// fits reports whether the output so far, and the lines that the given function would print, fit on a screen.
func (p *printer) fits(print func(*printer)) bool { return p.Lines+p.measure(print) < screenLines }

// reportPath prints the path of a run's report, if it has one.
func (p *printer) reportPath(folder string) {
	path := filepath.Join(folder, "report.html")
	if _, err := os.Stat(path); folder != "" && err == nil {
		p.Line("report:     " + path)
	}
}

func (p *printer) verdict(v history.Verdict, reason string) {
	lines := terminal.Wrap(v.String()+phrase.Colon(reason), p.Screen.Width-12)
	for i, l := range lines {
		if i == 0 {
			p.Line("verdict:    " + p.Screen.Paint(v, v.String()) + strings.TrimPrefix(l, v.String()))
			continue
		}
		p.Line(strings.Repeat(" ", 12) + l)
	}
}

// availability prints the percentage of operations that succeeded, with a row for each fault and a column for each
// region.
func (p *printer) availability(cells []labs.Availability) {
	cells = mergeForms(cells)
	var faults, regions []string
	for _, c := range cells {
		if !slices.Contains(faults, c.Fault) {
			faults = append(faults, c.Fault)
		}
		if !slices.Contains(regions, c.Region) {
			regions = append(regions, c.Region)
		}
	}
	// Move the row labs.Healed to the end. Each region lists its faults in time order but may lack some, so that row
	// may not be last yet.
	if i := slices.Index(faults, labs.Healed); i >= 0 {
		faults = append(slices.Delete(faults, i, i+1), labs.Healed)
	}
	at := map[[2]string]labs.Availability{}
	name, column := len("succeeded in"), len("100.0 %")
	for _, c := range cells {
		at[[2]string{c.Fault, c.Region}] = c
		name, column = max(name, len(c.Fault)), max(column, utf8.RuneCountInString(c.Region))
	}
	stacked := name+len(regions)*(column+2) > p.Screen.Width
	print := func(first string, cell func(region string) string) {
		text := terminal.Pad(first, name)
		if stacked {
			p.Line(first)
			text = " "
		}
		for _, region := range regions {
			word := cell(region)
			text += "  " + strings.Repeat(" ", max(0, column-utf8.RuneCountInString(word))) + word
		}
		p.Line(strings.TrimRight(text, " "))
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
		p.Text(fmt.Sprintf("latency with no fault, by region: median %s ms, 99th percentile %s ms",
			strings.Join(p50s, ", "), strings.Join(p99s, ", ")))
	}
}

// mergeForms merges the variants (forms) of each fault kind into one row if the availability table would have too many
// rows.
func mergeForms(cells []labs.Availability) []labs.Availability {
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
