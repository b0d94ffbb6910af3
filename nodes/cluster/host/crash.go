package host

import (
	"runtime/debug"
	"strings"

	"faultlab/nodes"
	"faultlab/nodes/internal/crashtext"
	"faultlab/nodes/internal/postmortem"
)

// A Crash is the error of a host whose node panicked, or exceeded the limits on Env calls or pending events.
type Crash struct {
	What  string // "panic: index out of range [3] with length 3 (queue.go:41)"
	Stack []byte
}

func (c *Crash) Error() string { return c.What }

// Report returns the text for standard error that [LastWords] reads.
func (c *Crash) Report() string { return postmortem.ReportPrefix + c.What + "\n" + string(c.Stack) }

// crashed returns the Crash for a recovered panic value. Call it in the deferred function that recovered the value.
func crashed(what any) *Crash {
	if c, ok := what.(*Crash); ok { // from the goroutine of a draft
		return c
	}
	return &Crash{nodes.Panicked(what), debug.Stack()}
}

const wordsMax = 12 // lines

// LastWords examines the standard error of a "lab node" process that has ended. crash is its crash message without the stack,
// or "" if there is none. last is its last lines.
func LastWords(stderr string) (crash, last string) {
	lines := strings.Split(stderr, "\n")
	for _, line := range lines {
		for _, sort := range []string{crashtext.Panic, crashtext.Flood} {
			if text, ok := strings.CutPrefix(line, postmortem.ReportPrefix); ok && strings.HasPrefix(text, sort) {
				crash = text // of the last boot, if there were several
			}
		}
	}
	return crash, strings.Join(lines[max(0, len(lines)-wordsMax):], "\n")
}
