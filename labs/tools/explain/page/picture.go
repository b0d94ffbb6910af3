package page

import (
	_ "embed"
	"slices"
	"time"

	"faultlab/internal/spelling"
	"faultlab/labs/tools/explain"
	"faultlab/labs/tools/report"
	"faultlab/labs/tools/trace"
)

// This file draws a sequence as SVG. Time runs to the right, as in every other picture of a run. The labels form two
// staircases: those of the left half start above their columns, and those of the right half end below theirs. So no text
// can overlap another text or a line.

//go:embed picture.css
var pictureCSS string

// Sizes of the picture, in pixels unless stated otherwise.
const (
	labelChars   = 56   // characters of a label; a story's own labels are shorter
	nameChars    = 16   // characters of a lane's name
	pictureWidth = 1040 // unless the columns need more
	minPitch     = 24   // between columns
	laneHeight   = 32
	labelHeight  = 17
	axisHeight   = 22
	arrowPitch   = 7  // between the arrows of one column
	panelSteps   = 24 // a longer sequence continues in another panel below
)

// Picture returns an SVG sequence diagram of the events that led to the violation, or nil if x has no story. For a long
// story it shows only the key steps.
func Picture(x *explain.Explanation) []byte {
	if len(x.Story.Steps) == 0 {
		return nil
	}
	return []byte(newPicture(x, true).svg(report.CSS + pictureCSS)) // the report's style has the colours
}

// A picture is a sequence diagram with its computed layout.
type picture struct {
	*sequence
	gutter        int // the width of the lanes' names
	width, height int

	back, front canvas
	legend      []legendEntry
}

// A panel is the part of a picture that shows the columns from first up to, but not including, end.
type panel struct {
	*picture
	first, end  int
	xs          []int // of each column, from first
	above       int   // the number of labels above the lanes
	top, bottom int   // of the lanes
}

// A legendEntry explains a symbol that the picture uses. draw centres a sample on a point.
type legendEntry struct {
	text string
	draw func(x, y int)
}

func newPicture(x *explain.Explanation, brief bool) *picture {
	p := &picture{sequence: newSequence(x.Story, x.Trace, brief)}
	p.gutter = textWidth(Clock(p.columns[len(p.columns)-1].at)) + 12
	for _, lane := range p.lanes {
		p.gutter = max(p.gutter, textWidth(laneTitle(lane))+20)
	}
	p.width = pictureWidth
	var panels []*panel
	count := (len(p.columns) + panelSteps - 1) / panelSteps
	for i := range count {
		n := &panel{picture: p, first: i * len(p.columns) / count, end: (i + 1) * len(p.columns) / count}
		p.width, panels = max(p.width, p.gutter+n.leastWidth()), append(panels, n)
	}
	for _, n := range panels {
		n.layOut()
		n.drawLanes()
		for i := n.first; i < n.end; i++ {
			n.drawColumn(i)
		}
	}
	p.drawLegend()
	return p
}

func (p *picture) svg(style string) string {
	var c canvas
	c.add(`<svg xmlns="http://www.w3.org/2000/svg" class="seq" viewBox="0 0 %d %d" width="%[1]d" height="%[2]d" `+
		`style="--width:%[1]dpx" role="group" aria-label="A sequence diagram of the steps that led to the failure">`, p.width, p.height)
	if style != "" {
		c.WriteString("<style>" + style + "</style>\n")
	}
	c.add(`<rect class="seq-paper" width="%d" height="%d"/>`, p.width, p.height)
	return c.String() + p.back.String() + p.front.String() + "</svg>\n"
}

// laneTitle names a lane with its role, because a client and a node may have the same name.
func laneTitle(lane string) string {
	name, client := trace.Client(lane)
	if client {
		return "client " + fit(spelling.ClientNumber(name), nameChars)
	}
	return "node " + fit(name, nameChars)
}

// leastWidth returns the width that the panel's columns and gaps need.
func (p *panel) leastWidth() (width int) {
	for i := p.first; i < p.end; i++ {
		width += p.gapWidth(i) + p.columns[i].width()
	}
	return width
}

// layOut spreads the columns over the picture's width, and places the panel at the bottom of the picture.
func (p *panel) layOut() {
	x, spare := p.gutter, (p.width-p.gutter-p.leastWidth())/(p.end-p.first)
	for i := p.first; i < p.end; i++ {
		width := p.columns[i].width() + spare
		x += p.gapWidth(i)
		p.xs = append(p.xs, x+width/2)
		if x+width/2 <= p.width/2 {
			p.above++
		}
		x += width
	}
	p.top = p.height + p.above*labelHeight + 8
	p.bottom = p.top + len(p.lanes)*laneHeight
	p.height = p.bottom + axisHeight + (len(p.xs)-p.above+1)*labelHeight
}

// text returns the label of a column, with the delay of its messages.
func (c column) text() string {
	for _, a := range c.arrows {
		if a.fate == delayed {
			note := " (took " + report.Duration(a.took) + ")"
			return fit(c.label, labelChars-len(note)) + note
		}
	}
	return fit(c.label, labelChars)
}

func (c column) width() int { return minPitch + arrowPitch*max(len(c.arrows)-1, 0) }

// gapBefore returns the time since the previous column if it is long for this story, and otherwise 0.
func (p *picture) gapBefore(i int) time.Duration {
	if i == 0 {
		return 0
	}
	gap, span := p.columns[i].at-p.columns[i-1].at, p.columns[len(p.columns)-1].at-p.columns[0].at
	if gap < min(max(span/8, 100*time.Millisecond), time.Second) {
		return 0
	}
	return gap
}

// gapWidth returns the room for the label of the gap before column i.
func (p *panel) gapWidth(i int) int {
	if i == p.first || p.gapBefore(i) == 0 {
		return 0
	}
	return textWidth("+" + report.Duration(p.gapBefore(i)))
}

func (p *panel) y(lane string) int {
	return p.top + slices.Index(p.lanes, lane)*laneHeight + laneHeight/2
}

// x returns the x coordinate of a time. If several columns have that time, a fault's column is preferred.
func (p *panel) x(at time.Duration) int {
	i := slices.IndexFunc(p.columns, func(c column) bool { return c.at == at && c.kind == explain.FaultStep })
	if i < 0 {
		i = slices.IndexFunc(p.columns, func(c column) bool { return c.at >= at })
	}
	switch {
	case i < 0 || i >= p.end:
		return p.width
	case i >= p.first && p.columns[i].at == at:
		return p.xs[i-p.first]
	case i <= p.first:
		return p.gutter
	}
	return (p.xs[i-p.first-1] + p.xs[i-p.first]) / 2
}

func (p *panel) drawLanes() {
	for _, b := range p.bands {
		if b.Kind == trace.FaultBand {
			p.drawBand(b)
		}
	}
	for _, lane := range p.lanes {
		role, radius, y := "node", 2, p.y(lane)
		if _, client := trace.Client(lane); client {
			role, radius = "client", 10
		}
		p.back.add(`<path class="seq-lane seq-%s" d="M%d %dH%d"/>`, role, p.gutter-4, y, p.width)
		p.front.add(`<g class="seq-head seq-%s"><rect x="1" y="%d" width="%d" height="20" rx="%d"/><text x="%d" y="%d">%s</text></g>`,
			role, y-10, p.gutter-6, radius, p.gutter/2-2, y+4, laneTitle(lane))
	}
	for _, b := range p.bands {
		if b.Kind != trace.FaultBand {
			p.drawBand(b)
		}
	}
	p.front.add(`<text class="seq-time" x="1" y="%d">%s</text>`, p.bottom+14, Clock(p.columns[p.first].at))
}

// flag returns class if on is true, and otherwise "".
func flag(on bool, class string) string {
	if on {
		return class
	}
	return ""
}

// bandStyles gives the height and the legend text for each kind of band. A band marks an interval on a node's lane in
// the diagram.
var bandStyles = map[trace.BandKind]struct {
	height int
	name   string
}{
	trace.FaultBand: {laneHeight, "fault active"}, trace.DownBand: {10, "node down"}, trace.PausedBand: {10, "node paused"},
	trace.SkewBand: {16, "wrong clock"}, trace.LeaderBand: {4, ""},
}

func (p *panel) drawBand(b trace.Band) {
	style, left, right := bandStyles[b.Kind], p.x(b.From), p.x(b.To)
	if right <= left {
		return
	}
	rect := func(c *canvas, x, y, width, height int) {
		c.add(`<rect class="seq-%s" x="%d" y="%d" width="%d" height="%d"><title>%s</title></rect>`,
			string(b.Kind), x, y-height/2, width, height, b.Label)
	}
	if b.Kind == trace.FaultBand && (len(b.Nodes) == 0 || len(b.Cuts) > 0) { // it is between the lanes
		rect(&p.back, left, (p.top+p.bottom)/2, right-left, p.bottom-p.top)
	} else {
		for _, lane := range b.Nodes {
			if slices.Contains(p.lanes, lane) {
				rect(&p.back, left, p.y(lane), right-left, style.height)
			}
		}
	}
	if style.name == "" {
		style.name = fit(b.Label, 32)
	}
	p.explain(style.name, func(x, y int) { rect(&p.front, x-12, y, 24, min(style.height, 14)) })
}

func (p *panel) drawColumn(i int) {
	c, x, out := p.columns[i], p.xs[i-p.first], &p.front
	if p.gapWidth(i) > 0 {
		middle := (p.xs[i-p.first-1] + x) / 2
		out.add(`<path class="seq-gap" d="M%d %dV%d"/><text class="seq-later" x="%[1]d" y="%[4]d">+%s</text>`,
			middle, p.top, p.bottom, p.bottom+14, report.Duration(p.gapBefore(i)))
	}
	class := "seq-step" + flag(c.key, " seq-key") + flag(c.kind == explain.FaultStep || c.kind == explain.LossStep, " seq-harm")
	if c.step == caption {
		out.add(`<g class="%s">`, class)
		defer out.add(`</g>`)
	} else {
		out.add(`<a class="%s" href="#step-%d"><title>%s: %s</title>`, class, c.step+1, Clock(c.at), c.title)
		defer out.add(`</a>`)
	}
	var ys []int
	for n, a := range c.arrows {
		from, to := p.y(a.from), p.y(a.to)
		ys = append(ys, from, to)
		if a.fate == lost {
			to += min(max(from-to, -laneHeight/3), laneHeight/3)
		}
		offset := n*arrowPitch - (len(c.arrows)-1)*arrowPitch/2
		p.drawArrow(x+offset, from, to, a.fate)
		p.explain(fateNames[a.fate], func(x, y int) { p.drawArrow(x+6, y-8, y+6, a.fate) })
	}
	for _, lane := range p.lanes {
		if m := c.marks[lane]; m != noMark {
			ys = append(ys, p.y(lane))
			p.drawMark(x, p.y(lane), m)
			p.explain(markNames[m], func(x, y int) { p.drawMark(x, y, m) })
		}
	}
	if len(ys) == 0 {
		ys = []int{p.top, p.bottom}
	}
	p.drawLabel(i, slices.Min(ys), slices.Max(ys))
}

// drawLabel draws the number and the text of column i, and a line to its symbols, which reach from top to bottom.
func (p *panel) drawLabel(i, top, bottom int) {
	c, n := p.columns[i], i-p.first
	x, y := p.xs[n], p.top-8-(p.above-n)*labelHeight+labelHeight/2
	anchor, dx, from, to := "start", 15, y+7, top
	if n >= p.above {
		y = p.bottom + axisHeight + (n-p.above)*labelHeight + labelHeight/2
		anchor, dx, from, to = "end", -15, y-7, bottom
	}
	p.back.add(`<path class="seq-pointer" d="M%d %dV%d"/>`, x, from, to)
	if c.step == caption {
		dx = 0
	} else {
		p.front.add(`<rect class="seq-badge" x="%d" y="%d" width="22" height="14" rx="7"/><text class="seq-number" x="%d" y="%d">%d</text>`,
			x-11, y-7, x, y+4, c.step+1)
	}
	p.front.add(`<text class="seq-label" x="%d" y="%d" text-anchor="%s">%s</text>`, x+dx, y+4, anchor, c.text())
}

var (
	fateNames = map[fate]string{sent: "message", delivered: "message", lost: "lost message", delayed: "delayed message"}
	markNames = map[mark]string{
		eventMark: "event", writeMark: "disk write", syncMark: "fsync done", faultMark: "fault", lossMark: "lost write",
	}
)

func (p *picture) drawArrow(x, from, to int, f fate) {
	back := -7 // from the tip to the base of the head
	if to < from {
		back = 7
	}
	if f == lost {
		p.front.add(`<path class="seq-arrow seq-lost" d="M%d %dV%dm-4 -4l8 8m0 -8l-8 8"/>`, x, from, to)
		return
	}
	p.front.add(`<path class="seq-arrow%s" d="M%d %dV%d"/><path class="seq-tip%[1]s" d="M%[2]d %[5]dl-3.5 %[6]dh7z"/>`,
		flag(f == delayed, " seq-delayed"), x, from, to+back, to, back)
}

func (p *picture) drawMark(x, y int, m mark) {
	const square = "m-5 -5h10v10h-10z"
	shape := map[mark]string{
		eventMark: `event" d="M%d %dm-4 0a4 4 0 1 0 8 0a4 4 0 1 0 -8 0`,
		writeMark: `write" d="M%d %d` + square,
		syncMark:  `sync" d="M%d %d` + square,
		lossMark:  `loss" d="M%d %d` + square + "l10 10m0 -10l-10 10",
		faultMark: `hit" d="M%d %dm0 -6l6 6l-6 6l-6 -6z`,
	}[m]
	p.front.add(`<path class="seq-`+shape+`"/>`, x, y)
}

// explain adds a symbol to the legend, unless it is there.
func (p *picture) explain(text string, draw func(x, y int)) {
	if !slices.ContainsFunc(p.legend, func(e legendEntry) bool { return e.text == text }) {
		p.legend = append(p.legend, legendEntry{text, draw})
	}
}

func (p *picture) drawLegend() {
	const sample, lineHeight = 34, 20
	x, y := 0, p.height
	for _, e := range p.legend {
		width := sample + textWidth(e.text) + 10
		if x+width > p.width {
			x, y = 0, y+lineHeight
		}
		e.draw(x+sample/2, y)
		p.front.add(`<text class="seq-legend" x="%d" y="%d">%s</text>`, x+sample+2, y+4, e.text)
		x += width
	}
	if p.left > 0 {
		y += lineHeight
		p.front.add(`<text class="seq-legend" y="%d">The picture leaves out %s.</text>`, y+4, report.Plural(p.left, "minor step"))
	}
	p.height = y + lineHeight/2
}
