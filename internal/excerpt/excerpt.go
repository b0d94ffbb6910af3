// Package excerpt quotes the output of a user's program in the reason for a verdict, and prepares that output for a page.
package excerpt

import (
	"fmt"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"
)

// A reason is one line of text. These constants mark the output in it. Saved runs contain them, so they must not change.
const (
	outputLead = "its output ends with:"
	stderrLead = "its last lines on standard error:"
	separator  = " | "
)

const pythonFrame = `File "` // starts a frame of a traceback; the line of source follows

// Output returns a clause that quotes the last lines of a command's output. The clause must end its reason.
func Output(lines []string) string { return outputLead + " " + strings.Join(lines, separator) }

// Stderr is like [Output] for the last lines of a node's standard error.
func Stderr(lines []string) string { return stderrLead + " " + strings.Join(lines, separator) }

var quotation = regexp.MustCompile(`(?s)^(.*?(?:` + regexp.QuoteMeta(outputLead) + `|` + regexp.QuoteMeta(stderrLead) + `)) (.*)$`)

// Reword applies change to a reason, but not to the output that the reason quotes.
func Reword(reason string, change func(string) string) string {
	if m := quotation.FindStringSubmatch(reason); m != nil {
		return change(m[1]) + " " + m[2]
	}
	return change(reason)
}

// AddClause adds a clause that starts with "; " to the end of a reason, but before the clause that quotes output.
func AddClause(reason, clause string) string {
	at := -1
	if m := quotation.FindStringSubmatch(reason); m != nil {
		at = strings.LastIndex(m[1], "; ")
	}
	if at < 0 {
		return reason + clause
	}
	return reason[:at] + clause + reason[at:]
}

// Split separates a reason into its own words and the lines that [Output] or [Stderr] quoted. It restores the line ends
// and the indentation of a Python traceback. If the reason quotes fewer than two lines, text is the whole reason.
func Split(reason string) (text, output string) {
	m := quotation.FindStringSubmatch(reason)
	if m == nil {
		return reason, ""
	}
	var lines []string
	for line := range strings.SplitSeq(m[2], separator) {
		line = strings.TrimSuffix(line, "\r")
		if strings.Trim(line, "^~ ") != "" { // without its indentation, a line of such marks points at nothing
			lines = append(lines, Printable(line))
		}
	}
	if len(lines) < 2 {
		return reason, ""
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

var colourCode = regexp.MustCompile("\x1b\\[[0-9;]*[mK]")

// Printable returns text without colour codes, and with LF for CRLF. It writes invalid UTF-8, control characters other than
// tab and newline, and characters that reorder text as escapes, such as \x00.
func Printable(text string) string {
	var b strings.Builder
	text = strings.ReplaceAll(colourCode.ReplaceAllString(text, ""), "\r\n", "\n")
	for text != "" {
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
