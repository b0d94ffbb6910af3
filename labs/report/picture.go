package report

import (
	"bytes"
	_ "embed"
	"fmt"
	"html/template"
	"slices"
	"strings"
	"sync"

	"faultlab/checker/history"
	"faultlab/labs"
)

//go:embed picture.svg
var svg string

var drawing = sync.OnceValue(func() *template.Template {
	return template.Must(template.Must(template.New("page").Parse(html)).New("picture").Parse(svg))
})

// Picture is how a guarantee broke in a run, as an SVG file of its own: the operations that show it, and those around them. It
// is "" if there are none to be drawn.
func Picture(r *labs.Run, id string) string {
	i := slices.IndexFunc(r.Judged, func(j labs.Judged) bool { return j.ID == id && j.Verdict == history.Fail })
	if i < 0 {
		return ""
	}
	f, ok := newFailure(r, r.Judged[i])
	if !ok {
		return ""
	}
	var b bytes.Buffer
	if err := drawing().ExecuteTemplate(&b, "picture", f); err != nil {
		panic(fmt.Sprintf("report: %v", err)) // the template is ours
	}
	return strings.Map(func(c rune) rune { // XML has no others
		if c < ' ' && c != '\n' && c != '\t' || c == 0xfffe || c == 0xffff {
			return -1
		}
		return c
	}, b.String())
}

// Right is how wide a picture is, with the names of clients.
func (f failure) Right() int { return f.Width + 80 }
