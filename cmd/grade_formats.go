package cmd

import (
	"bytes"
	_ "embed"
	"encoding/base64"
	"errors"
	"fmt"
	"html/template"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"

	"faultlab/checker/history"
	"faultlab/cmd/internal/escape"
	"faultlab/labs/grade"
)

// A gradeFormat is a way to print a grade.
type gradeFormat struct {
	name  string
	alone bool // the format is machine-readable, so it cannot share a file
	write func(w io.Writer, s screen, g *grade.Grade) error
	check func() error // returns an error if a prerequisite is missing; may be nil
}

// gradeFormats lists all formats of a grade. The first is the default.
var gradeFormats = []gradeFormat{
	{name: "text", write: gradeText},
	{name: "json", alone: true, write: func(w io.Writer, _ screen, g *grade.Grade) error { return writeJSON(w, g) }},
	{name: "junit", alone: true, write: gradeJUnit},
	{name: "html", alone: true, write: gradeHTML},
	{name: "gradescope", alone: true, write: gradescope},
	{name: "classroom50", alone: true, write: classroom50, check: inClassroom50},
}

// A gradeOutput holds the destinations of one submission's grade.
type gradeOutput struct {
	*app
	quiet bool
	sinks []gradeSink
}

type gradeSink struct {
	gradeFormat
	path    string // "" for standard output
	written bool
}

func (m *marker) openGrade(wanted []string) (*gradeOutput, error) {
	o := &gradeOutput{app: m.app, quiet: m.quiet}
	var names []string
	for _, f := range gradeFormats {
		names = append(names, f.name)
	}
	toOut := 0
	for _, want := range wanted {
		name, path, toFile := strings.Cut(want, "=")
		var f gradeFormat
		for _, have := range gradeFormats {
			if have.name == name {
				f = have
			}
		}
		switch {
		case f.name == "":
			return nil, badly("%s", unknown("format", name, names))
		case toFile && path == "":
			return nil, badly("--format %s: the file name is missing", want)
		case !toFile:
			toOut++
		default:
			if info, err := os.Stat(filepath.Dir(path)); err != nil || !info.IsDir() {
				return nil, badly("--format %s: there is no folder %s", want, filepath.Dir(path))
			}
		}
		if f.check != nil {
			if err := f.check(); err != nil {
				return nil, err
			}
		}
		o.sinks = append(o.sinks, gradeSink{gradeFormat: f, path: path})
	}
	if toOut == 0 {
		o.sinks = append(o.sinks, gradeSink{gradeFormat: gradeFormats[0]})
	}
	if toOut > 1 {
		return nil, badly("--format: only one format can go to standard output; write the others to files with FORMAT=FILE")
	}
	return o, nil
}

// update atomically rewrites each file, so that the points earned so far survive if this process is killed.
func (o *gradeOutput) update(g *grade.Grade) error {
	for i := range o.sinks {
		s := &o.sinks[i]
		if s.path == "" {
			continue
		}
		s.written = true
		err := writeWhole(s.path, func(w io.Writer) error { return s.write(escape.NewWriter(w), screen{width: 80}, g) })
		if err != nil {
			return badly("cannot write %s: %w", s.path, cause(err))
		}
	}
	return nil
}

// finish is like update, and also prints the format for standard output.
func (o *gradeOutput) finish(g *grade.Grade) error {
	if err := o.update(g); err != nil {
		return err
	}
	for _, s := range o.sinks {
		if s.path != "" {
			continue
		}
		if o.quiet && s.name == gradeFormats[0].name {
			name := escape.Line(strings.TrimSpace(g.Assignment + " " + g.Student))
			fmt.Fprintf(o.out, "%s  %s of %d points%s\n", name, points(g.Points), g.Most, because(g.Note))
			continue
		}
		var text bytes.Buffer
		if err := s.write(&text, o.screen, g); err != nil {
			return err
		}
		if _, err := o.out.Write(text.Bytes()); err != nil {
			return badly("cannot write to standard output: %w", cause(err))
		}
	}
	return nil
}

// withdraw removes the files that were written.
func (o *gradeOutput) withdraw() {
	for _, s := range o.sinks {
		if s.written {
			os.Remove(s.path)
		}
	}
}

// writeWhole writes a file atomically.
func writeWhole(path string, write func(io.Writer) error) error {
	f, err := os.CreateTemp(filepath.Dir(path), ".unfinished-")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name()) // does nothing after a successful rename
	if err := errors.Join(write(f), f.Chmod(0o644), f.Close()); err != nil {
		return err
	}
	return os.Rename(f.Name(), path)
}

// points formats a score without trailing zeros: 7, 2.5.
func points(x float64) string { return strconv.FormatFloat(x, 'f', -1, 64) }

func gradeText(w io.Writer, s screen, g *grade.Grade) error {
	p := &printer{w: w, s: s}
	name := g.Title
	if g.Student != "" {
		name += ", " + g.Student
	}
	p.text(fmt.Sprintf("%s: %s of %d points", name, points(g.Points), g.Most))
	p.paragraphs("", g.Note)
	for _, t := range g.Tasks {
		p.line("")
		p.text(fmt.Sprintf("%s: %s of %d", t.Name, points(t.Points), t.Most))
		if !t.Done && t.Note == "" && g.Note == "" {
			p.line("  not reached yet")
			continue
		}
		p.earned(t.Earned)
	}
	if g.LabVersion != "" {
		p.line("")
		p.line(gradedBy(g))
	}
	return p.err
}

// gradedBy returns the line that names the version of lab.
func gradedBy(g *grade.Grade) string { return "graded by lab " + g.LabVersion }

// earned prints the points of guarantees, each with its reason and its example.
func (p *printer) earned(all []grade.Earned) {
	for _, e := range all {
		what := e.ID
		if e.Name != e.ID {
			what += " " + e.Name
		}
		p.text(fmt.Sprintf("  %s  %s of %d  %s", what, points(e.Points), e.Most, p.s.paint(e.Verdict, e.Verdict.String())))
		p.paragraphs("    ", e.Why)
		if e.Example != nil {
			for _, l := range e.Example.Words {
				p.paragraphs("    - ", l)
			}
			if e.Example.Plan != "" {
				p.line("    plan.yaml:")
				for l := range strings.Lines(e.Example.Plan) {
					p.line("      " + strings.TrimRight(l, "\n"))
				}
			}
		}
		if e.Repeat != "" {
			p.line("    see it: " + e.Repeat)
		}
	}
}

// paragraphs prints wrapped text. The first line starts with before, and the other lines are indented to match.
func (p *printer) paragraphs(before, text string) {
	if text == "" {
		return
	}
	for line := range strings.Lines(text) {
		for _, l := range wrap(line, max(p.s.width-len(before), 20)) {
			p.line(strings.TrimRight(before+l, " "))
			before = strings.Repeat(" ", len(before))
		}
	}
}

// said returns the feedback on one guarantee as text.
func said(e grade.Earned) string {
	lines := []string{e.Why}
	if e.Example != nil {
		lines = append(lines, e.Example.Words...)
		if e.Example.Plan != "" {
			lines = append(lines, "plan.yaml:", e.Example.Plan)
		}
	}
	if e.Repeat != "" {
		lines = append(lines, "see it: "+e.Repeat)
	}
	return escape.Text(strings.Join(lines, "\n"))
}

// gradeJUnit writes a grade as JUnit XML. A guarantee that a finished task did not judge counts as a failure.
func gradeJUnit(w io.Writer, _ screen, g *grade.Grade) error {
	s := &junitSuite{Name: g.Title, Properties: &junitProperties{[]junitProperty{{"lab_version", g.LabVersion}}}}
	for _, t := range g.Tasks {
		for _, e := range t.Earned {
			v := e.Verdict
			if v == history.NotJudged && t.Done {
				v = history.Fail
			}
			s.add(t.Name, strings.TrimSpace(e.ID+" "+e.Name), v, fmt.Sprintf("%s of %d points: %s", points(e.Points), e.Most, e.Why), said(e))
		}
	}
	if g.Note != "" {
		s.add(g.Assignment, "the submission as a whole", history.NotJudged, g.Note, "")
	}
	return s.write(w)
}

//go:embed grade.html
var gradePages string

var gradePage = sync.OnceValue(func() *template.Template {
	return template.Must(template.New("").Funcs(template.FuncMap{
		"points": points,
		"image":  func(svg string) template.URL { return template.URL(dataURI(svg)) },
	}).Parse(gradePages))
})

// dataURI returns an SVG picture as a data URI. Scripts in a picture that is embedded this way cannot run.
func dataURI(svg string) string {
	return "data:image/svg+xml;base64," + base64.StdEncoding.EncodeToString([]byte(svg))
}

func gradeHTML(w io.Writer, _ screen, g *grade.Grade) error {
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
