package terminal

import (
	"fmt"
	"io"
	"time"

	"faultlab/cmd/internal/escape"
)

// A Bar is a progress line. A nil bar shows nothing.
type Bar struct {
	w     io.Writer
	width int
	next  time.Time
	on    bool
}

// NewBar returns a progress line that is written to w.
func NewBar(w io.Writer, s Screen) *Bar { return &Bar{w: w, width: s.Width - 1} }

// Show replaces the line, at most 10 times per second.
func (b *Bar) Show(line func() string) {
	if b == nil || time.Now().Before(b.next) {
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
	}
}
