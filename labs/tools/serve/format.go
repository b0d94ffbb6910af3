package serve

import (
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// when formats a time in the local zone, with "today" or "yesterday" where they apply.
func when(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	t = t.Local()
	now := time.Now()
	switch {
	case t.Format(time.DateOnly) == now.Format(time.DateOnly):
		return "today " + t.Format("15:04")
	case t.Format(time.DateOnly) == now.AddDate(0, 0, -1).Format(time.DateOnly):
		return "yesterday " + t.Format("15:04")
	case t.Year() == now.Year():
		return t.Format("2 Jan 15:04")
	}
	return t.Format("2 Jan 2006")
}

// share returns part as a percentage of a total, for the width of a bar. A part above 0 gets at least 0.6%, so that it is
// visible.
func share(part, of int) float64 {
	if part == 0 || of == 0 {
		return 0
	}
	return max(0.6, 100*float64(part)/float64(of))
}

// cut shortens text to at most n runes, at a space if there is one.
func cut(n int, text string) string {
	if utf8.RuneCountInString(text) <= n {
		return text
	}
	short := string([]rune(text)[:n-1])
	if i := strings.LastIndexByte(short, ' '); i > len(short)/2 {
		short = short[:i]
	}
	return strings.TrimRight(short, " ,;:") + " …"
}

// sentence capitalizes an error message and ends it with a full stop.
func sentence(text string) string {
	r, n := utf8.DecodeRuneInString(text)
	if n == 0 {
		return ""
	}
	return string(unicode.ToUpper(r)) + strings.TrimSuffix(text[n:], ".") + "."
}
