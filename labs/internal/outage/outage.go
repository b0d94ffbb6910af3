// Package outage names the ways in which the services of a compose file violate the recovery guarantee. Signatures
// contain the names, so they must not change.
package outage

import "strings"

// ID is the id of the guarantee.
const ID = "R1"

// The kinds of violation. In a signature, the cause of the exit follows the first two.
const (
	CrashLoop    = "crash-loop"
	NotRestarted = "not-restarted"
	Unavailable  = "unavailable"
)

// IsExit reports whether a signature blames the exit of a service.
func IsExit(signature string) bool {
	kind, _, _ := strings.Cut(signature, " ")
	return kind == ID+"/"+CrashLoop || kind == ID+"/"+NotRestarted
}
