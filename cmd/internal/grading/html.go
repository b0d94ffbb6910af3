package grading

import (
	_ "embed"
	"encoding/base64"
	"html/template"
	"io"
	"strings"
	"sync"

	"faultlab/cmd/internal/escape"
	"faultlab/cmd/internal/terminal"
	"faultlab/labs/grade"
)

//go:embed grade.html
var gradePages string

var gradePage = sync.OnceValue(func() *template.Template {
	return template.Must(template.New("").Funcs(template.FuncMap{
		"points": points,
		"notes":  notes,
		"image":  func(svg string) template.URL { return template.URL(dataURI(svg)) },
	}).Parse(gradePages))
})

// dataURI returns an SVG picture as a data URI. Scripts in a picture that is embedded this way cannot run.
func dataURI(svg string) string {
	return "data:image/svg+xml;base64," + base64.StdEncoding.EncodeToString([]byte(svg))
}

func writeHTML(w io.Writer, _ terminal.Screen, g *grade.Grade) error {
	return writeGradePage(w, "grade", g)
}

// writeGradePage executes a template of grade.html, and makes control characters visible.
func writeGradePage(w io.Writer, name string, data any) error {
	var page strings.Builder
	if err := gradePage().ExecuteTemplate(&page, name, data); err != nil {
		return err
	}
	_, err := io.WriteString(w, escape.Text(page.String()))
	return err
}
