// Package diskstop has the log lines with which a runtime reports that a full or failing disk has stopped a node. The
// engine takes the time of the stop from them. Saved runs contain these texts, so they must not change.
package diskstop

import "strings"

// Each constant starts a log line.
const (
	Simulated  = "stopped: an fsync failed, the disk is " // followed by the state of the disk
	BuiltIn    = "the node stopped because of a disk fault"
	ThirdParty = "the node stopped during a disk fault: " // followed by the node's error
)

// Reported reports whether a log line says that a disk fault has stopped the node.
func Reported(line string) bool {
	return strings.HasPrefix(line, Simulated) || strings.HasPrefix(line, BuiltIn) || strings.HasPrefix(line, ThirdParty)
}
