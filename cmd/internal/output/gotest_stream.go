package output

import (
	"faultlab/cmd/internal/gotest"
)

// StreamGoTests returns an observer that prints -v and -json on standard output while the tests run, or nil.
// [Writer.PrintGoTests] then prints only the rest.
func (o *Writer) StreamGoTests() gotest.Observer {
	for _, s := range o.sinks {
		switch {
		case s.file != nil:
		case s.name == TestEvents:
			o.stream = newEventStream(o.stdout)
			return o.stream
		case s.name == textFormat.name && o.Verbose:
			o.shown = &textStream{newPrinter(o.stdout, o.screen), map[*gotest.Line]bool{}}
			return o.shown
		}
	}
	return nil
}

// A textStream prints the output of tests for -v.
type textStream struct {
	*printer
	printed map[*gotest.Line]bool // by the first line of a run
}

// Output implements gotest.Observer.
func (s *textStream) Output(_ *gotest.Package, t *gotest.Test, lines []gotest.Line, _ bool) {
	if len(lines) > 0 {
		s.printed[&lines[0]] = true
		s.testOutput(t, lines)
	}
}

// Finished implements gotest.Observer.
func (*textStream) Finished(*gotest.Package, *gotest.Test) {}

// has reports whether the stream, which may be nil, has printed the lines of a run.
func (s *textStream) has(lines []gotest.Line) bool {
	return s != nil && len(lines) > 0 && s.printed[&lines[0]]
}
