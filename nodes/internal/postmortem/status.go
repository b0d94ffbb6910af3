package postmortem

import "strings"

// This file recognizes a crash by the exit status of a program, as a shell reports it.

const (
	// PanicStatus is the exit status after a Go panic or fatal error.
	PanicStatus = 2
	// SignalStatus plus the number of a signal is the exit status of a program that the signal has ended.
	SignalStatus = 128
)

// FaultName returns the name of the signal in an exit status, if Linux sends that signal for a fault of the program.
// Otherwise it returns "".
func FaultName(status int) string {
	names := map[int]string{4: "SIGILL", 5: "SIGTRAP", 6: "SIGABRT", 7: "SIGBUS", 8: "SIGFPE", 11: "SIGSEGV"}
	return names[status-SignalStatus]
}

// ReportPrefix starts the report of a built-in node's crash. Released images write it too.
const ReportPrefix = "lab: "

// LastPanic returns the end of a program's output from the last Go panic, or "" if it has none. The panic may
// be one that lab node has recovered and reported.
func LastPanic(output string) string {
	output = strings.ReplaceAll("\n"+output, "\n"+ReportPrefix+"panic: ", "\npanic: ")
	start := max(strings.LastIndex(output, "\npanic: "), strings.LastIndex(output, "\nfatal error: "))
	if start < 0 || len(Parse(output[start+1:]).Frames) == 0 {
		return ""
	}
	return output[start+1:]
}
