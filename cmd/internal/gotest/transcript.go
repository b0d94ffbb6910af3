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

// frame starts the lines with which package testing reports the progress of tests.
const frame = "\x16"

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
	messageStart  = regexp.MustCompile(`^    (\S+\.go:\d+): `)
	messageInLine = regexp.MustCompile(`    \S+\.go:\d+: `)
)

// readTranscript reads the output of the package in the folder dir.
func readTranscript(dir string, output []byte) *transcript {
	t := &transcript{last: map[string]message{}, dir: dir, failedAt: map[string]string{}, logs: map[string]bool{}}
	// A frame may interrupt a line. Since Go 1.27, the characters ^O and ^N enclose an error.
	text := strings.NewReplacer("\n"+frame, "\n"+frame, frame, "\n"+frame, "\x0f", "", "\x0e", "").
		Replace(string(bytes.ToValidUTF8(output, []byte("\uFFFD"))))
	var test string
	inMessage := false
	for line := range strings.Lines(strings.TrimPrefix(text, "\n")) {
		line = strings.TrimSuffix(line, "\n")
		if program, missing := strings.CutPrefix(line, gosim.MissingMark); missing {
			t.addMissing(program)
			continue
		}
		if mark, failed := strings.CutPrefix(line, gosim.FailureMark); failed {
			fields := strings.Split(mark, "\t")
			t.addFailure(fields[0], fields[1:])
			continue
		}
		if framed, ok := strings.CutPrefix(line, frame); ok {
			test, inMessage = t.addProgress(framed, test), false
			continue
		}
		if at := messageInLine.FindStringIndex(line); at != nil && !strings.HasPrefix(line, "    ") {
			t.lines = append(t.lines, Line{Text: line[:at[0]], Test: test}) // output without a final newline
			t.printed = append(t.printed, line[:at[0]])
			line = line[at[0]:]
		}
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
		t.lines = append(t.lines, Line{Text: line, Test: test})
	}
	return t
}

func (t *transcript) addMissing(program string) {
	const most = 100
	if !slices.Contains(t.missing, program) && len(t.missing) < most {
		t.missing = append(t.missing, program)
	}
}

// addProgress adds a framed line, and returns the test to which the next lines belong.
func (t *transcript) addProgress(text, test string) string {
	match := progressLine.FindStringSubmatch(text)
	switch {
	case text == "PASS" || text == "FAIL": // the result of the whole binary
		return ""
	case match == nil:
		t.lines = append(t.lines, Line{Text: text, Test: test})
		return test
	case match[1] == "NAME":
		return match[2]
	}
	l := Line{Text: text, Test: match[2] + match[4], Action: strings.ToLower(match[1] + match[3])}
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
