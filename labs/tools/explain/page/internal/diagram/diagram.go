// Package diagram renders a trace as an interactive space-time diagram: an HTML fragment with its own style, data and
// script, which needs no network. The Go code packs the trace, and the scripts in assets draw it on a canvas.
package diagram

import (
	"embed"
	"encoding/base64"
	"errors"
	"fmt"
	"html/template"
	"strings"
	"time"

	"faultlab/labs/tools/trace"
)

// Options say what the diagram shows first. With the zero value it opens on all events.
type Options struct {
	Slice []trace.ID // the events of the causal slice
	Steps []Step     // the story; its events count as part of the slice
	Lanes []string   // the order of the lanes in the view of the slice; other lanes follow
}

// A Step is one line of the story. The diagram shows the step with index N as number N+1.
type Step struct {
	Text   string
	Label  string     // a few words that are drawn next to the step's number; optional
	Key    bool       // the step is emphasized, and its label is placed before the labels of other steps
	Events []trace.ID // may be empty, as for a fault
	At     time.Duration
	Node   string // the lane of a step without events; optional
}

//go:embed assets
var assets embed.FS

// scripts are the files in assets that make up the script, in order. They share one scope.
var scripts = []string{
	"data", "model", "words", "view", "glyphs", "labels", "backdrop", "paint", "overview", "panels", "filters", "input", "main",
}

// HTML returns the diagram of a trace. A page can have one diagram, and its element has the id "diagram". The fragment
// stays hidden without scripts. It takes its colours from the custom properties of the report's style sheet.
//
// A click on any element of the page with the attribute data-step="N" or data-event="ID" selects and reveals that step or
// event, where N is an index in Options.Steps. The same arguments give the same bytes.
func HTML(t *trace.Trace, o Options) (template.HTML, error) { return render(t, o, pageLimits) }

func render(t *trace.Trace, o Options, l limits) (template.HTML, error) {
	if t == nil {
		return "", errors.New("diagram: no trace")
	}
	data, err := packWithin(t, o, l)
	if err != nil {
		return "", fmt.Errorf("diagram: %w", err)
	}
	var b strings.Builder
	b.WriteString("<style>\n" + asset("diagram.css") + "</style>\n" + asset("diagram.html"))
	b.WriteString(`<script type="application/octet-stream" id="diagram-data">`)
	b.WriteString(base64.StdEncoding.EncodeToString(data))
	b.WriteString("</script>\n<script>\n(() => {\n\"use strict\";\n")
	for _, name := range scripts {
		b.WriteString(asset(name + ".js"))
	}
	b.WriteString("})();\n</script>\n")
	return template.HTML(b.String()), nil // all text of the trace is in the base64 data
}

func asset(name string) string {
	text, err := assets.ReadFile("assets/" + name)
	if err != nil {
		panic(err) // the files are embedded
	}
	return string(text)
}
