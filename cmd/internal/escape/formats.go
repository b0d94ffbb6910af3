package escape

import (
	"regexp"
	"strings"
)

var (
	// markup matches the characters that start inline Markdown, HTML or one of GitHub's extensions.
	markup = regexp.MustCompile("[\\\\`*_\\[\\]|~@#$!]")
	// The last character of each match would start a list, a quotation or a heading, or complete an automatic link.
	structure = regexp.MustCompile(`^[-+=>]|^\d+[.)]|(?i:www)\.`)
	entities  = strings.NewReplacer("&", "&amp;", "<", "&lt;", "::", `\:\:`, "://", `\://`,
		"@", "@&#8288;") // GitHub finds mentions and addresses after it removes backslashes; a word joiner stops it
)

// Markdown returns s as one line of Markdown that renders as plain text.
func Markdown(s string) string {
	s = markup.ReplaceAllString(Line(strings.Join(strings.Fields(s), " ")), `\$0`)
	s = structure.ReplaceAllStringFunc(s, func(m string) string { return m[:len(m)-1] + `\` + m[len(m)-1:] })
	return entities.Replace(s)
}

// formula matches the start of a formula. A spreadsheet that splits at semicolons or tabs ignores the quotes of a
// comma-separated file, so a cell can also start after one of those characters or after a line end.
var formula = regexp.MustCompile(`(^|[;\t\n])([\pZ"]*[-=+@＝＋－＠])`)

// Cell returns s as a CSV field that a spreadsheet does not evaluate.
func Cell(s string) string { return formula.ReplaceAllString(Text(s), "$1'$2") }
