package yamlfile

import (
	"regexp"
	"strconv"
	"strings"
	"unicode"

	"go.yaml.in/yaml/v4"
)

// Invisible reports whether r is a special space or has no width.
func Invisible(r rune) bool { return r != ' ' && unicode.In(r, unicode.Zs, unicode.Cf) }

// Explain returns the line and a message for a syntax error in text. It names the likely cause if the line shows one.
func Explain(text string, err error) (line int, message string) {
	lines := strings.Split(strings.TrimRight(text, "\n"), "\n")
	cause := Cause(err)
	last, message := firstInvalidLine(lines, cause), cause.Message
	if start := cause.ContextMark.Line; cause.ContextMsg != "" && start < last {
		message += " (" + cause.ContextMsg + " that starts on line " + strconv.Itoa(start) + ")"
	}
	for i := last; i >= max(1, last-1); i-- {
		if cause := visibleCause(lines[i-1]); cause != "" {
			return i, cause
		}
	}
	return last, "invalid YAML: " + message + remedy(lines, cause.Mark)
}

// bareDash matches a dash that is a whole item of a list in brackets.
var bareDash = regexp.MustCompile(`^-\s*([,\]]|$)`)

// remedy returns advice for the syntax error at a mark, or "". Some YAML parsers accept these forms, so files have them.
func remedy(lines []string, at yaml.Mark) string {
	if at.Line < 1 || at.Line > len(lines) {
		return ""
	}
	line := []rune(lines[at.Line-1])
	column := min(max(at.Column-1, 0), len(line))
	before, rest := string(line[:column]), string(line[column:])
	switch {
	case bareDash.MatchString(rest) && strings.TrimSpace(before) != "":
		return `: put the dash in quotes, as in [wget, -O, "-"]`
	case strings.HasPrefix(rest, `\`):
		return `: between double quotes, write ' without a backslash, and \\ for a backslash`
	}
	return ""
}

// firstInvalidLine returns the length of the shortest prefix of lines for which the parser returns the same error.
func firstInvalidLine(lines []string, want *yaml.LoadError) int {
	high := len(lines)
	low := min(max(1, want.Mark.Line-1), high)
	for step := 1; low < high; step = min(2*step, high) { // the line is nearly always next to the mark
		middle := min(low+step, (low+high)/2)
		var err error
		for decoder := yaml.NewDecoder(strings.NewReader(strings.Join(lines[:middle], "\n") + "\n")); err == nil; {
			err = decoder.Decode(new(yaml.Node))
		}
		if got := Cause(err); got.Message == want.Message && got.Mark == want.Mark {
			high = middle
		} else {
			low = middle + 1
		}
	}
	return low
}

// visibleCause returns the likely cause of a syntax error on or after a line, or "".
func visibleCause(line string) string {
	content := strings.TrimLeft(line, " \t")
	switch {
	case content == "" || content[0] == '#':
		return ""
	case strings.Contains(line[:len(line)-len(content)], "\t"):
		return "the line is indented with a tab: YAML allows only spaces there"
	case strings.HasPrefix(content, "```"):
		return "the line is a Markdown code fence: remove it"
	}
	return Pasted(line)
}

var (
	openingQuote = regexp.MustCompile(`(^|[-\[{,:])\s*` + quotes)
	itemDash     = regexp.MustCompile(`^\s*` + dashes + ` `)
	// literalText matches the quoted strings and the comment of a line, which may have any character.
	literalText = regexp.MustCompile(`"[^"]*"|\B'[^']*'|\s#.*`)
)

// Pasted describes the characters of a word processor or a web page in an invalid line of YAML or JSON. It returns "" if
// the line has none.
func Pasted(line string) string {
	line = literalText.ReplaceAllString(line, "x")
	switch {
	case openingQuote.MatchString(line):
		return `the line has typographic quotes: replace them with "`
	case itemDash.MatchString(line):
		return "the line has a typographic dash: replace it with -"
	case strings.ContainsFunc(line, Invisible):
		return "the line has a special space or an invisible character: retype the line"
	}
	return ""
}
