// Package escape keeps text from nodes, histories, files and students from acting as a command in a terminal, a CI log,
// a Markdown page or a spreadsheet.
//
// Command output passes through a [Writer], so code that prints needs no escaping of its own. A character that can occur
// in JSON is replaced by its JSON escape, so a JSON document keeps its exact values.
package escape

import (
	"fmt"
	"strconv"
	"strings"
	"unicode"
)

// Text replaces the control characters of s by visible escapes such as \x1b and \u202e, and invalid UTF-8 by U+FFFD.
// It keeps tabs and line ends, and turns CRLF into LF. Applying it twice changes nothing more.
func Text(s string) string { return replace(strings.ReplaceAll(s, "\r\n", "\n"), "\n\t") }

// Line is like [Text], but also escapes line ends. Use it for a name that must stay on one line.
func Line(s string) string { return replace(s, "\t") }

// replace escapes the control characters of s, except those in keep and those marked by [Trusted].
func replace(s, keep string) string {
	var b strings.Builder
	for r, trusted := range runes(s) {
		switch {
		case trusted:
			b.WriteString(Trusted(string(r)))
		case Control(r) && !strings.ContainsRune(keep, r):
			b.WriteString(visible(r))
		default:
			b.WriteRune(r)
		}
	}
	return b.String()
}

// Control reports whether r can control a display: C0, DEL, C1, bidirectional controls and Unicode's line separators.
// It includes U+FFFE and U+FFFF, which XML and YAML forbid.
func Control(r rune) bool {
	return unicode.In(r, unicode.Cc, unicode.Bidi_Control, unicode.Zl, unicode.Zp) || r == 0xfffe || r == 0xffff
}

// visible returns the escape of r. A JSON string cannot contain a raw C0 character, so those get Go's shorter escapes.
func visible(r rune) string {
	if r < ' ' {
		return strings.Trim(strconv.QuoteRune(r), "'")
	}
	return fmt.Sprintf(`\u%04x`, r)
}
