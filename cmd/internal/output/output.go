// Package output prints the results of runs, multi-seed runs, campaigns and regressions in the formats of --format:
// text, JSON, JUnit XML, GitHub annotations and Markdown. A command sets the options of a [Writer], opens it before the
// work starts, and calls one of its Print methods at the end.
package output

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/cmd/internal/escape"
	"faultlab/cmd/internal/regression"
	"faultlab/cmd/internal/terminal"
	"faultlab/cmd/internal/usage"
	"faultlab/internal/atomicfile"
	"faultlab/labs"
	"faultlab/labs/tools/campaign"
)

// A format is a way to print the results of a single or multi-seed run. Each format has its own source file.
type format struct {
	name  string
	about string // a description for help texts
	run   func(w io.Writer, s terminal.Screen, r Run) error
	set   func(w io.Writer, s terminal.Screen, r Set) error
	// regress prints the results of saved regressions.
	regress  func(w io.Writer, s terminal.Screen, r regressionResults) error
	campaign func(w io.Writer, s terminal.Screen, r campaignResult) error
	goTests  func(w io.Writer, s terminal.Screen, r GoTests) error
	// exclusive means that the format is machine-readable, so it cannot share a file with other output.
	exclusive bool
}

// formats lists all formats. The first is the default.
var formats = []format{textFormat, jsonFormat, junitFormat, githubFormat, markdownFormat}

// Formats returns the name and description of each format. The first is the default.
func Formats() (all []terminal.Entry) {
	for _, f := range formats {
		all = append(all, terminal.Entry{Name: f.name, About: f.about})
	}
	return all
}

// Names returns the names of the formats.
func Names() (names []string) {
	for _, f := range formats {
		names = append(names, f.name)
	}
	return names
}

// A Writer prints results to standard output and to files. Set its exported fields before calling [Writer.Open].
type Writer struct {
	Formats []string // FORMAT or FORMAT=FILE
	Quiet   bool     // print no progress, and text results in one line
	Verbose bool     // print every detail
	GoTests bool     // the results will be those of lab go test

	// Unwritten receives the error of each file that cannot be completed. If it is nil, printing returns such errors.
	Unwritten func(error)

	sinks  []sink
	stdout io.Writer
	screen terminal.Screen
	human  bool         // standard output has a human-readable format
	stream *eventStream // see StreamGoTests
	shown  *textStream
	told   []string // the statements of a first story; see PrintFirstStory
}

// A sink is one format and its destination.
type sink struct {
	format
	path string // "" for standard output
	file *atomicfile.File
}

// Open validates the requested formats, and checks that every file can be written. stdout must be an [escape.Writer].
// The caller must call [Writer.Discard] when it is done.
func (o *Writer) Open(stdout io.Writer, s terminal.Screen) (err error) {
	defer func() {
		if err != nil {
			o.Discard()
		}
	}()
	if o.Quiet && o.Verbose {
		return usage.Errorf("--quiet and --verbose contradict each other: give one of the two")
	}
	o.stdout, o.screen = stdout, s
	var toOut []format
	unlisted := jobFormat
	if o.GoTests {
		unlisted = testEventsFormat
	}
	for _, want := range o.Formats {
		name, path, toFile := strings.Cut(want, "=")
		var f format
		for _, have := range append([]format{unlisted}, formats...) {
			if have.name == name {
				f = have
			}
		}
		switch {
		case f.name == "":
			return usage.Errorf("%s", usage.Unknown("format", name, Names()))
		case toFile && path == "":
			return usage.Errorf("--format %s: the file name is missing", want)
		case toFile:
			if info, err := os.Stat(path); err == nil && info.IsDir() {
				return usage.Errorf("--format %s: cannot write %s: it is a folder", want, path)
			}
			file, err := atomicfile.Create(path, 0o666)
			if err != nil {
				return usage.Errorf("--format %s: cannot write %s: %w", want, path, usage.Cause(err))
			}
			o.sinks = append(o.sinks, sink{f, path, file})
		default:
			toOut = append(toOut, f)
			o.sinks = append(o.sinks, sink{format: f})
		}
	}
	if len(toOut) == 0 {
		toOut = formats[:1]
		o.sinks = append(o.sinks, sink{format: formats[0]})
	}
	o.human = true
	for _, f := range toOut {
		o.human = o.human && !f.exclusive
		if f.exclusive && len(toOut) > 1 {
			return usage.Errorf("--format %s cannot share standard output with another format; "+
				"write it to a file with %s=FILE", f.name, f.name)
		}
	}
	return nil
}

// Discard removes the output files to which no result was printed.
func (o *Writer) Discard() {
	for i := range o.sinks {
		if f := o.sinks[i].file; f != nil {
			f.Discard()
			o.sinks[i].file = nil
		}
	}
}

// HumanReadable reports whether messages for people may go to standard output. It is valid after Open.
func (o *Writer) HumanReadable() bool { return o.human }

// Say prints a wrapped message, unless output is quiet or machine-readable.
func (o *Writer) Say(line string) {
	if o.human && !o.Quiet {
		for _, l := range terminal.Wrap(line, o.screen.Width) {
			fmt.Fprintln(o.stdout, l)
		}
	}
}

// PrintRun prints the result of one run.
func (o *Writer) PrintRun(r Run) error {
	r.quiet, r.verbose = o.Quiet, o.Verbose
	return o.each(func(f format, w io.Writer, s terminal.Screen) error { return f.run(w, s, r) })
}

// PrintSet prints the result of a multi-seed run.
func (o *Writer) PrintSet(r Set) error {
	r.Details = cmp.Or(r.Details, &SetDetails{})
	r.quiet, r.verbose = o.Quiet, o.Verbose
	return o.each(func(f format, w io.Writer, s terminal.Screen) error { return f.set(w, s, r) })
}

// PrintCampaign prints the result of the campaign that is saved in a folder.
func (o *Writer) PrintCampaign(c *campaign.Campaign, folder string) error {
	r := campaignResult{c, folder, o.Quiet, o.Verbose}
	return o.each(func(f format, w io.Writer, s terminal.Screen) error { return f.campaign(w, s, r) })
}

// PrintRegressions prints the results of regressions, with their overall verdict and duration.
func (o *Writer) PrintRegressions(results []regression.Result, v history.Verdict, took time.Duration) error {
	r := regressionResults{Format: labs.Format, Verdict: v, Regressions: results, took: took, quiet: o.Quiet}
	return o.each(func(f format, w io.Writer, s terminal.Screen) error { return f.regress(w, s, r) })
}

// each calls the function print for every output destination, and finishes writing the output files. A file that
// cannot be written does not stop the other outputs.
func (o *Writer) each(print func(format, io.Writer, terminal.Screen) error) (unwritten error) {
	for i := range o.sinks {
		s := &o.sinks[i]
		var text bytes.Buffer
		on := o.screen
		if s.file != nil {
			on = terminal.Screen{Width: 80}
		}
		if err := print(s.format, &text, on); err != nil {
			return err
		}
		if s.file == nil {
			if _, err := o.stdout.Write(text.Bytes()); err != nil {
				return usage.Errorf("cannot write to standard output: %w", usage.Cause(err))
			}
			continue
		}
		_, err := escape.NewWriter(s.file).Write(text.Bytes())
		if err == nil {
			err = s.file.Commit()
		}
		if err != nil {
			s.file.Discard()
			unwritten = errors.Join(unwritten, usage.Errorf("cannot write %s: %w", s.path, usage.Cause(err)))
		}
		s.file = nil
	}
	if unwritten != nil && o.Unwritten != nil {
		o.Unwritten(unwritten)
		return nil
	}
	return unwritten
}
