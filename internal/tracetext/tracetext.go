// Package tracetext has the texts that runtimes write to traces and logs, and that explanations read back. Saved runs
// contain them, so they must not change.
package tracetext

import (
	"fmt"
	"strings"
)

// The starts of the lines that lab itself adds to a node's log.
const (
	LabNote  = "lab: "
	ExitNote = LabNote + "exited by itself with " // is followed by "status 1"

	// PowerLossNote is followed by "PATH: what the file lost", or by a remark without a colon.
	PowerLossNote = PowerLoss + ": "
)

// IsNote reports whether a log line has the form of the lines that lab adds.
func IsNote(line string) bool {
	return strings.HasPrefix(line, LabNote) || strings.HasPrefix(line, PowerLossNote)
}

// The ways in which a power loss changes the entry of a file in its directory, as a [PowerLossNote] names them.
const (
	CreationUndone = "its creation was undone"
	RemovalUndone  = "its removal or replacement was undone"
)

// Torn ends the Detail of a lost write of which some bytes remain in the file.
const Torn = ", and torn"

// PowerLoss is the Detail of a crash event for a power loss.
const PowerLoss = "power loss"

// Traceback is the Type of a log event that has several lines. Its Body has the lines, and its Text is the line with the
// error message.
const Traceback = "traceback"

// ClientCheck is the Type of the event that lab has called a check of the client. Its Node is the argument of that call.
const ClientCheck = "client check"

// Checks is the name of the client that runs the checks.
const Checks = "checks"

// The Details of file events.
const (
	RenamedTo   = "renamed to "  // is followed by the new path
	Damaged     = "damaged: "    // is followed by the effect of a disk fault
	FsyncFailed = "fsync failed" // ends the Detail

	// After a restart, a runtime records the first use of each file that an earlier process has changed, and of its
	// directory. It omits files that are opened only for writing.
	Opened          = "opened" // is followed by the size: " (size 12)"
	OpenedDirectory = Opened + " (a directory)"
	NotFound        = "not found"
)

// OpenedFile returns the Detail for the first use of a file of the given size; see [Opened].
func OpenedFile(size int64) string { return fmt.Sprintf("%s (size %d)", Opened, size) }
