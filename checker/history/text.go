package history

import (
	"bytes"
	"io"
	"regexp"
	"strconv"
)

// This file reads the events of history.txt or jepsen.log. An event is a process, a type, a function and a value, and
// perhaps an error, which may continue on further lines. In jepsen.log an event follows the prefix of its logger, and
// other log messages stand between the events.
//
//	3	:invoke	:cas	[1 4]
//	INFO [2026-03-01 09:00:00,120] jepsen worker 3 - jepsen.util 3	:ok	:cas	[1 4]

const wantTextEvent = "a process, a type, a function and a value, as in history.txt (or check history.edn instead)"

type textEvents struct {
	lines  *lines
	origin *Origin
	d      ednReader
	rest   []byte // of the latest line, after a carriage return
	read   bool   // a line was read
	log    bool   // the file is a log: its first line is not a bare event
	found  bool   // an event was read
	failed bool   // the previous event has an error, which may continue
}

func (t *textEvents) next() (jepsenEvent, error) {
	for {
		line, err := t.line()
		if err == io.EOF && t.log && !t.found {
			return jepsenEvent{}, &SyntaxError{Line: 1, Column: 1, Want: "a log with events: " + wantTextEvent}
		}
		if err != nil {
			return jepsenEvent{}, err
		}
		bare := textEvent(line)
		t.log, t.read = t.log || !t.read && !bare, true
		if bare && (!t.log || !resultLine(line)) {
			return t.event(line, 0)
		}
		at := SyntaxError{Line: t.lines.n, Column: 1, Want: wantTextEvent}
		start := logMessage(line)
		t.log = t.log || start > 0 && textEvent(line[start:])
		switch {
		case start > 0 && textEvent(line[start:]):
			return t.event(line, start)
		case !t.log && !t.failed, damagedEvent.Match(line[start:]):
			at.Column = start + 1
			return jepsenEvent{}, &at
		case t.found && bytes.Contains(line, []byte("jepsen.core")) && bytes.Contains(line, []byte("Running test")):
			at.Want = "the log of one test, but a second test starts here"
			return jepsenEvent{}, &at
		}
		t.origin.note(textSkipped, t.lines.n)
	}
}

// line returns the next line. A carriage return alone also ends a line, but does not advance the line number.
func (t *textEvents) line() (line []byte, err error) {
	for blank(line) {
		if len(t.rest) == 0 {
			if t.rest, err = t.lines.next(); err != nil {
				return nil, err
			}
		}
		line, t.rest, _ = bytes.Cut(t.rest, []byte("\r"))
	}
	return line, nil
}

// event parses the event that starts at an offset of a line.
func (t *textEvents) event(line []byte, start int) (e jepsenEvent, err error) {
	d := &t.d
	d.buf, d.i, d.n, d.err, d.line, d.base, d.start = line, start, len(line), io.EOF, t.lines.n, 0, 0
	e.at, t.found = d.place(), true
	if date := logDate.Find(line[:start]); date != nil {
		e.time = parseStamp(string(date))
	}
	parts := [...]*Value{&e.process, {}, {}, &e.value}
	for i, part := range parts {
		if i == 2 && e.process.text == "nemesis" {
			t.failed = true // its value need not be EDN, nor on one line
			return e, nil
		}
		if *part, err = d.form(depthMax); err != nil {
			return e, err
		}
		if i == 1 {
			e.kind = jepsenKind(part.text)
		}
	}
	e.f = parts[2].text
	if rest := line[d.i:]; len(rest) > 0 && secondEvent.Match(rest) {
		return e, d.fail(d.place(), "one event on each line")
	}
	_, t.failed, _ = d.skip(1)
	return e, nil
}

var (
	logDate = regexp.MustCompile(`\d{4}-\d\d-\d\d[ T]\d\d:\d\d:\d\d([.,]\d+)?`)
	// logStart matches the start of a log message: a level, a date or a time of day.
	logStart = regexp.MustCompile(`^\[?((TRACE|DEBUG|INFO|WARN|ERROR)\b|\d{4}-\d\d-\d\d[ T]|\d\d:\d\d:\d\d)`)
	// logger matches the name of a logger of Jepsen's, and what separates it from the message.
	logger = regexp.MustCompile(`\bj(?:epsen)?\.([\w.-]*\w)\]?(?::| +-)?[ \t]+`)
	// tabbedEvent matches an event behind a prefix that names no logger.
	tabbedEvent = regexp.MustCompile(`[ \t](\d+|:nemesis) *\t:\w+`)
	// secondEvent matches the start of a second event on the same line, which occurs where another file was appended to
	// the line.
	secondEvent = regexp.MustCompile(`\t:(invoke|ok|fail|info)\t:`)
	// damagedEvent matches a line that starts like an event of a client.
	damagedEvent = regexp.MustCompile(`^\d+[ \t]+:\w*([ \t]+:|[ \t]*$)`)
)

// logMessage returns the offset at which a line of a log can hold an event, or 0. Only jepsen.util and jepsen.print log
// events; other loggers may quote them.
func logMessage(line []byte) int {
	const longest = 512 // bytes of a prefix
	line = line[:min(len(line), longest)]
	loggers := logger.FindAllSubmatchIndex(line, -1)
	for _, at := range loggers {
		if name := string(line[at[2]:at[3]]); name == "util" || name == "print" {
			return at[1]
		}
	}
	if at := tabbedEvent.FindSubmatchIndex(line); at != nil && loggers == nil {
		return at[2]
	}
	return 0
}

// isLog reports whether the start of a file looks like a log.
func isLog(head []byte) bool {
	if bytes.Contains(head, []byte("\t:invoke\t")) || logStart.Match(head) {
		return true
	}
	inner := bytes.TrimLeft(head, "[( \t\r\n")
	return len(inner) > 0 && bytes.IndexByte([]byte("{#;^"), inner[0]) < 0 && logger.Match(head)
}

// resultLine reports whether a line that looks like an event starts with a keyword other than :nemesis. In a log it is
// part of a printed map, such as ":type :ok, :f :read".
func resultLine(line []byte) bool {
	first, _ := ednField(line)
	return first[0] == ':' && string(first) != ":nemesis"
}

// textEvent reports whether a line starts with a process and a type.
func textEvent(line []byte) bool {
	process, rest := ednField(line)
	kind, _ := ednField(rest)
	if len(process) == 0 || len(kind) < 2 || kind[0] != ':' || jepsenKind(string(kind[1:])) == "" {
		return false
	}
	_, err := strconv.ParseInt(string(process), 10, 64)
	return err == nil || process[0] == ':'
}

// ednField returns the first word of a line, and the rest of the line.
func ednField(line []byte) (field, rest []byte) {
	line = bytes.TrimLeft(line, " \t")
	end := bytes.IndexAny(line, " \t")
	if end < 0 {
		end = len(line)
	}
	return line[:end], line[end:]
}
