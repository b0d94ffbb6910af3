package gotest

import (
	"bytes"
	"regexp"
	"slices"
	"strings"
	"time"

	"faultlab/internal/excerpt"
	"faultlab/nodes/cluster/gosim"
)

// This file reads the output of a test binary that runs with -test.v=test2json.

// The markers of package testing.
const (
	frame      = '\x16' // starts a line that reports the progress of tests; it may interrupt another line
	errorStart = '\x0f'
	errorEnd   = '\x0e'
	escape     = '\x1b' // precedes each marker in a message
)

// The values of Line.Type, which are those of OutputType in go test -json.
const (
	frameType         = "frame"
	errorType         = "error"
	errorContinueType = "error-continue"
)

// An outputBuffer collects the output of a run. Of an endless output it keeps the start and the end.
type outputBuffer []byte

func (b *outputBuffer) write(data []byte) {
	const kept = 4 << 20 // bytes at each end
	if *b = append(*b, data...); len(*b) > 3*kept {
		*b = slices.Replace(*b, kept, len(*b)-kept, []byte("\nlab: output was dropped here\n")...)
	}
}

// A Line is one line of a run's output.
type Line struct {
	Text    string        // without the line end
	Test    string        // the test or subtest that was running; "" outside of tests
	Action  string        // run, pause, cont, pass, fail or skip, as in go test -json; "" for other output
	Elapsed time.Duration // of a test that has ended
	Type    string        // the OutputType of go test -json
	Partial bool          // the program printed no line end
}

// Note returns the action "attr" or "artifacts" and its arguments, if the line reports a call of T.Attr or T.ArtifactDir.
func (l Line) Note() (action, arguments string) {
	if match := noteLine.FindStringSubmatch(l.Text); match != nil && l.Type == frameType {
		return strings.ToLower(match[1]), match[3]
	}
	return "", ""
}

// splitOutput returns the lines of some output without their markers. It sets only Text, Type and Partial.
func splitOutput(output []byte) (lines []Line) {
	var text []byte
	kind := ""
	end := func(partial bool) {
		if len(text) > 0 || !partial {
			lines = append(lines, Line{Text: string(bytes.ToValidUTF8(text, []byte("\uFFFD"))), Type: kind, Partial: partial})
		}
		text = text[:0]
	}
	for i := 0; i < len(output); i++ {
		next := byte(0)
		if i+1 < len(output) {
			next = output[i+1]
		}
		switch c := output[i]; {
		case c == escape && slices.Contains([]byte{frame, errorStart, errorEnd, escape}, next):
			text = append(text, next) // any other escape is the program's own, as in a colour code
			i++
		case c == frame:
			end(true)
			kind = frameType
		case c == errorStart:
			end(true)
			kind = errorType
		case c == errorEnd:
			end(next != '\n')
			if next == '\n' {
				i++
			}
			kind = ""
		case c == '\n' && (kind == errorType || kind == errorContinueType):
			end(false)
			kind = errorContinueType
		case c == '\n':
			end(false)
			kind = ""
		default:
			text = append(text, c)
		}
	}
	end(true)
	return lines
}

// A transcript is the output of one run.
type transcript struct {
	lines   []Line
	errors  []message
	last    map[string]message // by test
	missing []string           // the first programs that package os/exec did not find

	dir      string            // of the package
	printed  []string          // the lines that are not from package testing
	reported int               // the part of printed before the last failure, or the last start or end of a test
	failedAt map[string]string // by test: the outermost call of its last Error or a similar method
	logs     map[string]bool   // the results of isLog
}

// A message is what a test has passed to Log, Error or a similar method, or has printed before it failed.
type message struct {
	test, place string // the place is FILE:LINE
	lines       []string
	after       int      // the number of printed lines before it
	calls       []string // that made the test fail, as FILE:LINE; only if the message does not identify the failure

	printed bool   // the fields below are only for such a message
	guessed bool   // it has no label such as "Fatal:", so it may be other output
	gist    string // for its signature
}

func (m message) text() string { return strings.Join(m.lines, "\n") }

// isEmpty reports whether a message has no words for a signature.
func (m message) isEmpty() bool {
	if m.printed {
		return m.gist == ""
	}
	return excerpt.Gist(m.text(), signatureWords) == ""
}

var (
	progressLine  = regexp.MustCompile(`^\s*(?:=== (RUN|PAUSE|CONT|NAME) *(\S*)|--- (PASS|FAIL|SKIP): (\S+) \((\S+)\))$`)
	noteLine      = regexp.MustCompile(`^=== (ATTR|ARTIFACTS) +(\S+) (.*)$`)
	messageStart  = regexp.MustCompile(`^    (\S+\.go:\d+): `)
	messageInLine = regexp.MustCompile(`    \S+\.go:\d+: `)
)

// readTranscript reads the output of the package in the folder dir.
func readTranscript(dir string, output []byte) *transcript {
	t := &transcript{last: map[string]message{}, dir: dir, failedAt: map[string]string{}, logs: map[string]bool{}}
	var test string
	inMessage := false
	for _, l := range splitOutput(output) {
		l.Test = test
		if l.Type == frameType {
			if !t.addMark(string(frame) + l.Text) {
				test, inMessage = t.addProgress(l), false
			}
			continue
		}
		if at := messageInLine.FindStringIndex(l.Text); at != nil && !strings.HasPrefix(l.Text, "    ") {
			t.lines = append(t.lines, Line{Text: l.Text[:at[0]], Test: test, Partial: true})
			t.printed = append(t.printed, l.Text[:at[0]])
			l.Text = l.Text[at[0]:]
		}
		line := l.Text
		if match := messageStart.FindStringSubmatch(line); match != nil {
			t.last[test] = message{test: test, place: match[1], lines: []string{line}, after: len(t.printed)}
			inMessage = true
		} else if inMessage = inMessage && strings.HasPrefix(line, "        "); inMessage {
			m := t.last[test]
			m.lines = append(m.lines, line)
			t.last[test] = m
		} else {
			t.printed = append(t.printed, line)
		}
		t.lines = append(t.lines, l)
	}
	return t
}

// addMark adds a line that lab's runtime has printed, and reports whether the line is one.
func (t *transcript) addMark(line string) bool {
	program, missing := strings.CutPrefix(line, gosim.MissingMark)
	if missing {
		t.addMissing(program)
	}
	mark, failed := strings.CutPrefix(line, gosim.FailureMark)
	if failed {
		fields := strings.Split(mark, "\t")
		t.addFailure(fields[0], fields[1:])
	}
	return missing || failed
}

func (t *transcript) addMissing(program string) {
	const most = 100
	if !slices.Contains(t.missing, program) && len(t.missing) < most {
		t.missing = append(t.missing, program)
	}
}

// addProgress adds a framed line, and returns the test to which the next lines belong.
func (t *transcript) addProgress(l Line) string {
	match := progressLine.FindStringSubmatch(l.Text)
	switch {
	case l.Text == "PASS" || l.Text == "FAIL": // the result of the whole binary
		return ""
	case match == nil:
		if note := noteLine.FindStringSubmatch(l.Text); note != nil {
			l.Test = note[2]
		}
		t.lines = append(t.lines, l)
		return l.Test
	case match[1] == "NAME":
		return match[2]
	}
	l.Test, l.Action = match[2]+match[4], strings.ToLower(match[1]+match[3])
	l.Elapsed, _ = time.ParseDuration(match[5]) // 0 for a test that has not ended
	t.lines = append(t.lines, l)
	t.reported = len(t.printed)
	return l.Test
}

// has reports whether a test has taken an action.
func (t *transcript) has(test, action string) bool {
	return slices.ContainsFunc(t.lines, func(l Line) bool { return l.Test == test && l.Action == action })
}

// from returns the text from the last line that starts with one of the prefixes, or else the last 30 lines.
func (t *transcript) from(prefixes ...string) string {
	start := max(0, len(t.lines)-30)
	for i, l := range t.lines {
		if slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(l.Text, prefix) }) {
			start = i
		}
	}
	return Text(t.lines[start:])
}

// lastOutput returns the last line that the program itself has printed, or "".
func (t *transcript) lastOutput() string {
	for _, l := range slices.Backward(t.lines) {
		if l.Action == "" && strings.TrimSpace(l.Text) != "" {
			return l.Text
		}
	}
	return ""
}

// Text returns lines as go test -v prints them.
func Text(lines []Line) string {
	var b strings.Builder
	for _, l := range lines {
		b.WriteString(l.Text + "\n")
	}
	return b.String()
}
