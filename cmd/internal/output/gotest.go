package output

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/cmd/internal/escape"
	"faultlab/cmd/internal/gotest"
	"faultlab/cmd/internal/junit"
	"faultlab/cmd/internal/terminal"
	"faultlab/internal/plural"
	"faultlab/labs"
)

// This file prints the results of lab go test in all formats.

// GoTests are the results of lab go test, with the lines to print about them.
type GoTests struct {
	*gotest.Results
	Notes []string // such as the paths of saved files

	quiet, verbose bool
	// These have printed a part of the results on the same destination. They may be nil.
	stream *eventStream
	shown  *textStream
}

// PrintGoTests prints the results of lab go test.
func (o *Writer) PrintGoTests(r GoTests) error {
	r.quiet, r.verbose = o.Quiet, o.Verbose
	sinks := o.sinks
	return o.each(func(f format, w io.Writer, s terminal.Screen) error {
		r.stream, r.shown = nil, nil
		if sinks[0].path == "" {
			r.stream, r.shown = o.stream, o.shown
		}
		sinks = sinks[1:]
		return f.goTests(w, s, r)
	})
}

func (r GoTests) summary() string {
	text := gotest.Tally(r.Packages...)
	if broken := slices.DeleteFunc(slices.Clone(r.Packages), func(p *gotest.Package) bool { return p.BuildError == "" }); len(broken) > 0 {
		text += "; " + plural.Count(len(broken), "package") + " not built"
	}
	switch {
	case r.Seeds == 1:
		text += fmt.Sprintf("; seed %d", r.Seed)
	case r.Seeds > 1:
		text += fmt.Sprintf("; seeds %d to %d", r.Seed, r.Seed+uint64(r.Seeds)-1)
	}
	return strings.TrimSuffix(text+"; "+r.Reason, "; ")
}

// describeTestGroup returns the seeds and the reason of a group.
func describeTestGroup(g *gotest.Group) string {
	if len(g.Seeds) == 1 {
		return fmt.Sprintf("seed %d: %s", g.Seeds[0], g.Reason)
	}
	return "seeds " + labs.Seeds(g.Seeds) + ": " + g.Reason
}

// testGroupNotes returns the caveat of a failure, and says whether open regressions expect it.
func testGroupNotes(t *gotest.Test, g *gotest.Group) (notes []string) {
	if g.Verdict == history.Fail && len(g.Unsupported) > 0 {
		notes = append(notes, "caveat: "+describeCalls(g.Unsupported, false)+"; confirm the failure with go test")
	}
	switch {
	case t.OnlyKnown():
	case g.Known != "":
		notes = append(notes, "known from "+g.Known)
	case t.HasOpenRegression():
		for _, signature := range t.New(g) {
			notes = append(notes, "new signature: "+signature)
		}
	}
	return notes
}

// testDetails returns the reason and the command of each group of a test, and optionally its excerpt.
func testDetails(t *gotest.Test, excerpts bool) (text string) {
	for _, g := range t.Groups {
		if text += describeTestGroup(g) + "\n"; excerpts {
			text += g.Excerpt
		}
		for _, note := range testGroupNotes(t, g) {
			text += note + "\n"
		}
		text += "repeat it: " + g.Command + "\n"
	}
	for _, g := range t.Notes {
		text += "note: " + describeTestGroup(g) + "\n" + g.Excerpt
	}
	return text
}

// testWord returns go test's word for a verdict.
func testWord(v history.Verdict) string { return [...]string{"SKIP", "PASS", "UNKNOWN", "FAIL"}[v] }

func textGoTests(w io.Writer, s terminal.Screen, r GoTests) error {
	p := newPrinter(w, s)
	if !r.quiet {
		for _, pkg := range r.Packages {
			p.testPackage(pkg, r)
		}
		for _, note := range r.Notes {
			p.Line(note)
		}
	}
	p.verdict(r.Verdict, r.summary())
	return p.Err
}

// testPackage prints the tests of a package that did not pass, or all tests if the output is verbose. It then prints a
// line for the package.
func (p *printer) testPackage(pkg *gotest.Package, r GoTests) {
	p.verbatim(pkg.BuildError)
	for _, t := range pkg.Tests {
		if len(t.Groups)+len(t.Notes) == 0 && !r.verbose {
			continue
		}
		if len(t.Groups) == 0 && r.verbose && !r.shown.has(t.Lines) {
			p.testOutput(t, t.Lines)
		}
		p.Text("--- " + p.Screen.Paint(t.Verdict, testWord(t.Verdict)) + ": " + t.Name + " " + t.Rate())
		for _, g := range t.Groups {
			p.Prefixed("  ", describeTestGroup(g))
			whole := r.verbose || r.Seeds == 1 && len(r.Packages) == 1 && len(pkg.Tests) == 1
			if whole && !r.shown.has(g.Lines) {
				p.verbatim(gotest.Text(g.Lines))
			}
			if g.Failed() && g.Known == "" && (!whole || g.Leaked()) {
				p.verbatim(g.Excerpt)
			}
			if len(g.Switches) > 0 {
				p.Line("  the last switches between goroutines:")
				p.verbatim("  " + strings.Join(g.Switches, "\n  "))
			}
			for _, note := range testGroupNotes(t, g) {
				p.Prefixed("  ", note)
			}
			p.Line("  repeat it: " + g.Command)
		}
		for _, g := range t.Notes {
			p.Prefixed("  ", "note: "+describeTestGroup(g))
			p.verbatim(g.Excerpt)
		}
		if len(t.Groups)+len(t.Notes) > 0 {
			p.Line("")
		}
	}
	word := [...]string{"?", "ok", "unknown", "FAIL"}[pkg.Verdict]
	head := p.Screen.Paint(pkg.Verdict, word) + strings.Repeat(" ", 8-len(word)) + pkg.ImportPath
	about := aboutPackage(pkg)
	if 8+len(pkg.ImportPath)+2+len(about) > p.Screen.Width {
		p.Line(head)
		p.Prefixed("        ", about)
		return
	}
	p.Line(head + "  " + about)
}

func aboutPackage(pkg *gotest.Package) string {
	about := cmp.Or(pkg.Reason, gotest.Tally(pkg))
	if pkg.Coverage != nil {
		about += "; coverage: " + pkg.Coverage.String()
	}
	return about
}

// testOutput prints the output of a run, without the line on the test's success, which the result of all seeds replaces.
func (p *printer) testOutput(t *gotest.Test, lines []gotest.Line) {
	p.verbatim(gotest.Text(slices.DeleteFunc(slices.Clone(lines), func(l gotest.Line) bool {
		return l.Test == t.Name && (l.Action == "pass" || l.Action == "skip")
	})))
}

// verbatim prints the output of a program without wrapping it.
func (p *printer) verbatim(text string) {
	for line := range strings.Lines(text) {
		p.Line(strings.TrimSuffix(line, "\n"))
	}
}

// junitGoTests prints one test case for each top-level test. Its time is the mean virtual time of its runs.
func junitGoTests(w io.Writer, _ terminal.Screen, r GoTests) error {
	s := &junit.Suite{Name: "lab go test"}
	var total time.Duration
	for _, pkg := range r.Packages {
		if pkg.BuildError != "" {
			s.Add(pkg.ImportPath, "the package as a whole", pkg.Verdict, pkg.Reason, pkg.BuildError)
		}
		for _, t := range pkg.Tests {
			v := t.Counted()
			if t.OnlyKnown() {
				v = history.NotJudged
			}
			s.Add(pkg.ImportPath, t.Name, v, t.Rate(), testDetails(t, true))
			mean := t.Elapsed / time.Duration(max(t.Runs, 1))
			s.Cases[len(s.Cases)-1].Time = junit.Seconds(mean)
			total += mean
		}
	}
	if r.Reason != "" {
		s.Add("lab go test", "the set as a whole", history.Undetermined, r.Reason, "")
	}
	s.Time = junit.Seconds(total)
	return s.Write(w)
}

func githubGoTests(w io.Writer, _ terminal.Screen, r GoTests) error {
	p := newPrinter(w, terminal.Screen{})
	for _, pkg := range r.Packages {
		if pkg.BuildError != "" {
			p.annotate(pkg.Verdict, pkg.ImportPath+": "+pkg.Reason, pkg.BuildError)
		}
		for _, t := range pkg.Tests {
			p.annotate(t.Counted(), pkg.ImportPath+": "+t.Name, strings.TrimSpace(t.Rate()+"\n"+testDetails(t, false)))
		}
	}
	p.Line("lab go test: " + r.summary())
	return p.Err
}

func markdownGoTests(w io.Writer, _ terminal.Screen, r GoTests) error {
	p := &markdownPage{newPrinter(w, terminal.Screen{})}
	p.head(r.Verdict, "Go tests")
	for _, pkg := range r.Packages {
		if pkg.BuildError != "" {
			p.item(pkg.Verdict, pkg.ImportPath, pkg.Reason)
		}
		for _, t := range pkg.Tests {
			if len(t.Groups) > 0 {
				p.item(t.Verdict, pkg.ImportPath+" "+t.Name, t.Rate())
			}
			for _, g := range t.Groups {
				about := append([]string{describeTestGroup(g)}, testGroupNotes(t, g)...)
				p.Line("  - " + escape.Markdown(strings.Join(about, "; ")))
				p.verbatim("\n        " + escape.Line(g.Command) + "\n\n")
			}
		}
	}
	p.verbatim("\n" + escape.Markdown(r.summary()) + ".\n\n")
	return p.Err
}
