package report

import (
	"fmt"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"
)

// This file prepares the output of users' programs for a page.

var colourCode = regexp.MustCompile("\x1b\\[[0-9;]*[mK]")

// Printable returns text without colour codes. It writes invalid UTF-8, control characters other than tab and newline, and
// characters that reorder text as escapes, such as \x00.
func Printable(text string) string {
	var b strings.Builder
	for text = colourCode.ReplaceAllString(text, ""); text != ""; {
		r, size := utf8.DecodeRuneInString(text)
		control := r != '\t' && r != '\n' && unicode.IsControl(r)
		switch {
		case size == 1 && (control || r == utf8.RuneError):
			fmt.Fprintf(&b, `\x%02x`, text[0])
		case control, unicode.Is(unicode.Bidi_Control, r), r == 0xfffe, r == 0xffff:
			fmt.Fprintf(&b, `\u%04x`, r)
		default:
			b.WriteRune(r)
		}
		text = text[size:]
	}
	return b.String()
}

// quotation matches a reason that ends with the last lines of a program's output. A saved reason is one line of text,
// so those lines are joined by quotedLineEnd.
var quotation = regexp.MustCompile(`(?s)^(.*?\bits (?:output ends with|last lines on standard error):) (.*)$`)

const (
	quotedLineEnd = " | "
	pythonFrame   = `File "` // starts a frame of a traceback; the line of source follows
)

// Quotation splits a reason into its own words and the output that it quotes, with the line ends of that output
// and the indentation of a Python traceback restored.
// The output is "" if the reason quotes less than two lines.
func Quotation(reason string) (text, output string) {
	m := quotation.FindStringSubmatch(reason)
	if m == nil || !strings.Contains(m[2], quotedLineEnd) {
		return reason, ""
	}
	var lines []string
	for line := range strings.SplitSeq(m[2], quotedLineEnd) {
		if strings.Trim(line, "^~ ") != "" { // without its indentation, a line of such marks points at nothing
			lines = append(lines, Printable(line))
		}
	}
	for i := len(lines) - 2; i >= 0; i-- { // the last line names the exception
		if strings.HasPrefix(lines[i], pythonFrame) {
			lines[i] = "  " + lines[i]
		} else if i > 0 && strings.HasPrefix(lines[i-1], pythonFrame) {
			lines[i] = "    " + lines[i]
		}
	}
	return m[1], strings.Join(lines, "\n")
}

// A reason is the display form of the reason for a verdict.
type reason struct{ Text, Output string }

func newReason(whole string) reason {
	text, output := Quotation(whole)
	return reason{Printable(text), output}
}

// Brief returns the reason in one line. Of quoted output it keeps the last line, where a traceback names its exception.
func (r reason) Brief() string {
	if r.Output == "" {
		return r.Text
	}
	return r.Text + " … " + strings.TrimSpace(r.Output[strings.LastIndexByte(r.Output, '\n')+1:])
}
