package cmd

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"faultlab/cmd/internal/escape"
	"faultlab/labs"
)

// A format is a way to print the results of a run or a set. Each format has its own source file.
type format struct {
	name  string
	about string // a description for help texts
	run   func(w io.Writer, s screen, r shown) error
	set   func(w io.Writer, s screen, r shownSet) error
	// regress prints the results of saved regressions.
	regress  func(w io.Writer, s screen, r shownRegressions) error
	campaign func(w io.Writer, s screen, r shownCampaign) error
	// alone means that the format is machine-readable, so it cannot share a file with other output.
	alone bool
}

// formats lists all formats. The first is the default.
var formats = []format{textFormat, jsonFormat, junitFormat, githubFormat, markdownFormat}

// A shown is a run to be printed, with its notes and follow-up commands.
type shown struct {
	run     *labs.Run
	lab     labs.Lab
	folder  string
	command string   // the command that reproduces the run
	next    followUp // the commands to suggest after a failure
	notes   []string // further lines to print
	took    time.Duration
	quiet   bool
	verbose bool
}

// A followUp has the commands to type after a failure. Either may be empty.
type followUp struct{ explain, next string }

// A shownSet is a set to be printed, with its notes and follow-up commands.
type shownSet struct {
	set     *labs.Set
	lab     labs.Lab
	options labs.Options
	folder  string
	command func(seed uint64) string
	next    func(folder string) followUp // the commands to suggest for the failed run in a folder; may be nil

	unsupported []string          // the calls that the simulator lacked in any run
	stack       string            // of the crash in the first run that failed, if any
	diagnostics *labs.Diagnostics // of that run; may be nil

	notes   []string
	took    time.Duration
	quiet   bool
	verbose bool
}

// An output holds the flags and destinations of a command that prints results.
type output struct {
	wanted  []string // FORMAT or FORMAT=FILE
	quiet   bool
	verbose bool

	sinks  []sink
	stdout io.Writer
	screen screen
	chatty bool // standard output has a human-readable format
}

// A sink is one format and its destination.
type sink struct {
	format
	path string   // "" for standard output
	file *os.File // a temporary file, renamed when it is complete
}

func (o *output) flags(c *cobra.Command) {
	var names []string
	for _, f := range formats {
		names = append(names, f.name)
	}
	c.Flags().StringArrayVar(&o.wanted, "format", nil, "how results are printed: "+strings.Join(names, ", ")+"; `FORMAT=FILE` writes a file; may be given more than once")
	c.Flags().BoolVar(&o.quiet, "quiet", false, "print no progress, and the result in one line")
	c.RegisterFlagCompletionFunc("format", cobra.FixedCompletions(names, cobra.ShellCompDirectiveNoFileComp|cobra.ShellCompDirectiveNoSpace))
}

// tableFlags is like flags, for a command that prints a table of guarantees.
func (o *output) tableFlags(c *cobra.Command) {
	o.flags(c)
	c.Flags().BoolVar(&o.verbose, "verbose", false, "print every check with its whole reason, and all other details")
}

// open validates the requested formats, and checks that every file can be written.
func (o *output) open(a *app) error {
	if o.quiet && o.verbose {
		return badly("--quiet and --verbose contradict each other: give one of the two")
	}
	o.stdout, o.screen = a.out, a.screen
	var names []string
	for _, f := range formats {
		names = append(names, f.name)
	}
	var toOut []format
	for _, want := range o.wanted {
		name, path, toFile := strings.Cut(want, "=")
		var f format
		for _, have := range formats {
			if have.name == name {
				f = have
			}
		}
		switch {
		case f.name == "":
			return badly("%s", unknown("format", name, names))
		case toFile && path == "":
			return badly("--format %s: the file name is missing", want)
		case toFile:
			file, err := os.CreateTemp(filepath.Dir(path), ".unfinished-")
			if err == nil {
				if info, e := os.Stat(path); e == nil && info.IsDir() {
					err = errors.Join(errors.New("it is a folder"), file.Close(), os.Remove(file.Name()))
				}
			}
			if err != nil {
				o.discard()
				return badly("--format %s: cannot write %s: %w", want, path, cause(err))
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
	o.chatty = true
	for _, f := range toOut {
		o.chatty = o.chatty && !f.alone
		if f.alone && len(toOut) > 1 {
			o.discard()
			return badly("--format %s cannot share standard output with another format; write it to a file with %s=FILE", f.name, f.name)
		}
	}
	return nil
}

// discard removes the files of sinks that were not printed to.
func (o *output) discard() {
	for i := range o.sinks {
		if f := o.sinks[i].file; f != nil {
			f.Close()
			os.Remove(f.Name())
			o.sinks[i].file = nil
		}
	}
}

// say prints a wrapped message, unless output is quiet or machine-readable.
func (o *output) say(line string) {
	if o.chatty && !o.quiet {
		for _, l := range wrap(line, o.screen.width) {
			fmt.Fprintln(o.stdout, l)
		}
	}
}

func (o *output) print(r shown) error {
	r.quiet, r.verbose = o.quiet, o.verbose
	return o.each(func(f format, w io.Writer, s screen) error { return f.run(w, s, r) })
}

func (o *output) printSet(r shownSet) error {
	r.quiet, r.verbose = o.quiet, o.verbose
	return o.each(func(f format, w io.Writer, s screen) error { return f.set(w, s, r) })
}

func (o *output) each(print func(format, io.Writer, screen) error) error {
	for i := range o.sinks {
		s := &o.sinks[i]
		var text bytes.Buffer
		on := o.screen
		if s.file != nil {
			on = screen{width: 80}
		}
		if err := print(s.format, &text, on); err != nil {
			return err
		}
		if s.file == nil {
			if _, err := o.stdout.Write(text.Bytes()); err != nil {
				return badly("cannot write to standard output: %w", cause(err))
			}
			continue
		}
		_, err := escape.NewWriter(s.file).Write(text.Bytes())
		err = errors.Join(err, s.file.Chmod(0o644), s.file.Close())
		if err == nil {
			err = os.Rename(s.file.Name(), s.path)
		}
		if err != nil {
			return badly("cannot write %s: %w", s.path, cause(err))
		}
		s.file = nil
	}
	return nil
}

// A bar is a progress line. A nil bar shows nothing.
type bar struct {
	w    io.Writer
	wide int
	next time.Time
	on   bool
}

// bar returns the progress line of a command, or nil if quiet is true or progress is not shown.
func (a *app) bar(quiet bool) *bar {
	if quiet || !a.progress {
		return nil
	}
	return &bar{w: a.err, wide: a.screen.width - 1}
}

// show replaces the line, at most 10 times per second.
func (b *bar) show(line func() string) {
	if b == nil || time.Now().Before(b.next) {
		return
	}
	b.next, b.on = time.Now().Add(100*time.Millisecond), true
	text := []rune(escape.Line(line()))
	b.replace(string(text[:min(len(text), b.wide)]))
}

// replace overwrites the terminal's current line.
func (b *bar) replace(text string) { fmt.Fprint(b.w, escape.Trusted("\r")+text+ansi("K")) }

// tick shows how far one run has got.
func (b *bar) tick(now, end time.Duration, ops int) {
	b.show(func() string {
		return fmt.Sprintf("%3d %%  %s of %s, %d operations", now*100/end, now.Truncate(time.Second), end.Truncate(time.Second), ops)
	})
}

func (b *bar) clear() {
	if b != nil && b.on {
		b.replace("")
	}
}
