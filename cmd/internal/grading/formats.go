// Package grading has the output of lab grade. A [Writer] prints one submission's grade as text, JSON, JUnit XML or
// HTML, or for Gradescope or Classroom 50. A [Class] grades many submissions and writes their gradebook.
// [Resemblance] finds copies of the course's solutions. Package labs/grade computes the points.
package grading

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"faultlab/cmd/internal/escape"
	"faultlab/cmd/internal/phrase"
	"faultlab/cmd/internal/terminal"
	"faultlab/cmd/internal/usage"
	"faultlab/internal/atomicfile"
	"faultlab/labs"
	"faultlab/labs/grade"
)

// A format is a way to print a grade.
type format struct {
	name  string
	write func(w io.Writer, s terminal.Screen, g *grade.Grade) error
	check func() error // returns an error if a prerequisite is missing; may be nil

	platform bool // students read it on a website
}

// formats lists all formats of a grade. The first is the default.
var formats = []format{
	{name: "text", write: writeText},
	{name: "json", write: func(w io.Writer, _ terminal.Screen, g *grade.Grade) error { return writeJSON(w, g) }},
	{name: "junit", write: writeJUnit},
	{name: "html", write: writeHTML},
	{name: "gradescope", write: writeGradescope, platform: true},
	{name: "classroom50", write: writeClassroom50, check: checkClassroom50, platform: true},
}

// Formats returns the names of the formats. The first is the default.
func Formats() (names []string) {
	for _, f := range formats {
		names = append(names, f.name)
	}
	return names
}

// A Writer holds the destinations of one submission's grade.
type Writer struct {
	out    io.Writer
	screen terminal.Screen
	quiet  bool
	sinks  []sink
}

type sink struct {
	format
	path string // "" for standard output
}

// Open validates the values of --format, each FORMAT or FORMAT=FILE, and returns a Writer for them. stdout must be an
// [escape.Writer]. If quiet is true, text on stdout is one line.
func Open(wanted []string, stdout io.Writer, s terminal.Screen, quiet bool) (*Writer, error) {
	o := &Writer{out: stdout, screen: s, quiet: quiet}
	toOut := 0
	for _, want := range wanted {
		name, path, toFile := strings.Cut(want, "=")
		var f format
		for _, have := range formats {
			if have.name == name {
				f = have
			}
		}
		switch {
		case f.name == "":
			return nil, usage.Errorf("%s", usage.Unknown("format", name, Formats()))
		case toFile && path == "":
			return nil, usage.Errorf("--format %s: the file name is missing", want)
		case !toFile:
			toOut++
		default:
			if info, err := os.Stat(filepath.Dir(path)); err != nil || !info.IsDir() {
				return nil, usage.Errorf("--format %s: there is no folder %s", want, filepath.Dir(path))
			}
		}
		if f.check != nil {
			if err := f.check(); err != nil {
				return nil, err
			}
		}
		o.sinks = append(o.sinks, sink{format: f, path: path})
	}
	if toOut == 0 {
		o.sinks = append(o.sinks, sink{format: formats[0]})
	}
	if toOut > 1 {
		return nil, usage.Errorf("--format: only one format can go to standard output; " +
			"write the others to files with FORMAT=FILE")
	}
	return o, nil
}

// ForPlatform reports whether the grade goes to a grading platform, whose students cannot reach this machine's files.
func (o *Writer) ForPlatform() bool {
	return slices.ContainsFunc(o.sinks, func(s sink) bool { return s.platform })
}

// Write writes the files, each atomically, and then prints the format for standard output. After an error, it leaves
// no file.
func (o *Writer) Write(g *grade.Grade) (err error) {
	for _, s := range o.sinks {
		if s.path == "" {
			continue
		}
		fill := func(w io.Writer) error { return s.write(escape.NewWriter(w), terminal.Screen{Width: 80}, g) }
		if err := atomicfile.Write(s.path, fill); err != nil {
			return usage.Errorf("cannot write %s: %w", s.path, usage.Cause(err))
		}
		defer func() {
			if err != nil {
				os.Remove(s.path)
			}
		}()
	}
	for _, s := range o.sinks {
		if s.path != "" {
			continue
		}
		if o.quiet && s.name == formats[0].name {
			name := escape.Line(strings.TrimSpace(g.Assignment + " " + g.Student))
			fmt.Fprintf(o.out, "%s  %s of %d points%s\n", name, points(g.Points), g.Most, phrase.Aside(g.Note))
			continue
		}
		var text bytes.Buffer
		if err := s.write(&text, o.screen, g); err != nil {
			return err
		}
		if _, err := o.out.Write(text.Bytes()); err != nil {
			return usage.Errorf("cannot write to standard output: %w", usage.Cause(err))
		}
	}
	return nil
}

// RemoveEarlier removes the files that these values of --format name, so that an earlier grade cannot be mistaken for the
// result of a command that gives no grade. It leaves invalid values to [Open].
func RemoveEarlier(wanted []string) error {
	for _, want := range wanted {
		name, path, _ := strings.Cut(want, "=")
		if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() || !slices.Contains(Formats(), name) {
			continue
		}
		if strings.HasPrefix(path, "/dev/") { // /dev/stdout may be a link to a file
			continue
		}
		target, err := filepath.EvalSymlinks(path)
		if err == nil {
			err = os.Remove(target)
		}
		if err != nil {
			return usage.Errorf("cannot replace %s: %w", path, usage.Cause(err))
		}
	}
	return nil
}

func writeJSON(w io.Writer, v any) error {
	text, err := labs.JSON(v)
	if err == nil {
		_, err = w.Write(text)
	}
	return err
}
