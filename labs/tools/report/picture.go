package report

import (
	"bytes"
	_ "embed"
	"fmt"
	"html/template"
	"slices"
	"strings"
	"sync"

	"faultlab/labs"
)

//go:embed picture.svg
var svg string

var drawing = sync.OnceValue(func() *template.Template {
	return template.Must(template.Must(template.New("page").Parse(html)).New("picture").Parse(svg))
})

// Picture returns a standalone SVG of a guarantee's violation: the operations that show it, and those around them. It returns ""
// if there are no operations to draw.
func Picture(r *labs.Run, id string) string {
	i := slices.IndexFunc(r.Judged, func(j labs.Judged) bool { return j.ID == id && j.Failed() })
	if i < 0 {
		return ""
	}
	f, ok := newFailure(r, r.Judged[i])
	if !ok {
		return ""
	}
	var b bytes.Buffer
	if err := drawing().ExecuteTemplate(&b, "picture", f); err != nil {
		panic(fmt.Sprintf("report: %v", err)) // a bug in our template
	}
	return strings.Map(func(c rune) rune { // drop the characters that XML forbids
		if c < ' ' && c != '\n' && c != '\t' || c == 0xfffe || c == 0xffff {
			return -1
		}
		return c
	}, b.String())
}

// Right returns the width of the picture, including the client names.
func (f failure) Right() int { return f.Width + 80 }
