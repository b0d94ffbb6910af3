package trace

import (
	"regexp"
	"strings"
	"time"

	"faultlab/internal/tracetext"
	"faultlab/labs/internal/logs"
)

// This file joins the log lines of a traceback into one event. It does not rely on indentation, because some runtimes
// remove it.

// tracebackGap is the longest time between two lines of one traceback.
const tracebackGap = 100 * time.Millisecond

var (
	pythonStart = regexp.MustCompile(`\bTraceback \(most recent call last\):$`)
	pythonFrame = regexp.MustCompile(`^File ".*", line \d+`)
	pythonError = regexp.MustCompile(`^((\w+\.)*[A-Z]\w*[a-z]\w*(: .*)?|\w+(\.\w+)+: .*)$`)
	pythonChain = regexp.MustCompile(`^(During handling of the above exception|The above exception was the direct cause)`)
	underline   = regexp.MustCompile(`^[~^]+$`)

	goStart   = regexp.MustCompile(`^(panic|fatal error): `)
	goRoutine = regexp.MustCompile(`^goroutine \d+ .*\[.*\]( \{.*\})?:$`)
	goPlace   = regexp.MustCompile(`^\S+\.(go|s):\d+( |$)`)
	goCall    = regexp.MustCompile(`^(\S+\(.*\)$|created by |\[signal |panic: |runtime stack:|\.\.\..* frames elided)`)

	rustStart = regexp.MustCompile(`^thread '.*' .*panicked at .*:$`)
	// otherFrame matches the lines that follow the error message in Java, JavaScript, C#, Ruby and Rust.
	otherFrame = regexp.MustCompile(`^(at \S.*(\)|:\d+|:line \d+)( \{| ~?\[.*\])?$|Caused by: |\.\.\. \d+ (more|common frames)|` +
		`from \S+:\d+:in |stack backtrace:$|note: run with .RUST_BACKTRACE)`)
	rustFrame = regexp.MustCompile(`^\d+: \S`)
)

// A language says which lines may continue a log entry.
type language int

const (
	singleLine language = iota
	inPython
	afterPython // the error message has ended a traceback, which another may be chained to
	inGo
	beforeRustMessage
	inOther
)

// An entry is the last log line of a node, with the lines that have continued it.
type entry struct {
	id       ID
	at       time.Duration // of the last line
	language language
	message  string
	lines    []string
	source   int // lines of source code since the last Python frame
}

func newEntry(id ID, at time.Duration, line string) *entry {
	e := &entry{id: id, at: at, message: line, lines: []string{line}}
	switch text := strings.TrimSpace(line); {
	case pythonStart.MatchString(text):
		e.language = inPython
	case goStart.MatchString(text), goRoutine.MatchString(text):
		e.language = inGo
	case rustStart.MatchString(text):
		e.language = beforeRustMessage
	}
	return e
}

// extend adds a line to the entry if the line continues a traceback, and reports whether it did.
func (e *entry) extend(at time.Duration, line string) bool {
	if at-e.at > tracebackGap || tracetext.IsNote(line) {
		return false
	}
	text, indent := strings.TrimSpace(line), ""
	switch {
	case text == "" && e.language != singleLine, e.language == inPython && underline.MatchString(text):
		return true
	case e.language == inPython && pythonFrame.MatchString(text):
		indent, e.source = "  ", 0
	case e.language == inPython && text == line && pythonError.MatchString(text):
		e.language, e.message = afterPython, text
	case e.language == inPython && !pythonStart.MatchString(text):
		if e.source++; e.source > maxSourceLines { // the error message had an unknown form
			return false
		}
		indent = "    "
	case e.language == inPython, e.language == afterPython && pythonChain.MatchString(text):
		e.language = inPython
	case goRoutine.MatchString(text) && strings.TrimSpace(e.message) != "", e.language == inGo && goCall.MatchString(text):
		e.language = inGo
	case e.language == inGo && goPlace.MatchString(text):
		indent = "  "
	case e.language == beforeRustMessage:
		e.language, e.message = inOther, e.message+" "+text
	case otherFrame.MatchString(text), e.language == inOther && rustFrame.MatchString(text):
		e.language, indent = inOther, "  "
	default:
		return false
	}
	if e.at = at; len(e.lines) < maxTracebackLines {
		e.lines = append(e.lines, indent+text)
	}
	return true
}

// maxSourceLines is the number of lines that may follow one frame of a Python traceback.
const maxSourceLines = 6

// maxTracebackLines bounds the memory of one entry. The body of an event has room for fewer lines.
const maxTracebackLines = 1000

// describe fills in the event of an entry that has several lines.
func (e *entry) describe(event *Event) {
	event.Type, event.Text = tracetext.Traceback, cut(logs.Readable(e.message), MaxText)
	event.Body = cut(strings.Join(e.lines, "\n"), MaxBody)
}
