package output

import (
	"cmp"
	"encoding/json"
	"io"
	"slices"
	"strings"
	"time"

	"faultlab/checker/history"
	"faultlab/cmd/internal/gotest"
	"faultlab/cmd/internal/terminal"
)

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
	OutputType  string   `json:",omitempty"`
	FailedBuild string   `json:",omitempty"`
	Key, Value  string   `json:",omitempty"`
	Path        string   `json:",omitempty"`
}

// An eventStream prints the first run of each test, and its first failure. The format has no action for an unknown result
// or a known failure, so such a test is skipped. A doubted failure fails.
type eventStream struct {
	*printer
	started  map[any]bool // packages and tests
	finished map[*gotest.Test]bool
}

func newEventStream(w io.Writer) *eventStream {
	return &eventStream{newPrinter(w, terminal.Screen{}), map[any]bool{}, map[*gotest.Test]bool{}}
}

func (s *eventStream) emit(pkg *gotest.Package, e testEvent) {
	if e.ImportPath == "" {
		e.Package = pkg.ImportPath
		if !s.started[pkg] {
			s.started[pkg] = true
			s.emit(pkg, testEvent{Action: "start"})
		}
	}
	text, _ := json.Marshal(e) // it has only strings and a finite number
	s.Line(string(text))
}

// testEvents prints all that the stream on standard output has not printed.
func testEvents(w io.Writer, _ terminal.Screen, r GoTests) error {
	s := newEventStream(w)
	if r.stream != nil {
		s.started, s.finished = r.stream.started, r.stream.finished
	}
	for _, pkg := range r.Packages {
		end := testEvent{Action: endAction(pkg.Verdict), Elapsed: new(0.0)}
		for line := range strings.Lines(pkg.BuildError) {
			s.emit(pkg, testEvent{ImportPath: pkg.ImportPath, Action: "build-output", Output: strings.TrimSuffix(line, "\n") + "\n"})
		}
		if pkg.BuildError != "" && pkg.Verdict == history.Fail {
			s.emit(pkg, testEvent{ImportPath: pkg.ImportPath, Action: "build-fail"})
			end.FailedBuild = pkg.ImportPath
		}
		for _, t := range pkg.Tests {
			if t.Runs > 0 && !s.started[t] {
				s.Output(pkg, t, t.Output(), t.HasNewFailure())
			}
			if s.started[t] && !s.finished[t] {
				s.Finished(pkg, t)
			}
			*end.Elapsed += meanSeconds(t)
			if t.HasNewFailure() {
				end.Action = "fail"
			}
		}
		last := testEvent{Action: "output", Output: testWord(pkg.Verdict) + "\t" + pkg.ImportPath + "\t" + aboutPackage(pkg) + "\n"}
		if pkg.Verdict == history.Fail {
			last.OutputType = "frame"
		}
		s.emit(pkg, last)
		s.emit(pkg, end)
	}
	return s.Err
}

func endAction(v history.Verdict) string { return [...]string{"skip", "pass", "skip", "fail"}[v] }

// meanSeconds returns the mean virtual time of a test's runs.
func meanSeconds(t *gotest.Test) float64 {
	return (t.Elapsed / time.Duration(max(t.Runs, 1))).Round(time.Millisecond).Seconds()
}

// Output implements gotest.Observer. It ends each subtest that has started, also after a panic or a hang.
func (s *eventStream) Output(pkg *gotest.Package, t *gotest.Test, lines []gotest.Line, failed bool) {
	emit := func(e testEvent) { s.emit(pkg, e) }
	result := map[bool]string{false: "skip", true: "fail"}[failed]
	if !s.started[t] {
		s.started[t] = true
		emit(testEvent{Action: "run", Test: t.Name})
	}
	var open []string
	unfinished := "" // the start of an output event
	for i, l := range lines {
		name := cmp.Or(l.Test, t.Name)
		isEnd := l.Action == "pass" || l.Action == "fail" || l.Action == "skip"
		switch note, arguments := l.Note(); {
		case note == "attr":
			key, value, _ := strings.Cut(arguments, " ")
			emit(testEvent{Action: note, Test: name, Key: key, Value: value})
		case note != "":
			emit(testEvent{Action: note, Test: name, Path: arguments})
		case l.Action == "cont", l.Action == "run" && name != t.Name:
			emit(testEvent{Action: l.Action, Test: name})
		}
		unfinished += l.Text
		if !l.Partial {
			unfinished += "\n"
		}
		if continued := l.Partial && i+1 < len(lines) && l.Type == "" && lines[i+1].Type == ""; !continued {
			emit(testEvent{Action: "output", Test: name, Output: unfinished, OutputType: l.Type})
			unfinished = ""
		}
		switch {
		case l.Action == "pause":
			emit(testEvent{Action: l.Action, Test: name})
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
}

// Finished implements gotest.Observer.
func (s *eventStream) Finished(pkg *gotest.Package, t *gotest.Test) {
	result := endAction(t.Verdict)
	if t.HasNewFailure() {
		result = "fail"
	} else if len(t.Groups) > 0 {
		result = "skip"
	}
	for line := range strings.Lines(t.Rate() + "\n" + testDetails(t, false)) {
		s.emit(pkg, testEvent{Action: "output", Test: t.Name, Output: "    lab: " + line})
	}
	s.emit(pkg, testEvent{Action: result, Test: t.Name, Elapsed: new(meanSeconds(t))})
	s.finished[t] = true
}
