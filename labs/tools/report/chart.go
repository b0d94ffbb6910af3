package report

import (
	"fmt"
	"strconv"
	"time"

	"faultlab/checker/history"
	"faultlab/internal/latency"
	"faultlab/internal/plot"
	"faultlab/internal/policy"
	"faultlab/labs"
)

// This file draws the chart of the whole run. All panels share one time axis. A drawing is 1000 units wide and is stretched to
// the width of the page, but its strokes are not. All text is HTML that is positioned in percent, so its size does not depend on
// the screen. Coordinates are integers, in tenths of a unit.

// A figure holds all panels of the chart, and the elements that they share.
type figure struct {
	Ticks      []mark // of the time axis
	Phases     []span
	Edges      string // SVG path of the phase boundaries
	Shade      string // SVG path of the periods with an active fault
	Lanes      int
	Bars       []span // one per fault
	Many       bool   // there are so many faults that a name is shown only if it fits in its bar
	Crowded    string // text that replaces the bars if there are too many to draw
	Actions    []span // one per admin action, unless it would hide behind another
	Throughput throughput
	Latency    latencyPanel
	Regions    []strip
	Regional   bool // the regions have names worth showing
	Dense      bool // there are so many nodes that their rows are low
	NameLength int  // letters of the longest name of a region or a node
	Legend     []legendKey
	Operations bool   // the run has any
	Violation  *span  // when the main violation became evident; may be nil
	Column     string // the duration of a column
	FinalClip  bool   // the final reads exceed the throughput scale
}

// A mark is an axis label, with its position in percent.
type mark struct{ At, Label string }

// A span is a named period of time, with its position in percent.
type span struct {
	Left, Width string
	Lane        int
	Number      int    // of a fault, as in the table of faults
	ID          string // of a violated guarantee
	Name        string
	Class       string // of a fault; see conditionKeys
	Title       string
	Fit         string // "slim" if the name does not fit on a phone, "none" if it fits nowhere
	End         bool   // the name is right-aligned
	Quiet       bool   // the fault never took effect
}

type throughput struct {
	Zero              string // position of the zero line, in percent from the top
	ZeroY             string // the same in units
	OK, Line          string // SVG paths
	Unknown, Failed   string
	Marks             []mark
	Grid              string
	HasLost, HasFails bool
}

type latencyPanel struct {
	P50, P99, GaveUp string
	Marks            []mark
	Grid             string
}

// A strip shows one region: the outcomes of its clients' operations, and its nodes.
type strip struct {
	Name                    string
	Share, Worst            string // "" if the region's clients ran no operation
	Nodes                   []*nodeRow
	Ground, Unknown, Failed string // SVG paths: the periods with requests, and the share of each outcome
}

const (
	throughputHeight = 1100 // in tenths of a unit
	latencyHeight    = 1200
	stripHeight      = 220
	maxBars          = 150
)

// A path is the d attribute of an SVG path.
type path []byte

func (p *path) num(tenths int) {
	if tenths < 0 {
		*p = append(*p, '-')
		tenths = -tenths
	}
	*p = strconv.AppendInt(*p, int64(tenths/10), 10)
	if tenths%10 != 0 {
		*p = append(*p, '.', byte('0'+tenths%10))
	}
}

func (p *path) op(c byte, tenths ...int) {
	*p = append(*p, c)
	for i, t := range tenths {
		if i > 0 {
			*p = append(*p, ' ')
		}
		p.num(t)
	}
}

func (p *path) box(x, y, w, h int) {
	p.op('M', x, y)
	p.op('h', w)
	p.op('v', h)
	p.op('h', -w)
	*p = append(*p, 'z')
}

// x returns the horizontal position of time t in the chart, from 0 at the start of the run to 10000 at its end.
func (s *series) x(t time.Duration) int { return int(t * 10000 / s.end) }

// percentOf formats parts per 10,000 as a percentage, for CSS.
func percentOf(parts int) string {
	return fmt.Sprintf("%d.%02d", parts/100, parts%100)
}

func newFigure(s *series, r *labs.Run) *figure {
	h := r.History
	f := &figure{
		Column: round(s.width), Throughput: s.drawThroughput(), Latency: s.drawLatency(),
		Regional: policy.Of(r.Traits()).Regions && len(s.regions) > 1, Operations: len(h.Ops) > 0, Violation: s.violation(r),
	}
	for _, t := range timeTicks(s.end) {
		f.Ticks = append(f.Ticks, mark{percentOf(s.x(t)), clock(t, timeTicks(s.end)[1])})
	}
	var edges, shade path
	for i, p := range s.phases {
		if i > 0 {
			edges.op('M', s.x(p.start), 0)
			edges.op('v', 20000)
		}
		name, width, fit := string(p.name), s.x(p.end)-s.x(p.start), ""
		if p.name == history.Safety { // a reader would take the stored name for a class of guarantees
			name = "faults"
		}
		switch {
		case width < 100*len(name):
			fit = "none"
		case width < 220*len(name):
			fit = "slim"
		}
		f.Phases = append(f.Phases, span{Left: percentOf(s.x(p.start)), Width: percentOf(width), Name: name, Fit: fit})
	}
	for _, w := range h.Windows {
		if w.Took {
			shade.box(s.x(w.Start), 0, max(s.x(min(w.End, s.end))-s.x(w.Start), 15), 20000)
		}
	}
	f.Edges, f.Shade = string(edges), string(shade)
	f.bars(s, h.Windows)
	f.Actions = s.actionMarks(r.Actions())
	for i, name := range s.regions {
		st := s.strip(name, s.byRegion[i])
		st.Share, st.Worst = s.region(i)
		f.Regions = append(f.Regions, st)
	}
	f.addNodes(s, r)
	top := 0
	for c := range s.columns {
		if time.Duration(c)*s.width < s.final {
			top = max(top, s.columns[c].ok)
		}
	}
	for c := range s.columns {
		f.FinalClip = f.FinalClip || time.Duration(c)*s.width >= s.final && s.columns[c].ok > top
	}
	return f
}

// violation returns the mark of the run's main violation, at the end of the last operation that shows it. It returns nil
// if there is no such operation.
func (s *series) violation(r *labs.Run) *span {
	ops, _ := focus(r)
	if len(ops) == 0 {
		return nil
	}
	var t time.Duration
	for _, op := range ops {
		t = max(t, op.Return)
	}
	j := r.Violations()[0]
	return &span{
		Left: percentOf(s.x(t)), ID: j.ID, Name: j.Name, Title: j.Name + " was violated by " + at(t), End: s.x(t) > 5000,
	}
}

// bars assigns the faults to lanes, so that no bars or names overlap.
func (f *figure) bars(s *series, ws []history.Window) {
	if len(ws) > maxBars {
		f.Crowded = fmt.Sprintf("%s are too many to draw one by one. Shading shows when a fault was active.",
			Plural(len(ws), "fault"))
		return
	}
	f.Many = len(ws) > 16
	var free []int // by lane: the x from which it is free
	for i, w := range ws {
		name := faultName(w.Kind, w.Form)
		from, to := s.x(w.Start), s.x(min(w.End, s.end))
		b := span{Left: percentOf(from), Width: percentOf(max(to-from, 20)), Number: i + 1, Name: name, Quiet: !w.Took,
			Class: class(w),
			Title: fmt.Sprintf("%s, %s to %s", name, at(w.Start), at(w.End))}
		label := 450 // room for a number on a phone, and for a name on a wide page
		if !f.Many {
			label = max(label, 75*len(name)+250)
		}
		if f.Many && to-from < 75*len(name)+250 {
			b.Fit = "none"
		}
		left, right := from, max(to, from+label)+60
		if from+label > 10000 {
			b.End, left, right = true, min(from, to-label), 10000
		}
		lane := 0
		for lane < len(free) && free[lane] > left {
			lane++
		}
		if lane == len(free) {
			free = append(free, 0)
		}
		free[lane] = right
		b.Lane = lane
		f.Bars = append(f.Bars, b)
	}
	f.Lanes = len(free)
}

// timeTicks returns at most nine round times for the axis.
func timeTicks(end time.Duration) []time.Duration {
	step := time.Millisecond
	for _, d := range []time.Duration{
		10 * time.Millisecond, 100 * time.Millisecond, 500 * time.Millisecond, time.Second, 2 * time.Second, 5 * time.Second,
		10 * time.Second, 20 * time.Second, 30 * time.Second, time.Minute, 2 * time.Minute, 5 * time.Minute,
		10 * time.Minute, 30 * time.Minute, time.Hour, 6 * time.Hour, 24 * time.Hour,
	} {
		if step = d; end/step < 9 {
			break
		}
	}
	ts := []time.Duration{0, step}
	for t := 2 * step; t <= end; t += step {
		ts = append(ts, t)
	}
	return ts
}

// clock formats the time of a tick, with a precision that suits the step between ticks.
func clock(t, step time.Duration) string {
	switch {
	case t == 0:
		return "0"
	case step < time.Second:
		return fmt.Sprintf("%d.%d s", t/time.Second, t/(100*time.Millisecond)%10)
	case t < 2*time.Minute:
		return fmt.Sprintf("%d s", t/time.Second)
	}
	return fmt.Sprintf("%d:%02d", t/time.Minute, t/time.Second%60)
}

// drawThroughput draws operations per second on one scale: successes above the zero line, and all others below it.
func (s *series) drawThroughput() throughput {
	up, down := 1, 0
	for c, col := range s.columns {
		if time.Duration(c)*s.width < s.final || s.final == 0 {
			up, down = max(up, col.ok), max(down, col.failed+col.unknown)
		}
	}
	down = max(down, up/12)
	height := func(n int) int { return n * (throughputHeight - 60) / (up + down) }
	zero := 60 + height(up)
	edge := func(c int) int { return min(s.x(time.Duration(c)*s.width), 10000) }
	var ok, line, unknown, failed, grid path
	ok.op('M', 0, zero)
	for c, col := range s.columns {
		y := max(zero-height(col.ok), -50)
		ok.op('L', edge(c), y)
		ok.op('H', edge(c+1))
		if c == 0 {
			line.op('M', edge(c), y)
		} else {
			line.op('V', y)
		}
		line.op('H', edge(c+1))
		if col.unknown > 0 {
			unknown.box(edge(c), zero, edge(c+1)-edge(c), height(col.unknown))
		}
		if col.failed > 0 {
			failed.box(edge(c), zero+height(col.unknown), edge(c+1)-edge(c), height(col.failed))
		}
	}
	ok.op('L', 10000, zero)
	ok = append(ok, 'z')
	t := throughput{
		OK: string(ok), Line: string(line), Unknown: string(unknown), Failed: string(failed),
		HasLost: s.total.unknown > 0, HasFails: s.total.failed > 0,
	}
	var y path
	y.num(zero)
	t.ZeroY, t.Zero = string(y), percentOf(zero*10000/throughputHeight)
	perSecond := int(int64(up) * int64(time.Second) / int64(s.width))
	for _, n := range plot.Ticks(perSecond, 3) {
		y := zero - int(int64(n)*int64(s.width/time.Microsecond)*int64(throughputHeight-60)/1e6/int64(up+down))
		grid.op('M', 0, y)
		grid.op('H', 10000)
		t.Marks = append(t.Marks, mark{percentOf(y * 10000 / throughputHeight), Number(n)})
	}
	t.Grid = string(grid)
	return t
}

// drawLatency draws the median and p99 latency of successful operations, and the longest wait of those with an unknown outcome,
// on a logarithmic scale.
func (s *series) drawLatency() latencyPanel {
	low, high := time.Duration(1<<62), time.Duration(0)
	for c := range s.columns {
		if p := latency.Quantile(s.latency[c], 500); p >= 0 {
			low, high = min(low, p), max(high, latency.Quantile(s.latency[c], 990))
		}
		if g := s.gaveUp[c]; g > 0 {
			high, low = max(high, g), min(low, g)
		}
	}
	if high == 0 {
		return latencyPanel{}
	}
	from, to := decade(max(low, time.Microsecond)), decade(max(high, time.Microsecond))+1
	if 3*powerOf(to-1) > high && to-1 > from { // high is under 3 times a power of ten, so the next decade is not needed
		to--
	}
	scale := newLogScale(from, max(high, powerOf(to)), latencyHeight)
	var l latencyPanel
	var grid path
	for d := from; d <= to; d++ {
		if y := scale.y(powerOf(d)); y >= 0 {
			grid.op('M', 0, y)
			grid.op('H', 10000)
			l.Marks = append(l.Marks, mark{percentOf(y * 10000 / latencyHeight), decadeName(d)})
		}
	}
	l.Grid = string(grid)
	draw := func(mille int) string {
		var p path
		pen := byte('M')
		for c := range s.columns {
			v := latency.Quantile(s.latency[c], mille)
			if v < 0 {
				pen = 'M'
				continue
			}
			p.op(pen, min(s.x(time.Duration(c)*s.width), 10000), scale.y(v))
			p.op('H', min(s.x(time.Duration(c+1)*s.width), 10000))
			pen = 'L'
		}
		return string(p)
	}
	l.P50, l.P99 = draw(500), draw(990)
	var gave path
	for c, g := range s.gaveUp {
		if g > 0 {
			gave.op('M', min(s.x(time.Duration(c)*s.width+s.width/2), 10000), scale.y(g)-30)
			gave.op('v', 60)
		}
	}
	l.GaveUp = string(gave)
	return l
}

// strip draws the share of one region's operations that did not succeed, from the top down: the unknown ones, then the
// failed ones.
func (s *series) strip(name string, cols []tally) strip {
	var ground, unknown, failed path
	begin := -1
	for c := 0; c <= len(cols); c++ {
		x := min(s.x(time.Duration(c)*s.width), 10000)
		asked := c < len(cols) && cols[c].n() > 0
		if asked && begin < 0 {
			begin = x
		}
		if !asked && begin >= 0 {
			ground.box(begin, 0, x-begin, stripHeight)
			begin = -1
		}
		if !asked {
			continue
		}
		w, y := min(s.x(time.Duration(c+1)*s.width), 10000)-x, 0
		hang := func(p *path, n int) {
			if n > 0 {
				h := max(n*stripHeight/cols[c].n(), 10)
				p.box(x, y, w, h)
				y += h
			}
		}
		hang(&unknown, cols[c].unknown)
		hang(&failed, cols[c].failed)
	}
	return strip{Name: name, Ground: string(ground), Unknown: string(unknown), Failed: string(failed)}
}
