// Package plural puts English nouns into the form that a number requires.
package plural

import (
	"fmt"
	"strings"
)

// Count returns a number with its noun, which is given in the singular: "1 write", "3 retries", "2 batches".
func Count[N int | int64 | uint64](n N, noun string) string { return fmt.Sprint(n, " ", Noun(n, noun)) }

// Noun is [Count] without the number.
func Noun[N int | int64 | uint64](n N, noun string) string {
	ends := func(suffix string) bool { return strings.HasSuffix(noun, suffix) }
	switch {
	case n == 1:
		return noun
	case ends("index"):
		return strings.TrimSuffix(noun, "ex") + "ices"
	case ends("y") && !ends("ay") && !ends("ey") && !ends("oy"):
		return strings.TrimSuffix(noun, "y") + "ies"
	case ends("s") || ends("x") || ends("sh") || ends("ch") && !ends("epoch"):
		return noun + "es"
	}
	return noun + "s"
}
