package logs

import (
	"regexp"
	"strings"
)

// timestamp matches a date with a time of day at the start of a line, or after a level or a process id. After an ordinary
// word, a time is a part of the message.
var timestamp = regexp.MustCompile(`^((?:[^\sa-z]{1,12}|\[\w{1,10}\]) +)??\[?(?:(?:time|ts)="?)?` +
	`(?:\d{4}[-/]\d\d[-/]\d\d[T ]|\d\d? [A-Z][a-z]{2} \d{4} |[A-Z][a-z]{2} +\d\d? )` +
	`\d\d:\d\d:\d\d(?:[.,]\d+)?(?:Z| ?[-+]\d\d:?\d\d| UTC)?"?\]?:?\s+`)

// WithoutTimestamp returns a log line without the timestamp at its start. A line that has nothing else stays as it is.
func WithoutTimestamp(line string) string {
	if rest := timestamp.ReplaceAllString(line, "$1"); strings.TrimSpace(rest) != "" {
		return rest
	}
	return line
}
