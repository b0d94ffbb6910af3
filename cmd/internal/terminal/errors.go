package terminal

import (
	"regexp"
	"strings"
	"unicode/utf8"
)

// errorWord matches one word of an error message, or quoted text. An apostrophe after a letter opens no quotation.
var errorWord = regexp.MustCompile(`(?:\\.|\B'[^']*'|"(?:\\.|[^"\\])*"|\S)+`)

// WrapError wraps the first line of an error message, and indents the lines that it adds. Later lines hold commands and
// the output of other programs, so they stay unchanged.
//
// The first line can contain commands and paths too, which the user may copy. WrapError therefore breaks it only
// between clauses. A clause that is wider than the screen is left to the terminal.
func WrapError(message string, width int) string {
	first, _, _ := strings.Cut(message, "\n")
	var wrapped, line string
	for _, clause := range clauses(first) {
		if line != "" && utf8.RuneCountInString(line+clause) > width {
			wrapped += line + "\n"
			line = " " // the clause starts with the second space of the indentation
		}
		line += clause
	}
	return wrapped + line + message[len(first):]
}

// clauses splits a line after a comma, semicolon or colon, and before a parenthesis. Each clause keeps the space before
// it. Quoted text is not split. Neither is the text between two slashes, which may be a path with spaces.
func clauses(line string) (parts []string) {
	firstSlash, lastSlash := strings.IndexAny(line, `/\`), strings.LastIndexAny(line, `/\`)
	start := 0
	for _, word := range errorWord.FindAllStringIndex(line, -1) {
		end := word[1]
		endsClause := strings.ContainsAny(line[end-1:end], ",;:") || strings.HasPrefix(line[end:], " (")
		inPath := firstSlash < end && end < lastSlash
		if endsClause && !inPath && end < len(line) {
			parts = append(parts, line[start:end])
			start = end
		}
	}
	return append(parts, line[start:])
}
