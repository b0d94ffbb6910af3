package serve

import (
	"encoding/base64"
	"html/template"
	"slices"
	"time"
)

// handParts are the templates of an interactive run's page that change.
var handParts = []string{
	"head", "cluster", "send", "operations", "steps", "flights", "faults", "clients", "services", "replicas", "pace",
}

// A handBody is the data of an interactive run's page.
type handBody struct {
	*hand
	handState
}

// Picture returns nil unless the cluster is running.
func (b handBody) Picture() *picture {
	if b.Phase != "running" {
		return nil
	}
	return draw(b.handState)
}

// SliderEnd returns the end of the run, if that is known. Otherwise the slider grows with the time and with the faults.
func (b handBody) SliderEnd() time.Duration {
	if b.Until < handLimit {
		return b.Until
	}
	const unit = 20 * time.Second
	end := b.Inside.Time
	for _, f := range b.Faults {
		end = max(end, f.Before)
	}
	return min(b.Until, end.Truncate(unit)+unit)
}

// Steps returns the steps of the cluster, the latest first. The steps of a followed request replace those up to its latest
// step, and take over their changes of state.
func (b handBody) Steps() []stepView {
	if b.Inside.Follow == nil {
		return b.Inside.Steps
	}
	steps := slices.Clone(b.Inside.Follow.Steps)
	slices.Reverse(steps)
	var later []stepView
	for _, s := range b.Inside.Steps {
		if i := slices.IndexFunc(steps, func(o stepView) bool { return o.At == s.At }); i >= 0 {
			steps[i].Lines = slices.Concat(s.Lines, steps[i].Lines)
		} else if len(steps) == 0 || s.At > steps[0].At {
			later = append(later, s)
		}
	}
	return append(later, steps...)
}

// ReportURL returns a URL that contains the report, because the server of a console ends with its run.
func (b handBody) ReportURL() template.URL {
	if b.Ending.Report == "" {
		return ""
	}
	return template.URL("data:text/html;base64," + base64.StdEncoding.EncodeToString([]byte(b.Ending.Report)))
}

type logSpan struct {
	logCell
	Columns  int
	Repeated bool // a wider span shows the same entry
}

// Spans merges adjacent cells that are equal.
func (r logRow) Spans() (spans []logSpan) {
	for i, c := range r.Cells {
		if i == 0 || c != r.Cells[i-1] {
			spans = append(spans, logSpan{logCell: c})
		}
		spans[len(spans)-1].Columns++
	}
	for i, s := range spans {
		spans[i].Repeated = slices.ContainsFunc(spans, func(o logSpan) bool { return o.Text == s.Text && o.Columns > s.Columns })
	}
	return spans
}
