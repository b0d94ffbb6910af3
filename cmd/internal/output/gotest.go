package output

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/cmd/internal/escape"
	"faultlab/cmd/internal/gotest"
	"faultlab/cmd/internal/junit"
	"faultlab/cmd/internal/phrase"
	"faultlab/cmd/internal/terminal"
	"faultlab/labs"
)

// This file prints the results of lab go test in all formats.

// GoTests are the results of lab go test, with the lines to print about them.
type GoTests struct {
	*gotest.Results
	Notes []string // such as the paths of saved files

	quiet, verbose bool
}

// PrintGoTests prints the results of lab go test.
func (o *Writer) PrintGoTests(r GoTests) error {
	r.quiet, r.verbose = o.Quiet, o.Verbose
	return o.each(func(f format, w io.Writer, s terminal.Screen) error { return f.goTests(w, s, r) })
}

func (r GoTests) summary() string {
	text := gotest.Tally(r.Packages...)
	if broken := slices.DeleteFunc(slices.Clone(r.Packages), func(p *gotest.Package) bool { return p.BuildError == "" }); len(broken) > 0 {
		text += "; " + phrase.Count(len(broken), "package") + " not built"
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
		if len(t.Groups) == 0 && !r.verbose {
			continue
		}
		if len(t.Groups) == 0 {
			p.verbatim(gotest.Text(slices.DeleteFunc(slices.Clone(t.Lines), func(l gotest.Line) bool {
				return l.Test == t.Name && (l.Action == "pass" || l.Action == "skip") // the next line replaces it
			})))
		}
		p.Text("--- " + p.Screen.Paint(t.Verdict, testWord(t.Verdict)) + ": " + t.Name + " " + t.Rate())
		for _, g := range t.Groups {
			p.Prefixed("  ", describeTestGroup(g))
			switch alone := r.Seeds == 1 && len(r.Packages) == 1 && len(pkg.Tests) == 1; {
			case r.verbose || alone:
				p.verbatim(gotest.Text(g.Lines))
			case g.Failed() && g.Known == "":
				p.verbatim(g.Excerpt)
			}
			for _, note := range testGroupNotes(t, g) {
				p.Prefixed("  ", note)
			}
			p.Line("  repeat it: " + g.Command)
		}
		if len(t.Groups) > 0 {
			p.Line("")
		}
	}
	word := [...]string{"?", "ok", "unknown", "FAIL"}[pkg.Verdict]
	head := p.Screen.Paint(pkg.Verdict, word) + strings.Repeat(" ", 8-len(word)) + pkg.ImportPath
	about := cmp.Or(pkg.Reason, gotest.Tally(pkg))
	if 8+len(pkg.ImportPath)+2+len(about) > p.Screen.Width {
		p.Line(head)
		p.Prefixed("        ", about)
		return
	}
	p.Line(head + "  " + about)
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

// TestEvents is the name of the format of go test -json, which only lab go test can print.
const TestEvents = "test2json"

var testEventsFormat = format{name: TestEvents, exclusive: true, goTests: testEvents}

// A testEvent is a line of go test -json; see go doc cmd/test2json.
type testEvent struct {
	ImportPath  string `json:",omitempty"`
	Action      string
	Package     string   `json:",omitempty"`
	Test        string   `json:",omitempty"`
	Elapsed     *float64 `json:",omitempty"`
	Output      string   `json:",omitempty"`
	FailedBuild string   `json:",omitempty"`
}

// testEvents prints one run of each test: its first failure, or else its first run. The format has no action for an
// unknown result or a known failure, so such a test is skipped. A doubted failure fails.
func testEvents(w io.Writer, _ terminal.Screen, r GoTests) error {
	p := newPrinter(w, terminal.Screen{})
	for _, pkg := range r.Packages {
		emit := func(e testEvent) {
			if e.ImportPath == "" {
				e.Package = pkg.ImportPath
			}
			text, _ := json.Marshal(e) // it has only strings and a finite number
			p.Line(string(text))
		}
		end := testEvent{Action: endAction(pkg.Verdict), Elapsed: new(0.0)}
		for line := range strings.Lines(pkg.BuildError) {
			emit(testEvent{ImportPath: pkg.ImportPath, Action: "build-output", Output: strings.TrimSuffix(line, "\n") + "\n"})
		}
		if pkg.BuildError != "" && pkg.Verdict == history.Fail {
			emit(testEvent{ImportPath: pkg.ImportPath, Action: "build-fail"})
			end.FailedBuild = pkg.ImportPath
		}
		emit(testEvent{Action: "start"})
		for _, t := range pkg.Tests {
			if t.Runs > 0 {
				*end.Elapsed += emitTest(t, emit)
			}
			if t.HasNewFailure() {
				end.Action = "fail"
			}
		}
		about := cmp.Or(pkg.Reason, gotest.Tally(pkg))
		emit(testEvent{Action: "output", Output: testWord(pkg.Verdict) + "\t" + pkg.ImportPath + "\t" + about + "\n"})
		emit(end)
	}
	return p.Err
}

func endAction(v history.Verdict) string { return [...]string{"skip", "pass", "skip", "fail"}[v] }

// emitTest emits the events of a test and its subtests, and returns its mean virtual time in seconds. It ends each test that
// has started, also after a panic or a hang.
func emitTest(t *gotest.Test, emit func(testEvent)) float64 {
	result := endAction(t.Verdict)
	if t.HasNewFailure() {
		result = "fail"
	} else if len(t.Groups) > 0 {
		result = "skip"
	}
	emit(testEvent{Action: "run", Test: t.Name})
	var open []string
	for _, l := range t.Output() {
		name := cmp.Or(l.Test, t.Name)
		isEnd := l.Action == "pass" || l.Action == "fail" || l.Action == "skip"
		if l.Action != "" && !isEnd && (l.Action != "run" || name != t.Name) {
			emit(testEvent{Action: l.Action, Test: name})
		}
		emit(testEvent{Action: "output", Test: name, Output: l.Text + "\n"})
		switch {
		case name == t.Name:
		case l.Action == "run":
			open = append(open, name)
		case isEnd:
			open = slices.DeleteFunc(open, func(other string) bool { return other == name })
			if l.Action == "fail" {
				l.Action = result
			}
			emit(testEvent{Action: l.Action, Test: name, Elapsed: new(l.Elapsed.Seconds())})
		}
	}
	for _, name := range slices.Backward(open) {
		emit(testEvent{Action: result, Test: name, Elapsed: new(0.0)})
	}
	for line := range strings.Lines(t.Rate() + "\n" + testDetails(t, false)) {
		emit(testEvent{Action: "output", Test: t.Name, Output: "    lab: " + line})
	}
	seconds := (t.Elapsed / time.Duration(t.Runs)).Round(time.Millisecond).Seconds()
	emit(testEvent{Action: result, Test: t.Name, Elapsed: &seconds})
	return seconds
}
