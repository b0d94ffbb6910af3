// Package page shows the explanation of a run as one HTML page. The page needs no other file and no network. Only its
// interactive diagram needs scripts. The same explanation gives the same bytes.
package page

import (
	"bytes"
	"cmp"
	_ "embed"
	"html/template"
	"io"
	"slices"
	"strings"
	"sync"

	"faultlab/internal/excerpt"
	"faultlab/labs/tools/explain"
	"faultlab/labs/tools/explain/page/internal/diagram"
	"faultlab/labs/tools/report"
)

// Options hold the information for the page that is not part of the explanation.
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
		"clock": Clock, "fault": FaultText, "location": Location, "plural": report.Plural,
		"printable": excerpt.Printable, "faultless": Faultless, "number": func(index int) int { return index + 1 },
		"statement": statement, "forwarding": Forwarding, "quotedLines": quotedLines,
		"incompleteMark":   func() template.HTML { return incompleteMark },
		"incompleteNotice": func() template.HTML { return incompleteNotice },
	}).Parse(html))
})

// A view holds the data for the page's HTML template.
type view struct {
	*explain.Explanation
	Options
	CSS                 template.CSS
	Failed              bool
	Headline, Reduction string
	Reason, Output      string // see excerpt.Split
	Remarks             []string
	Lead                *explain.Finding // nil if all findings are common
	Further             []explain.Finding
	Kept, Removed       []explain.Fault

	Picture, WholePicture   template.HTML // the second is set if the first leaves out steps
	Plot, NearPlot, Diagram template.HTML

	key []int
}

// IsKey reports whether the step with that index is a key step.
func (v view) IsKey(step int) bool { return slices.Contains(v.key, step) }

// Write writes the page of x.
func Write(w io.Writer, x *explain.Explanation, o Options) error {
	v := view{
		Explanation: x, Options: o, CSS: template.CSS(report.CSS + css + pictureCSS), Failed: Failed(x),
		Headline: Headline(x), Reduction: Reduction(x), Remarks: Notes(x), key: KeySteps(x.Story.Steps),
	}
	v.Reason, v.Output = quotedReason(x)
	v.Further = x.Story.Findings
	if len(v.Further) > 0 && !v.Further[0].Circumstance {
		v.Lead, v.Further = &v.Further[0], v.Further[1:]
	}
	for _, f := range x.Faults {
		if f.Kept {
			v.Kept = append(v.Kept, f)
		} else {
			v.Removed = append(v.Removed, f)
		}
	}
	if len(x.Story.Steps) > 0 {
		p := newPicture(x, true)
		v.Picture = template.HTML(p.svg(""))
		if p.left > 0 {
			v.WholePicture = template.HTML(newPicture(x, false).svg(""))
		}
	}
	v.Plot, v.NearPlot = plots(x)
	if x.Trace != nil {
		var err error
		if v.Diagram, err = diagram.HTML(x.Trace, diagramOptions(x.Story)); err != nil {
			return err
		}
	}
	return parsed().Execute(w, v)
}

// The page of an incomplete explanation has a mark in its head, before any text from the run, and a notice at its top.
const (
	incompleteMark   = `<meta name="explanation" content="incomplete"/>`
	incompleteNotice = `<b id="incomplete">incomplete: lab explain has not finished refining this page</b>`
)

// LinkRefined returns the page of a first explanation with a link to the address of the refined page. This is much
// cheaper than drawing the page again. The head gets the link too, where [report.ExplanationIn] finds it.
func LinkRefined(first []byte, address string) []byte {
	address = template.HTMLEscapeString(address)
	first = bytes.Replace(first, []byte(incompleteMark), []byte(incompleteMark+`<link rel="next" href="`+address+`"/>`), 1)
	link := `<b id="incomplete">first explanation; <a href="` + address + `">open the refined one</a></b>`
	return bytes.Replace(first, []byte(incompleteNotice), []byte(link), 1)
}

// IsIncomplete reports whether r holds the page of an incomplete explanation. It reads only the start of the page.
func IsIncomplete(r io.Reader) bool {
	const headBytes = 512
	head, _ := io.ReadAll(io.LimitReader(r, headBytes)) // a page that cannot be read has no mark
	return strings.Contains(string(head), incompleteMark)
}

// Branched reports whether the evidence for a fault includes replays that branch at its start.
func (v view) Branched() bool {
	return slices.ContainsFunc(v.Kept, func(f explain.Fault) bool { return f.Runs > 1 })
}

// statement returns the first line of the text of a finding or a step.
func statement(text string) string {
	line, _, _ := strings.Cut(excerpt.Printable(text), "\n")
	return line
}

// quotedLines returns the other lines of such a text, such as log lines or a traceback.
func quotedLines(text string) []string {
	return strings.Split(strings.TrimRight(excerpt.Printable(text), "\n"), "\n")[1:]
}

// quotedReason returns the evidence of the failure with its final punctuation, and the output that it quotes; see [excerpt.Split].
func quotedReason(x *explain.Explanation) (text, output string) {
	reason := Reason(x)
	if crash := x.Run.FirstCrash(); x.Violation.ID == "" && crash != nil {
		what := crash.What // the reason of a run goes on after the output of its node
		text, output = excerpt.Split(what)
		if before, after, found := strings.Cut(reason, what); found && output != "" {
			return before + strings.TrimSuffix(text, ":") + " are below" + after + ".", output
		}
	}
	text, output = excerpt.Split(reason)
	if output == "" {
		text += "."
	}
	return text, output
}

func diagramOptions(story explain.Story) diagram.Options {
	o := diagram.Options{Slice: story.Slice, Lanes: story.Lanes}
	for _, s := range story.Steps {
		o.Steps = append(o.Steps, diagram.Step{
			Text: s.Text, Label: s.Label, Key: s.Key, Events: s.Events, At: s.At, Node: cmp.Or(s.Lanes...),
		})
	}
	return o
}
