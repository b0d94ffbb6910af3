package file

import (
	"fmt"
	"strings"
)

// didYouMean returns the end of a message that suggests the known name nearest to name, or "" if none is near.
func didYouMean(name string, known []string) string {
	const longest = 64
	best, least := "", 1+len(name)/4
	for _, k := range known {
		if k == name || len(name) > longest || len(k) > longest {
			continue
		}
		if d := distance(strings.ToLower(name), strings.ToLower(k)); d <= least && d < len(name) {
			best, least = k, d-1
		}
	}
	if best == "" {
		return ""
	}
	return fmt.Sprintf(": did you mean %q?", best)
}

// unknown returns a message about an unknown name, with a suggestion or else with the known names.
func unknown(what, name string, known []string) string {
	const maxListed = 20
	hint := didYouMean(name, known)
	if hint == "" && len(known) > 0 && len(known) <= maxListed {
		hint = ": choose from " + strings.Join(known, ", ")
	}
	return fmt.Sprintf("unknown %s %q%s", what, name, hint)
}

// distance returns the number of insertions, deletions, replacements and swaps of adjacent bytes that turn a into b.
func distance(a, b string) int {
	d := make([][]int, len(a)+1)
	for i := range d {
		d[i] = make([]int, len(b)+1)
		for j := range d[i] {
			switch {
			case i == 0 || j == 0:
				d[i][j] = i + j
			case a[i-1] == b[j-1]:
				d[i][j] = d[i-1][j-1]
			default:
				d[i][j] = 1 + min(d[i-1][j], d[i][j-1], d[i-1][j-1])
				if i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1] {
					d[i][j] = min(d[i][j], d[i-2][j-2]+1)
				}
			}
		}
	}
	return d[len(a)][len(b)]
}
