package logs

import (
	"hash/fnv"
	"regexp"
	"strings"
	"unicode"
)

// patternWords is the number of words of a log line that its pattern has. The rest of a long line is mostly values.
const patternWords = 16

// variableWord matches the words without a digit that are parts of timestamps or of hexadecimal ids.
var variableWord = regexp.MustCompile(
	`^(Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec|Mon|Tue|Wed|Thu|Fri|Sat|Sun|[AP]M|[a-f]{2,}|[A-F]{2,})$`)

// Pattern returns a hash that is the same for log lines that differ only in numbers, ids and timestamps. It is
// coarser and slower than [Shape], and is for comparing the lines of different runs.
func Pattern(line string) uint64 {
	hash, words := fnv.New64a(), 0
	separator := func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) && r != '-' && r != '_' }
	for word := range strings.FieldsFuncSeq(Readable(line), separator) {
		if word = strings.Trim(word, "-_"); word == "" || strings.ContainsAny(word, "0123456789") || variableWord.MatchString(word) {
			continue
		}
		hash.Write([]byte(word + " "))
		if words++; words == patternWords {
			break
		}
	}
	return hash.Sum64()
}
