package output

import (
	"fmt"

	"faultlab/cmd/internal/terminal"
	"faultlab/internal/plural"
	"faultlab/labs"
)

const (
	maxLostListed    = 5 // lost writes that are printed without --verbose
	maxOutagesListed = 4
)

// impact prints the lost writes and the outages of a run, and an empty line. It prints nothing if it has neither.
func (p *printer) impact(impact *labs.Impact, verbose bool) {
	if impact == nil || impact.Losses == nil && len(impact.Outages) == 0 {
		return
	}
	if impact.Losses != nil {
		p.losses(*impact.Losses, verbose)
		if n := impact.Losses.Duplicated; n > 0 {
			p.Text(fmt.Sprintf("duplicated writes: %d (--consistency exactly-once forbids duplicates)", n))
		}
	}
	p.outages(impact, verbose)
	p.gap()
}

// losses prints the count of lost writes, and the first of them.
func (p *printer) losses(l labs.Losses, verbose bool) {
	text := "lost writes: " + l.String()
	if l.Note != "" {
		text += " (" + l.Note + ")"
	}
	p.Text(text)
	listed := l.Writes
	if !verbose {
		listed = listed[:min(len(listed), p.limit(maxLostListed, 3))]
	}
	for _, w := range listed {
		text := fmt.Sprintf("%s via %s", w.Write, w.Node)
		if w.Fault != "" {
			text += ", " + w.Fault
		}
		p.item(fmt.Sprintf("%.3f s", w.At.Seconds()), text)
	}
	if more := len(l.Writes) - len(listed); more > 0 {
		p.Line(fmt.Sprintf("  and %d more, up to %.3f s; %s lists all",
			more, l.Writes[len(l.Writes)-1].At.Seconds(), labs.ResultsFile))
	}
}

// outages prints how long writes were unavailable after each fault. If there are many faults, it prints the longest
// outages, and each of them only once.
func (p *printer) outages(impact *labs.Impact, verbose bool) {
	listed := impact.Outages
	if len(listed) == 0 {
		return
	}
	var further map[labs.Outage]int
	var others []labs.Outage
	if most := p.limit(maxOutagesListed, 1); !verbose && len(listed) > most+1 {
		listed, further, others = impact.LongestOutages(most)
	}
	p.Line("writes unavailable:")
	for _, o := range listed {
		text := fmt.Sprintf("after %s at %.1f s", o.Fault, o.At.Seconds())
		if n := further[o]; n > 0 {
			text += " and " + plural.Count(n, "further fault")
		}
		if o.Unrecovered {
			text += ", until the end of the run"
		}
		p.item(o.Length(), text)
	}
	if len(others) == 1 {
		p.item(others[0].Length(), "after the other fault")
	} else if len(others) > 1 {
		p.item(others[0].Length(), fmt.Sprintf("or less after each of the other %d faults", len(others)))
	}
}

// item prints a right-aligned figure, and a text beside it.
func (p *printer) item(figure, text string) {
	const column = 11
	for _, l := range terminal.Wrap(text, p.Screen.Width-column-2) {
		p.Line(fmt.Sprintf("%*s  %s", column, figure, l))
		figure = ""
	}
}

// impactSum prints the lost writes and the outages of several runs, and an empty line.
func (p *printer) impactSum(sum *labs.Sum) {
	if sum == nil {
		return
	}
	lines := sum.Impact.Lines()
	for _, l := range lines {
		p.Text(l)
	}
	if len(lines) > 0 {
		p.Line("")
	}
}
