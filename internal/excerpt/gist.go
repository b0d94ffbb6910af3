package excerpt

import (
	"regexp"
	"strings"
	"unicode"
)

// variable matches quoted and bracketed values, colour codes, and the names in a date.
var variable = regexp.MustCompile(`\x1b\[[0-9;]*m|"[^"]*"|\B'[^']*'|\[.*?\]+|\{.*\}|\(.*?\)+|` +
	`\b(Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec|Mon|Tue|Wed|Thu|Fri|Sat|Sun)\b`)

// Gist returns at most maxWords first words of a message, without the values that differ between runs. Signatures
// contain it, so it must not change.
func Gist(message string, maxWords int) string {
	var words []string
	for _, word := range strings.Fields(variable.ReplaceAllString(message, " ")) {
		word = strings.Trim(word, ".,:;!")
		isValue := strings.ContainsAny(word, "0123456789/=") || !strings.ContainsFunc(word, unicode.IsLetter)
		if !isValue && len(words) < maxWords {
			words = append(words, strings.ToValidUTF8(word, ""))
		}
	}
	return strings.Join(words, " ")
}
