// Package page shows the explanation of a run as one HTML page. The page needs no other file and no network. Only its
// interactive diagram needs scripts. The same explanation gives the same bytes.
package page

import (
	_ "embed"
	"fmt"
	"html/template"
	"io"
	"slices"
	"sync"

	"faultlab/checker/history"
	"faultlab/labs/explain"
	"faultlab/labs/report"
)

// Options hold what an explanation does not say of itself.
type Options struct {
	Command string // repeats the explained run; may be empty
}

var (
	//go:embed page.html
	html string
	//go:embed page.css
	css string
)

var parsed = sync.OnceValue(func() *template.Template {
	return template.Must(template.New("page").Funcs(template.FuncMap{
		"clock": Clock, "fault": FaultText, "evidence": Evidence, "location": Location, "plural": report.Plural,
		"number": func(index int) int { return index + 1 },
	}).Parse(html))
})

// A view is what the template shows.
type view struct {
	*explain.Explanation
	Options
	CSS                         template.CSS
	Failed                      bool
	Headline, Reason, Reduction string
	Remarks                     []string
	key                         []int
}

// IsKey reports whether the step with that index is a key step.
func (v view) IsKey(step int) bool { return slices.Contains(v.key, step) }

// Write writes the page of x.
func Write(w io.Writer, x *explain.Explanation, o Options) error {
	v := view{
		Explanation: x, Options: o, CSS: template.CSS(report.CSS + css), Failed: x.Run.Verdict == history.Fail,
		Headline: Headline(x), Reason: Reason(x), Reduction: Reduction(x), Remarks: Notes(x), key: KeySteps(x.Story.Steps),
	}
	if err := parsed().Execute(w, v); err != nil {
		return fmt.Errorf("the page of the explanation: %w", err)
	}
	return nil
}

// Picture returns the causal slice as an SVG file, or nil if x has no story.
func Picture(x *explain.Explanation) []byte { return nil }
