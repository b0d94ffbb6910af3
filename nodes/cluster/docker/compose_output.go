package docker

import (
	"bytes"
	"io"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/moby/moby/api/pkg/stdcopy"

	"faultlab/internal/tracetext"
)

// This file passes the output of services to the observer.

const (
	tailLines  = 20      // kept for errors and for the event Exited
	pendingMax = 100_000 // lines that wait for the event loop; further lines are dropped
)

// A lineWriter calls emit for each line that is written to it, without the line end. It cuts lines at limit bytes.
type lineWriter struct {
	limit int
	emit  func(line []byte)
	line  []byte
}

func (w *lineWriter) Write(text []byte) (int, error) {
	for part := range bytes.Lines(text) {
		part, complete := bytes.CutSuffix(part, []byte("\n"))
		w.line = append(w.line, part[:min(len(part), w.limit-len(w.line))]...)
		if complete {
			w.emit(w.line)
			w.line = w.line[:0]
		}
	}
	return len(text), nil
}

// flush emits a last line that has no line end.
func (w *lineWriter) flush() {
	if len(w.line) > 0 {
		w.Write([]byte("\n"))
	}
}

// textLines returns a writer that calls emit with each line as plain text.
func textLines(emit func(string)) *lineWriter {
	return &lineWriter{limit: 4 * lineLength, emit: func(line []byte) { emit(PlainText(line)) }}
}

var terminalCode = regexp.MustCompile(`\x1b\[[0-?]*[ -/]*[@-~]`)

// PlainText removes colour codes, control characters and invalid UTF-8, so that a terminal shows a line as text.
func PlainText(line []byte) string {
	if bytes.IndexByte(line, 0x1b) >= 0 {
		line = terminalCode.ReplaceAll(line, nil)
	}
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) && r != '\t' {
			return -1
		}
		return r
	}, strings.ToValidUTF8(string(line), "?"))
}

// appendTail appends a line that is not blank, and keeps the last tailLines lines.
func appendTail(tail []string, line string) []string {
	if strings.TrimSpace(line) == "" {
		return tail
	}
	return append(tail[max(0, len(tail)+1-tailLines):], line)
}

// lastLines returns the end of a service's output. The caller holds Compose.mu.
func (s *service) lastLines() []string { return slices.Clone(s.tail) }

// readOutput reads the output of a service's process until it ends.
func (c *Compose) readOutput(s *service, output io.Reader) {
	emit := func(line string) { c.printed(s, line) }
	stdout, stderr := textLines(emit), textLines(emit)
	if s.node == builtInNode { // its standard output is for docker logs, and repeats the lines that it sends to lab
		stdout = textLines(func(string) {})
	}
	if s.tty {
		io.Copy(stdout, output)
	} else {
		stdcopy.StdCopy(stdout, stderr, output)
	}
	stdout.flush()
	stderr.flush()
}

// printed handles a line that a service has just written.
func (c *Compose) printed(s *service, line string) {
	if s.node != "" {
		c.keepLine(&s.output, s.id, line)
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	s.tail = appendTail(s.tail, line)
	s.process.keepPanic(line)
	s.life.Printed(line)
	c.logLocked(s, line)
	c.matchLine(s, line)
	c.watchHandlers(s, line)
}

// log adds a message from lab itself to the log of a service.
func (c *Compose) log(s *service, line string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.logLocked(s, tracetext.LabNote+line)
}

func (c *Compose) logLocked(s *service, line string) {
	if len(c.pending) > pendingMax {
		return
	}
	if len(c.pending) == pendingMax {
		line = "lab: the services write faster than lab reads; some lines are dropped"
	}
	c.observeLocked(func() { c.spec.Observer.Log(c.Now(), s.id, line) })
}

// observeLocked queues a call of the observer. The event loop makes the call, or Close does. The caller holds c.mu.
func (c *Compose) observeLocked(call func()) {
	c.pending = append(c.pending, call)
	c.Arrive(func() { c.observeNext() })
}

// observeNext runs the oldest queued call of the observer. It returns false if the queue was empty.
func (c *Compose) observeNext() bool {
	c.mu.Lock()
	if len(c.pending) == 0 {
		c.mu.Unlock()
		return false
	}
	call := c.pending[0]
	c.pending[0], c.pending = nil, c.pending[1:]
	c.mu.Unlock()
	call()
	return true
}
