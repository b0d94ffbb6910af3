// Package phrase formats the small parts of messages: durations, seeds and optional reasons.
package phrase

import (
	"fmt"
	"strings"
	"time"
)

// Aside returns a reason in parentheses after a space, or "" if it is empty.
func Aside(reason string) string {
	if reason == "" {
		return ""
	}
	return "  (" + reason + ")"
}

// Colon returns text after ": ", or "" if text is empty.
func Colon(text string) string {
	if text == "" {
		return ""
	}
	return ": " + text
}

// OneLine replaces each run of white space with one space.
func OneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

// Sentence ends a reason with a full stop.
func Sentence(reason string) string { return strings.TrimRight(reason, ". \n") + "." }

// Duration formats a duration without trailing zero units: 2m, not 2m0s.
func Duration(d time.Duration) string {
	text := d.String()
	if strings.HasSuffix(text, "m0s") {
		text = strings.TrimSuffix(text, "0s")
	}
	if strings.HasSuffix(text, "h0m") {
		text = strings.TrimSuffix(text, "0m")
	}
	return text
}

// Seeds names n consecutive seeds: "seed 7", "seeds 7 to 9".
func Seeds(first uint64, n int) string {
	if n == 1 {
		return fmt.Sprintf("seed %d", first)
	}
	return fmt.Sprintf("seeds %d to %d", first, first+uint64(n)-1)
}
