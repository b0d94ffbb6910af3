package usage

import (
	"fmt"
	"slices"
	"strings"

	"faultlab/internal/spelling"
)

// namesBesideGuess is the maximum number of valid names that an error message lists in addition to a suggested
// correction.
const namesBesideGuess = 12

// NearestNames is the number of similar names that an error message picks from a long list.
const NearestNames = 3

// Unknown returns the message for a name that does not exist. It suggests a similar name, lists all names, or both.
func Unknown(what, name string, names []string) string {
	return unknown(what, name, suggest(what, name, names), names)
}

// UnknownListed is like [Unknown] for names that the command list prints. It replaces a long list of choices with the
// nearest names and that command.
func UnknownListed(what, name string, names []string, list string) string {
	if len(names) <= namesBesideGuess || Suggests(what, name, names) {
		return Unknown(what, name, names)
	}
	typed := strings.ToLower(name)
	distance := func(other string) int {
		if strings.Contains(other, typed) || strings.Contains(typed, other) {
			return 0
		}
		return spelling.Distance(typed, other)
	}
	nearest := slices.SortedStableFunc(slices.Values(names), func(a, b string) int { return distance(a) - distance(b) })
	return fmt.Sprintf("unknown %s %q (nearest: %s); see %s", what, name, strings.Join(nearest[:NearestNames], ", "), list)
}

// UnknownFaultKind is like [Unknown] for a command that accepts kinds of faults without their forms.
func UnknownFaultKind(name string, kinds []string) string {
	kind, _, _ := strings.Cut(suggest("fault", name, kinds), ":")
	return unknown("fault", name, kind, kinds)
}

// Suggests reports whether [Unknown] would suggest one of the names.
func Suggests(what, name string, names []string) bool { return suggest(what, name, names) != "" }

func unknown(what, name, near string, names []string) string {
	if near != "" && (len(names) == 1 || len(names) > namesBesideGuess) {
		return fmt.Sprintf("unknown %s %q: did you mean %s?", what, name, near)
	}
	if near != "" {
		return fmt.Sprintf("unknown %s %q: did you mean %s? (%s)", what, name, near, Choices(names))
	}
	return fmt.Sprintf("unknown %s %q (%s)", what, name, Choices(names))
}

// UnknownFlag is like [Unknown] for a flag of the command line. It writes a suggestion as the user would type it.
func UnknownFlag(name string, names []string) string {
	if near := suggest("flag", name, names); near != "" {
		return fmt.Sprintf("unknown flag %q: did you mean --%s?", name, near)
	}
	return Unknown("flag", name, names)
}

// Choices returns a clause that lists the valid names.
func Choices(names []string) string {
	if len(names) == 0 {
		return "there are none to choose from"
	}
	return "choices: " + strings.Join(names, ", ")
}

// Nearest returns the name that is closest to a mistyped one, or "" if no name is within a few typos.
func Nearest(name string, names []string) string {
	best, least := "", 1+len(name)/3
	for _, n := range names {
		if d := spelling.Distance(strings.ToLower(name), n); d <= least {
			best, least = n, d-1
		}
	}
	return best
}
