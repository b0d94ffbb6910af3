// Package plot draws line charts as standalone SVG, and chooses the ticks of axes.
package plot

import (
	"fmt"
	"html"
	"strings"
)

// A Panel is one chart. Both axes are linear and start at 0.
type Panel struct {
	Title, XLabel string
	FormatY       func(int) string
	Lines         []Line
}

// A Line is a series of points, ordered by X.
type Line struct {
	Name   string // in the legend; "" omits the line there
	Color  int    // 0 is gray
	Dashed bool
	Points []Point
}

// A Point is one value of a [Line].
type Point struct{ X, Y int }

// Sizes in pixels.
const (
	panelWidth    = 420
	width, height = 320, 200 // of the area between the axes
	left, top     = 75, 70
	legendRow     = 18
)

var colors = []string{"#66625b", "#1f5f99", "#c9470f", "#00694f", "#8a4fa8", "#7a5600"}

// SVG returns a picture of the panels, side by side.
func SVG(title string, panels ...Panel) []byte {
	var body strings.Builder
	bottom := 0
	for i, p := range panels {
		fmt.Fprintf(&body, "<g transform=\"translate(%d %d)\">\n", i*panelWidth+left, top)
		bottom = max(bottom, p.draw(&body))
		body.WriteString("</g>\n")
	}
	return fmt.Appendf(nil, `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" width="%[1]d" role="img"
font-family="sans-serif" font-size="12" fill="#1d1c1a"><title>%[3]s</title>
<rect width="100%%" height="100%%" fill="#fdfcfa"/><text x="16" y="24" font-size="14" font-weight="bold">%[3]s</text>
%s</svg>
`, len(panels)*panelWidth, top+bottom, html.EscapeString(title), body.String())
}

// draw writes the panel, and returns the y coordinate below its legend.
func (p Panel) draw(b *strings.Builder) (bottom int) {
	text := func(x, y int, anchor, s string) {
		fmt.Fprintf(b, `<text x="%d" y="%d" text-anchor="%s">%s</text>`+"\n", x, y, anchor, html.EscapeString(s))
	}
	most := Point{1, 1}
	for _, l := range p.Lines {
		for _, v := range l.Points {
			most = Point{max(most.X, v.X), max(most.Y, v.Y)}
		}
	}
	text(0, -16, "start", p.Title)
	text(width/2, height+34, "middle", p.XLabel)
	for _, tick := range append(Ticks(most.Y, 6), 0) {
		y := height - tick*height/most.Y
		fmt.Fprintf(b, `<path d="M0 %dh%d" stroke="#ddd8cf"/>`, y, width)
		text(-8, y+4, "end", p.FormatY(tick))
	}
	bottom = height + 54
	labeled := map[int]bool{}
	for _, l := range p.Lines {
		color := colors[l.Color%len(colors)]
		stroke := `fill="none" stroke-width="2" stroke="` + color + `"`
		if l.Dashed {
			stroke += ` stroke-dasharray="4 4"`
		}
		var points []string
		for _, v := range l.Points {
			x, y := v.X*width/most.X, height-v.Y*height/most.Y
			points = append(points, fmt.Sprint(x, ",", y))
			fmt.Fprintf(b, `<circle cx="%d" cy="%d" r="2.5" fill="%s"/>`, x, y, color)
			if !labeled[v.X] {
				labeled[v.X] = true
				text(x, height+17, "middle", fmt.Sprint(v.X))
			}
		}
		fmt.Fprintf(b, "<polyline points=%q %s/>\n", strings.Join(points, " "), stroke)
		if l.Name != "" {
			fmt.Fprintf(b, `<path d="M0 %dh20" %s/>`, bottom-4, stroke)
			text(28, bottom, "start", l.Name)
			bottom += legendRow
		}
	}
	return bottom
}

// Ticks returns at most limit round tick values for an axis of counts whose maximum is most.
func Ticks(most, limit int) []int {
	for unit := 1; ; unit *= 10 {
		for _, n := range []int{1, 2, 5} {
			if step := n * unit; most/step <= limit {
				var ts []int
				for t := step; t <= most; t += step {
					ts = append(ts, t)
				}
				return ts
			}
		}
	}
}
