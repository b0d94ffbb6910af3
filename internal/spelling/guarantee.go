package spelling

import (
	"fmt"
	"strings"
)

// Guarantee returns the id and the name of a guarantee, as in "Q1 durable-ack". Files of older versions may lack the name.
func Guarantee(id, name string) string { return strings.TrimSpace(id + " " + name) }

// IsGenerated reports whether lab has derived the id of a guarantee from the name of a user's check, as in "I-4fk2xq".
func IsGenerated(id string) bool { return len(id) == len("I-4fk2xq") && id[1] == '-' }

// Spoken is like [Guarantee], but omits a generated id, which means nothing to the user.
func Spoken(id, name string) string {
	if IsGenerated(id) && name != "" {
		return name
	}
	return Guarantee(id, name)
}

// ViolatedIn stands between the guarantees and the seeds in the reason of a set that failed.
const ViolatedIn = " violated in "

// First joins the first n names, and counts the others, as in "a, b and 3 more".
func First(n int, names []string) string {
	if len(names) <= n {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:n], ", "), len(names)-n)
}
