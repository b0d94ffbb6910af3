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
	"faultlab/labs/tools/report"
)

func (r *Result) title() string { return r.Lab + " on " + r.On }

func percent(n int) string { return fmt.Sprint(n, "%") }

// Print prints the tables of throughput, of each kind of request, of mirrors and of a split, and then the cost model and
// the bottleneck.
func (r *Result) Print(out *terminal.Printer) {
	row := func(cells ...any) {
		out.Line(fmt.Sprintf("%6v %6v %11v %10v %8v %8v", cells...))
	}
	out.Paragraph(fmt.Sprintf("%s, %s per cluster. %s", r.title(), phrase.Duration(r.Time), r.Load))
	out.Line("")
	r.printRates(out)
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
	r.printMirrors(out)
	r.printSplit(out)
	out.Line("")
	out.Text("Cost model: " + r.CostModel)
	out.Text("Bottleneck: " + r.Bottleneck)
}

func (r *Result) printRates(out *terminal.Printer) {
	const row = "%6v %6v %11v %10v %7v %6v %8v  %v"
	out.Line(fmt.Sprintf(row, r.Unit+"s", "cross", "requests/s", "of linear", "failed", "nodes", "clients", "busiest CPU"))
	for _, p := range r.Points {
		linear := "-"
		if p.Linear > 0 {
			linear = percent(p.Linear)
		}
		out.Line(fmt.Sprintf(row, p.Shards, percent(p.Cross), report.Number(p.Rate), linear, p.Failed, p.Nodes,
			report.Number(p.Clients*p.Shards), p.busiest()))
	}
	if slices.ContainsFunc(r.Points, func(p *Point) bool { return !p.Saturated }) {
		out.Text("-: this cluster or the smallest one was not saturated, so the clients limit its rate.")
	}
}

func (p *Point) busiest() string {
	return fmt.Sprintf("%3d%% %s", p.CPU, cmp.Or(p.Busiest, "this machine"))
}

func (r *Result) printMirrors(out *terminal.Printer) {
	if r.Points[0].Mirrored == nil {
		return
	}
	const row = "%6v %6v %11v %12v"
	out.Line("")
	out.Line("the slowest mirror, in the same period")
	out.Line(fmt.Sprintf(row, r.Unit+"s", "cross", "mirrored/s", "of requests"))
	for _, p := range r.Points {
		mirrored := *p.Mirrored
		out.Line(fmt.Sprintf(row, p.Shards, percent(p.Cross), report.Number(mirrored), percent(100*mirrored/p.Rate)))
	}
}

func (r *Result) printSplit(out *terminal.Printer) {
	if r.Split == nil {
		return
	}
	const row = "%13v %11v %10v %7v  %v"
	out.Line("")
	out.Line(fmt.Sprintf("a hot %s with %s clients, which split automatically after %.1f s",
		r.Unit, report.Number(r.Split.Before.Clients), r.Split.At.Seconds()))
	out.Line(fmt.Sprintf(row, "", "requests/s", "median", "failed", "busiest CPU"))
	line := func(when string, p Point) {
		out.Line(fmt.Sprintf(row, when, report.Number(p.Rate), report.Duration(p.Kinds[0].P50), p.Failed, p.busiest()))
	}
	line("before", r.Split.Before)
	line("after", r.Split.After)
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
	if first.Mirrored != nil {
		mirrored := plot.Line{Name: "slowest mirror", Color: len(rates.Lines), Dashed: true}
		for _, p := range r.Points {
			mirrored.Points = append(mirrored.Points, plot.Point{X: p.Shards, Y: *p.Mirrored})
		}
		rates.Lines = append(rates.Lines, mirrored)
	}
	if !first.Saturated {
		rates.Lines = rates.Lines[1:] // "linear" would only extrapolate the number of clients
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
