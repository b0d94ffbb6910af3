package spelling

import (
	"fmt"
	"strings"
)

// Guarantee returns the id and the name of a guarantee, as in "Q1 durable-ack". Files of older versions may lack the name.
func Guarantee(id, name string) string { return strings.TrimSpace(id + " " + name) }

// ViolatedIn stands between the guarantees and the seeds in the reason of a set that failed.
const ViolatedIn = " violated in "

// First joins the first n names, and counts the others, as in "a, b and 3 more".
func First(n int, names []string) string {
	if len(names) <= n {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:n], ", "), len(names)-n)
}
