package page

import (
	"fmt"
	"html/template"
	"slices"
	"strconv"
	"time"

	"faultlab/labs/tools/explain"
	"faultlab/labs/tools/trace"
)

// This file plots the failure rate of replays against the time at which they branch off the run. Horizontal positions
// are percentages, so the plot fits any width while its text keeps its size.

const (
	plotHeight    = 140 // pixels from 0% to 100%
	plotLine      = 16  // pixels of a line of text
	maxFaultNames = 6
	maxTicks      = 5
)

// A plot draws the measured failure rates within one time range.
type plot struct {
	canvas
	x        *explain.Explanation
	from, to time.Duration
	top      int // the height of 100%
}

// plots returns the failure-rate plot of the whole run. It also returns a magnified plot if the points near the largest
// rise are too close to tell apart. Either result may be "".
func plots(x *explain.Explanation) (whole, near template.HTML) {
	c := x.Certainty
	if c == nil || len(c.Points) == 0 {
		return "", ""
	}
	from, to := c.Points[0].At, c.Points[len(c.Points)-1].At
	for _, op := range citedOps(x) {
		to = max(to, op[1])
	}
	whole = drawPlot(x, from, to)
	reach := (to - from) / 25
	around := slices.DeleteFunc(slices.Clone(c.Points), func(p explain.Point) bool { return p.At < c.From-reach || p.At > c.To+reach })
	if c.From < c.To && c.To-c.From < reach && len(around) > 2 && around[len(around)-1].At-around[0].At > time.Millisecond {
		near = drawPlot(x, around[0].At, around[len(around)-1].At)
	}
	return whole, near
}

// citedOps returns the start and the end of each operation of the violation.
func citedOps(x *explain.Explanation) (spans [][2]time.Duration) {
	for _, i := range x.Violation.Ops {
		if h := x.Run.History; h != nil && i >= 0 && i < len(h.Ops) {
			spans = append(spans, [2]time.Duration{h.Ops[i].Call, h.Ops[i].Return})
		}
	}
	return spans
}

func drawPlot(x *explain.Explanation, from, to time.Duration) template.HTML {
	margin := max((to-from)/30, time.Millisecond)
	p := &plot{x: x, from: max(from-margin, 0), to: to + margin}
	p.drawFaults()
	p.drawAxes()
	if c := x.Certainty; c.From < c.To {
		p.span("x-jump", c.From, c.To, p.top-4, plotHeight+4)
		p.label("x-jump-name", c.From, p.top-8, "largest rise")
	}
	p.drawSeries("x-planned", func(at explain.Point) explain.Share { return at.Planned })
	p.drawSeries("x-calm", func(at explain.Point) explain.Share { return at.Calm })
	for _, op := range citedOps(x) {
		p.span("x-op", op[0], op[1], p.top+plotHeight+9, 6)
	}
	return template.HTML(fmt.Sprintf(`<svg class="x-plot" height="%d" role="img" aria-label="The share of continuations that `+
		`fail, by the moment at which they begin">%s</svg>`, p.top+plotHeight+2*plotLine+6, p.String()))
}

// percent returns the horizontal position of a time.
func (p *plot) percent(at time.Duration) float64 {
	return 100 * float64(min(max(at, p.from), p.to)-p.from) / float64(p.to-p.from)
}

// span draws a stretch of time. The style gives it an outline, so that a short one stays visible.
func (p *plot) span(class string, from, to time.Duration, y, height int) {
	if to >= p.from && from <= p.to {
		p.add(`<rect class="%s" x="%.2f%%" y="%d" width="%.2f%%" height="%d"/>`,
			class, p.percent(from), y, max(p.percent(to)-p.percent(from), 0.05), height)
	}
}

// label draws a text that starts or ends at a time, whichever leaves more room.
func (p *plot) label(class string, at time.Duration, y int, text string) {
	anchor, dx := "start", 4
	if p.percent(at) > 50 {
		anchor, dx = "end", -4
	}
	p.add(`<text class="%s" x="%.2f%%" dx="%d" y="%d" text-anchor="%s">%s</text>`, class, p.percent(at), dx, y, anchor, text)
}

// drawFaults draws the faults as bands, with a line for the name of each above the plot. It sets p.top.
func (p *plot) drawFaults() {
	var faults []explain.Fault
	for _, f := range p.x.Faults {
		if f.Kept && f.Window.End >= p.from && f.Window.Start <= p.to {
			faults = append(faults, f)
		}
	}
	named := len(faults) <= maxFaultNames
	if p.top = plotLine + 6; named {
		p.top += len(faults) * plotLine
	}
	for i, f := range faults {
		y := p.top
		if named {
			y = i * plotLine
			p.label("x-fault-name", f.Window.Start, y+12, fit(trace.FaultName(f.Window), 24))
		}
		p.span("x-fault", f.Window.Start, f.Window.End, y, p.top+plotHeight-y)
	}
}

func (p *plot) drawAxes() {
	for share := 0; share <= 100; share += 50 {
		p.add(`<line class="x-grid" x2="100%%" y1="%d" y2="%[1]d"/><text x="-6" y="%[1]d" dy="4" text-anchor="end">%d%%</text>`,
			p.top+plotHeight-plotHeight*share/100, share)
	}
	step := time.Millisecond
	for i := 0; (p.to-p.from)/step >= maxTicks; i++ { // 1, 2, 5, 10, ...
		step = step * []time.Duration{4, 5, 4}[i%3] / 2
	}
	for at := (p.from + step - 1) / step * step; at <= p.to; at += step {
		p.add(`<line class="x-grid" x1="%.2f%%" x2="%.2[1]f%%" y1="%d" y2="%d"/>`, p.percent(at), p.top, p.top+plotHeight+18)
		p.add(`<text x="%.2f%%" y="%d" text-anchor="middle">%s s</text>`,
			p.percent(at), p.top+plotHeight+2*plotLine, strconv.FormatFloat(float64(at/time.Millisecond)/1000, 'f', -1, 64))
	}
}

func (p *plot) drawSeries(class string, of func(explain.Point) explain.Share) {
	lastX, lastY := -1.0, 0
	for _, point := range p.x.Certainty.Points {
		s := of(point)
		if s.Runs == 0 || point.At < p.from || point.At > p.to {
			continue
		}
		x, y := p.percent(point.At), p.top+plotHeight-plotHeight*s.Failed/s.Runs
		if lastX >= 0 {
			p.add(`<line class="%s" x1="%.2f%%" y1="%d" x2="%.2f%%" y2="%d"/>`, class, lastX, lastY, x, y)
		}
		p.add(`<circle class="%s" cx="%.2f%%" cy="%d" r="3"><title>from %s: %d of %d failed</title></circle>`,
			class, x, y, Clock(point.At), s.Failed, s.Runs)
		lastX, lastY = x, y
	}
}
