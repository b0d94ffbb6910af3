package scaling

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"faultlab/cmd/internal/phrase"
	"faultlab/cmd/internal/terminal"
	"faultlab/internal/latency"
	"faultlab/internal/plot"
	"faultlab/labs/report"
)

func (r *Result) title() string {
	return fmt.Sprintf("%s on %s, %s per %s", r.Lab, r.On, phrase.Count(r.Clients, "client"), r.Unit)
}

// Print prints a table of throughput, a table for each kind of request, the cost model and the bottleneck.
func (r *Result) Print(out *terminal.Printer) {
	row := func(cells ...any) {
		out.Line(fmt.Sprintf("%6v %6v %11v %10v %8v %8v", cells[:6]...) + fmt.Sprint(cells[6:]...))
	}
	percent := func(n int) string { return fmt.Sprint(n, "%") }
	out.Paragraph(fmt.Sprintf("%s, %s per cluster. %s", r.title(), phrase.Duration(r.Time), r.Load))
	out.Line("")
	row(r.Unit+"s", "cross", "requests/s", "of linear", "failed", "nodes", "  busiest CPU")
	for _, p := range r.Points {
		row(p.Shards, percent(p.Cross), report.Number(p.Rate), percent(p.Linear), p.Failed, p.Nodes,
			fmt.Sprintf("  %3d%% %s", p.CPU, cmp.Or(p.Busiest, "this machine")))
	}
	for _, kind := range r.kinds() {
		out.Line("")
		out.Line(kind)
		row(r.Unit+"s", "cross", "requests/s", "median", "p95", "p99")
		for _, p := range r.Points {
			if k, rate := p.kind(kind); k.Count > 0 {
				row(p.Shards, percent(p.Cross), report.Number(rate),
					report.Duration(k.P50), report.Duration(k.P95), report.Duration(k.P99))
			}
		}
	}
	out.Line("")
	out.Text("Cost model: " + r.CostModel)
	out.Text("Bottleneck: " + r.Bottleneck)
}

// kinds returns the kinds of request in the order of their first appearance.
func (r *Result) kinds() (all []string) {
	for _, p := range r.Points {
		for _, k := range p.Kinds {
			if !slices.Contains(all, k.Kind) {
				all = append(all, k.Kind)
			}
		}
	}
	return all
}

// kind returns the latencies of a kind of request, and its part of p.Rate.
func (p *Point) kind(name string) (found latency.Summary, rate int) {
	total := 0
	for _, k := range p.Kinds {
		total += k.Count
		if k.Kind == name {
			found = k
		}
	}
	return found, (p.Rate*found.Count + total/2) / total
}

// Plot returns an SVG of the throughput at each share of spanning requests, and of the latencies at the highest share.
func (r *Result) Plot() []byte {
	first, last := r.Points[0], r.Points[len(r.Points)-1]
	rates := plot.Panel{Title: "Requests per second", XLabel: r.Unit + "s", FormatY: report.Number}
	rates.Lines = []plot.Line{{Name: "linear", Dashed: true, Points: []plot.Point{
		{X: first.Shards, Y: first.Rate}, {X: last.Shards, Y: first.Rate * last.Shards / first.Shards},
	}}}
	for i, p := range r.Points {
		if i == 0 || p.Cross != r.Points[i-1].Cross {
			name := fmt.Sprintf("%d%% span two %ss", p.Cross, r.Unit)
			rates.Lines = append(rates.Lines, plot.Line{Name: name, Color: len(rates.Lines)})
		}
		line := &rates.Lines[len(rates.Lines)-1]
		line.Points = append(line.Points, plot.Point{X: p.Shards, Y: p.Rate})
	}
	times := plot.Panel{Title: "Median and p99 (dashed) latency", XLabel: rates.XLabel}
	times.FormatY = func(micros int) string { return fmt.Sprint(float64(micros)/1000, " ms") }
	if last.Cross > 0 {
		times.Title += fmt.Sprintf(", %d%% spanning", last.Cross)
	} else {
		rates.Lines[1].Name = "measured"
	}
	for i, kind := range r.kinds() {
		median, tail := plot.Line{Name: kind, Color: i + 1}, plot.Line{Color: i + 1, Dashed: true}
		for _, p := range r.Points {
			if k, _ := p.kind(kind); k.Count > 0 && p.Cross == last.Cross {
				median.Points = append(median.Points, plot.Point{X: p.Shards, Y: int(k.P50 / time.Microsecond)})
				tail.Points = append(tail.Points, plot.Point{X: p.Shards, Y: int(k.P99 / time.Microsecond)})
			}
		}
		times.Lines = append(times.Lines, median, tail)
	}
	return plot.SVG(r.title(), rates, times)
}
