package page

import (
	_ "embed"
	"slices"
	"time"

	"faultlab/labs/explain"
	"faultlab/labs/report"
	"faultlab/labs/trace"
)

// This file draws a sequence as SVG. Time runs down. Every row has a line for its label above a line for its arrows and
// marks, so no text can overlap another text or an arrow.

//go:embed picture.css
var pictureCSS string

// Sizes of the picture, in pixels unless stated otherwise.
const (
	labelChars   = 56 // characters of a label; a story's own labels are shorter
	nameChars    = 16 // characters of a lane's name
	minPitch     = 52 // between lanes
	headerHeight = 38
	labelHeight  = 16
	markHeight   = 15
	arrowPitch   = 7 // between the arrows of one row
	gapHeight    = 26
	headerEvery  = 24 // rows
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
	gutter, pitch int // the width of numbers and times, and of each lane
	width, height int
	tops          []int // of each row
	headers       []int // the tops of the lines of lane names
	end           int   // of the lanes

	back, front canvas
	legend      []legendEntry
}

// A legendEntry explains a symbol that the picture uses. draw centres a sample on a point.
type legendEntry struct {
	text string
	draw func(x, y int)
}

func newPicture(x *explain.Explanation, brief bool) *picture {
	p := &picture{sequence: newSequence(x.Story, x.Trace, brief)}
	p.layOut()
	p.drawLanes()
	for i := range p.rows {
		p.drawRow(i)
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

func (p *picture) layOut() {
	widest, name := 44*charWidth, 0
	for _, r := range p.rows {
		widest = max(widest, textWidth(r.text())+8)
	}
	for _, lane := range p.lanes {
		text, _ := trace.Client(lane)
		name = max(name, textWidth(fit(text, nameChars))+20)
	}
	lanes := max(len(p.lanes), 1)
	p.gutter = 28 + textWidth(Clock(p.rows[len(p.rows)-1].at))
	p.pitch = max(minPitch, name, widest/lanes)
	p.width = p.gutter + max(widest, lanes*p.pitch)
	y := 0
	for i, r := range p.rows {
		if i == 0 || i%headerEvery == 0 && len(p.rows)-i > headerEvery/3 {
			p.headers, y = append(p.headers, y), y+headerHeight
		}
		if p.gapBefore(i) > 0 {
			y += gapHeight
		}
		p.tops, y = append(p.tops, y), y+r.height()
	}
	p.end = y + 4
}

// text returns the label of a row, with the delay of its messages.
func (r row) text() string {
	for _, a := range r.arrows {
		if a.fate == delayed {
			note := " (took " + report.Duration(a.took) + ")"
			return fit(r.label, labelChars-len(note)) + note
		}
	}
	return fit(r.label, labelChars)
}

func (r row) height() int {
	if r.step == caption {
		return labelHeight + 4
	}
	return labelHeight + markHeight + arrowPitch*max(len(r.arrows)-1, 0)
}

// gapBefore returns the time since the previous row if it is long for this story, and otherwise 0.
func (p *picture) gapBefore(i int) time.Duration {
	if i == 0 {
		return 0
	}
	gap, span := p.rows[i].at-p.rows[i-1].at, p.rows[len(p.rows)-1].at-p.rows[0].at
	if gap < min(max(span/8, 100*time.Millisecond), time.Second) {
		return 0
	}
	return gap
}

func (p *picture) x(lane string) int {
	margin := (p.width - p.gutter - len(p.lanes)*p.pitch) / 2
	return p.gutter + margin + slices.Index(p.lanes, lane)*p.pitch + p.pitch/2
}

// line returns the y coordinate of the symbols in row i.
func (p *picture) line(i int) int { return p.tops[i] + min(labelHeight+6, p.rows[i].height()) }

// y returns the y coordinate of a time. If several rows have that time, a fault's row is preferred.
func (p *picture) y(at time.Duration) int {
	if i := slices.IndexFunc(p.rows, func(r row) bool { return r.at == at && r.kind == explain.FaultStep }); i >= 0 {
		return p.line(i)
	}
	i := slices.IndexFunc(p.rows, func(r row) bool { return r.at >= at })
	switch {
	case i < 0:
		return p.end
	case p.rows[i].at == at:
		return p.line(i)
	case p.gapBefore(i) > 0:
		return p.tops[i] - int(gapHeight*(p.rows[i].at-at)/p.gapBefore(i))
	}
	return p.tops[i]
}

func (p *picture) drawLanes() {
	for _, b := range p.bands {
		if b.Kind == trace.FaultBand {
			p.drawBand(b)
		}
	}
	for _, lane := range p.lanes {
		_, client := trace.Client(lane)
		p.back.add(`<path class="seq-lane%s" d="M%d %dV%d"/>`, flag(client, " seq-client"), p.x(lane), headerHeight-4, p.end)
	}
	for _, b := range p.bands {
		if b.Kind != trace.FaultBand {
			p.drawBand(b)
		}
	}
	for _, top := range p.headers {
		p.front.add(`<rect class="seq-paper" y="%d" width="%d" height="%d"/>`, top, p.width, headerHeight-4)
		for _, lane := range p.lanes {
			name, client := trace.Client(lane)
			role, radius, x := "node", 2, p.x(lane)
			if client {
				role, radius = "client", 10
			}
			name = fit(name, nameChars)
			width := max(textWidth(name)+14, 36)
			p.front.add(`<g class="seq-head seq-%s"><text class="seq-role" x="%d" y="%d">%[1]s</text>`+
				`<rect x="%[4]d" y="%d" width="%d" height="20" rx="%d"/><text x="%[2]d" y="%[8]d">%s</text></g>`,
				role, x, top+11, x-width/2, top+14, width, radius, top+28, name)
		}
	}
}

// flag returns class if on is true, and otherwise "".
func flag(on bool, class string) string {
	if on {
		return class
	}
	return ""
}

// bandStyles gives the width and the legend text for each kind of band. A band marks an interval on a node's lane in
// the diagram.
var bandStyles = map[trace.BandKind]struct {
	width int
	name  string
}{
	trace.FaultBand: {24, "fault active"}, trace.DownBand: {10, "node down"}, trace.PausedBand: {10, "node paused"},
	trace.SkewBand: {16, "wrong clock"}, trace.LeaderBand: {4, ""},
}

func (p *picture) drawBand(b trace.Band) {
	style, top, bottom := bandStyles[b.Kind], p.y(b.From), p.y(b.To)
	if bottom <= top {
		return
	}
	rect := func(c *canvas, x, y, width, height int) {
		c.add(`<rect class="seq-%s" x="%d" y="%d" width="%d" height="%d"><title>%s</title></rect>`,
			string(b.Kind), x-width/2, y, width, height, b.Label)
	}
	if b.Kind == trace.FaultBand && (len(b.Nodes) == 0 || len(b.Cuts) > 0) { // it is between the lanes
		rect(&p.back, (p.gutter+p.width)/2, top, p.width-p.gutter, bottom-top)
	} else {
		width := style.width
		if b.Kind == trace.FaultBand {
			width = p.pitch
		}
		for _, lane := range b.Nodes {
			if slices.Contains(p.lanes, lane) {
				rect(&p.back, p.x(lane), top, width, bottom-top)
			}
		}
	}
	if style.name == "" {
		style.name = fit(b.Label, 32)
	}
	p.explain(style.name, func(x, y int) { rect(&p.front, x, y-7, style.width, 14) })
}

func (p *picture) drawRow(i int) {
	r, top, c := p.rows[i], p.tops[i], &p.front
	if gap := p.gapBefore(i); gap > 0 {
		c.add(`<path class="seq-gap" d="M%d %dH%d"/><text class="seq-later" x="%d" y="%d">+%s</text>`,
			p.gutter, top-gapHeight/2, p.width, p.gutter-4, top-gapHeight/2+4, report.Duration(gap))
	}
	class := "seq-row" + flag(r.key, " seq-key") + flag(r.kind == explain.FaultStep || r.kind == explain.LossStep, " seq-harm")
	if r.step == caption {
		c.add(`<g class="%s">`, class)
		defer c.add(`</g>`)
	} else {
		c.add(`<a class="%s" href="#step-%d"><title>%s</title>`, class, r.step+1, r.title)
		defer c.add(`</a>`)
		c.add(`<text class="seq-number" x="18" y="%d">%d</text>`, top+13, r.step+1)
	}
	c.add(`<text class="seq-time" x="%d" y="%d">%s</text>`, p.gutter-4, top+13, Clock(r.at))
	var xs []int
	for n, a := range r.arrows {
		from, to := p.x(a.from), p.x(a.to)
		xs = append(xs, from, to)
		if a.fate == lost {
			to += min(max(from-to, -p.pitch/2), p.pitch/2)
		}
		p.drawArrow(from, to, p.line(i)+n*arrowPitch, a.fate)
		p.explain(fateNames[a.fate], func(x, y int) { p.drawArrow(x-12, x+9, y, a.fate) })
	}
	for _, lane := range p.lanes {
		if m := r.marks[lane]; m != noMark {
			xs = append(xs, p.x(lane))
			p.drawMark(p.x(lane), p.line(i), m)
			p.explain(markNames[m], func(x, y int) { p.drawMark(x, y, m) })
		}
	}
	if len(xs) == 0 {
		xs = []int{p.gutter, p.width}
	}
	text := r.text()
	width := textWidth(text) + 6
	left := min(max((slices.Min(xs)+slices.Max(xs)-width)/2, p.gutter+2), p.width-width)
	c.add(`<rect class="seq-paper" x="%d" y="%d" width="%d" height="14" rx="2"/><text class="seq-label" x="%d" y="%d">%s</text>`,
		left, top+2, width, left+width/2, top+13, text)
}

var (
	fateNames = map[fate]string{sent: "message", delivered: "message", lost: "lost message", delayed: "delayed message"}
	markNames = map[mark]string{
		eventMark: "event", writeMark: "disk write", syncMark: "fsync done", faultMark: "fault", lossMark: "lost write",
	}
)

func (p *picture) drawArrow(from, to, y int, f fate) {
	back := -7 // from the tip to the base of the head
	if to < from {
		back = 7
	}
	if f == lost {
		p.front.add(`<path class="seq-arrow seq-lost" d="M%d %dH%dm-4 -4l8 8m0 -8l-8 8"/>`, from, y, to)
		return
	}
	p.front.add(`<path class="seq-arrow%s" d="M%d %dH%d"/><path class="seq-tip%[1]s" d="M%[5]d %[3]dl%[6]d -3.5v7z"/>`,
		flag(f == delayed, " seq-delayed"), from, y, to+back, to, back)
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
	x, y := 0, p.end+lineHeight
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
