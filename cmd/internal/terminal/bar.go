package terminal

import (
	"fmt"
	"io"
	"strings"
	"time"

	"faultlab/cmd/internal/escape"
)

// A Bar is a progress line. A nil bar shows nothing.
type Bar struct {
	w     io.Writer
	width int
	next  time.Time
	on    bool
	log   bool // see NewLog
}

// NewBar returns a progress line that is written to w.
func NewBar(w io.Writer, s Screen) *Bar { return &Bar{w: w, width: s.Width - 1} }

// NewLog returns a Bar for output that is not a terminal. It prints a line after 10 s, and then every 25 s.
func NewLog(w io.Writer) *Bar { return &Bar{w: w, log: true, next: time.Now().Add(10 * time.Second)} }

// Show replaces the line, at most 10 times per second.
func (b *Bar) Show(line func() string) {
	if b == nil || time.Now().Before(b.next) {
		return
	}
	if b.log {
		b.next = time.Now().Add(25 * time.Second)
		fmt.Fprintf(b.w, "lab: %s\n", strings.TrimSpace(escape.Line(line())))
		return
	}
	b.next, b.on = time.Now().Add(100*time.Millisecond), true
	text := []rune(escape.Line(line()))
	b.replace(string(text[:min(len(text), b.width)]))
}

// replace overwrites the terminal's current line.
func (b *Bar) replace(text string) { fmt.Fprint(b.w, Overwrite(text)) }

// Clear removes the line. A later call of Show draws it again.
func (b *Bar) Clear() {
	if b != nil && b.on {
		b.replace("")
		b.next = time.Time{}
	}
}
