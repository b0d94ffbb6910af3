package gotest

import (
	"os/exec"
	"slices"
	"strings"

	"faultlab/nodes/cluster/gosim"
)

// This file decides whether something that the simulated machine lacks could have caused a failure. Such a failure is
// doubted, like that of a lab: its verdict is unknown, but it keeps its signatures.

// gapsOf returns the names of everything that a run used and the machine lacks, and those uses that failed.
func gapsOf(t *transcript, exit gosim.TestExit) (names []string, failed []gosim.FailedCall) {
	names, failed = slices.Clone(exit.Unsupported), slices.Clone(exit.FailedCalls)
	for _, program := range t.missing {
		what := "other programs (" + program + ")"
		notFound := &exec.Error{Name: program, Err: exec.ErrNotFound}
		names = append(names, what)
		failed = append(failed, gosim.FailedCall{What: what, Error: notFound.Error()})
	}
	return names, failed
}

// quotedCall returns the name of a call whose error appears in the text of a failure, or "".
func quotedCall(failed []gosim.FailedCall, text string) string {
	text = strings.ToLower(text)
	for _, call := range failed {
		if strings.Contains(text, strings.ToLower(call.Error)) {
			return call.What
		}
	}
	return ""
}

// certainFirst moves the errors of the tests and subtests whose first error quotes a failed call to the end. The later
// errors of such a test may follow from its first.
func certainFirst(errors []message, failed []gosim.FailedCall) []message {
	var certain, doubted []message
	quotes := map[string]bool{}
	for _, m := range errors {
		if _, seen := quotes[m.test]; !seen {
			quotes[m.test] = quotedCall(failed, m.text()) != ""
		}
		if quotes[m.test] {
			doubted = append(doubted, m)
		} else {
			certain = append(certain, m)
		}
	}
	return append(certain, doubted...)
}

// doubt returns the name of a call that could have caused a failure, or "". That is a call whose error the failure
// quotes, or a critical call that the test is not known to pass with.
func (o *outcome) doubt(survived func(call string) bool) string {
	if call := quotedCall(o.failedCalls, o.message); call != "" {
		return call
	}
	for _, call := range o.failedCalls {
		if call.Critical && !o.together && !survived(call.What) { // each test of a shared process has passed alone
			return call.What
		}
	}
	return ""
}
