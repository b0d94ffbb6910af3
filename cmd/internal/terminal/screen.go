// Package terminal lays out text for a screen of a given width: wrapped paragraphs, two-column lists, colours and a
// progress line. Colours and the progress line must be written through an [escape.Writer].
package terminal

import (
	"os"
	"regexp"
	"strings"
	"unicode/utf8"

	"golang.org/x/term"

	"faultlab/checker/history"
	"faultlab/cmd/internal/escape"
)

// A Screen describes the display for which text is laid out.
type Screen struct {
	Width  int // in columns
	Colour bool
	Piped  bool // the output goes to a file or to another program
}

// ScreenOf returns the screen of f: the terminal's, or 80 columns without colour if f is not a terminal.
func ScreenOf(f *os.File) Screen {
	s := Screen{Width: 80, Piped: !Is(f)}
	if w, _, err := term.GetSize(int(f.Fd())); err == nil && w > 0 {
		s.Width = max(w, 24)
	}
	s.Colour = Is(f) && os.Getenv("NO_COLOR") == "" && os.Getenv("TERM") != "dumb"
	return s
}

// Is reports whether f is a terminal.
func Is(f *os.File) bool { return term.IsTerminal(int(f.Fd())) }

// Paint colours text by a verdict.
func (s Screen) Paint(v history.Verdict, text string) string {
	if !s.Colour {
		return text
	}
	code := map[history.Verdict]string{history.Pass: "32", history.Fail: "1;31", history.Undetermined: "33",
		history.NotJudged: "2"}[v]
	return ansi(code+"m") + text + ansi("0m")
}

// Overwrite returns the output that replaces the current line of a terminal with text.
func Overwrite(text string) string { return escape.Trusted("\r") + text + ansi("K") }

// ansi returns a control sequence of our own, which an escape.Writer lets through.
func ansi(code string) string { return escape.Trusted("\x1b") + "[" + code }

// Wrap breaks text into lines of at most width columns, at spaces where there are any.
func Wrap(text string, width int) []string {
	width = max(width, 1)
	var lines []string
	line, used := "", 0
	for _, word := range unbreakable(text) {
		word = escape.Line(word) // before it is measured
		n := utf8.RuneCountInString(word)
		if used > 0 && used+1+n > width {
			lines, line, used = append(lines, line), "", 0
		}
		for n > width && used == 0 { // longer than a line
			cut := []rune(word)
			lines, word = append(lines, string(cut[:width])), string(cut[width:])
			n -= width
		}
		if used > 0 {
			line, used = line+" ", used+1
		}
		line, used = line+word, used+n
	}
	return append(lines, line)
}

// guaranteeID matches an id such as "A7".
var guaranteeID = regexp.MustCompile(`^[A-Z][0-9]{1,2}$`)

// unbreakable splits text at white space. It keeps the units s and ms with the number before them, and a guarantee's id
// with the name after it.
func unbreakable(text string) (words []string) {
	for _, word := range strings.Fields(text) {
		unit, last := strings.TrimRight(word, ",;:.)"), len(words)-1
		afterNumber := last >= 0 && strings.TrimRight(words[last], "0123456789") != words[last]
		isName := afterNumber && guaranteeID.MatchString(words[last])
		if isName || afterNumber && (unit == "s" || unit == "ms") {
			words[last] += " " + word
		} else {
			words = append(words, word)
		}
	}
	return words
}

// Pad appends spaces to text up to width columns.
func Pad(text string, width int) string {
	return text + strings.Repeat(" ", max(0, width-utf8.RuneCountInString(text)))
}
