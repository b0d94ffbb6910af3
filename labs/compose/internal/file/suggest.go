package file

import (
	"fmt"
	"strings"

	"faultlab/internal/spelling"
)

// didYouMean returns the end of a message that suggests the known name nearest to name, or "" if none is near.
func didYouMean(name string, known []string) string {
	const longest = 64
	best, least := "", 1+len(name)/4
	for _, k := range known {
		if k == name || len(name) > longest || len(k) > longest {
			continue
		}
		if d := spelling.Distance(strings.ToLower(name), strings.ToLower(k)); d <= least && d < len(name) {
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
