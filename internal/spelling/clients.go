package spelling

import (
	"fmt"
	"strings"
)

// Clients returns "client c1", "clients c1, c2", or "9 clients" for a long list.
func Clients(names []string) string {
	const most = 5
	switch {
	case len(names) == 1:
		return "client " + names[0]
	case len(names) > most:
		return fmt.Sprintf("%d clients", len(names))
	}
	return "clients " + strings.Join(names, ", ")
}
