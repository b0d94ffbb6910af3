package postmortem

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"faultlab/internal/excerpt"
)

// Lines is the number of a program's last lines that a runtime should keep for [Cause].
const Lines = 128

// maxWords is the number of a message's words that a cause keeps.
const maxWords = 8

var (
	// closure matches the compiler's suffix for an anonymous function. Its number changes when another is added.
	closure     = regexp.MustCompile(`(\.(func|gowrap|deferwrap)|-range)\d.*`)
	pythonFrame = regexp.MustCompile(`(?m)^\s*File ".*", line \d+, in (\S+)$`)
	// trailer matches the lines that Rust, Node.js, Java and go run print after the message of a crash.
	trailer = regexp.MustCompile(`^\s*($|at |note: run with|Node\.js v|\.\.\. \d+ more|exit status \d)`)
	// logMessage matches the message of a log line in JSON or logfmt.
	logMessage = regexp.MustCompile(`\b(?:msg|message)(?:": ?|=)"((?:[^"\\]|\\.)*)"`)
)

// Cause returns nodes.Broken.Cause for a program that ended after this output. For a Go panic or a Python exception, that
// is the function and the message. Otherwise it is "exit" and the last line.
func Cause(output string) string {
	lines := strings.Split(output, "\n")
	for i, line := range slices.Backward(lines) { // earlier stacks may be those of recovered panics
		if i > 0 && !StartsCrash(line) {
			continue
		}
		if c := Parse(strings.Join(lines[i:], "\n")); len(c.Frames) > 0 {
			return c.Cause()
		}
	}
	lines = slices.DeleteFunc(lines, trailer.MatchString)
	if len(lines) == 0 {
		return "exit"
	}
	place := "exit"
	const afterFrame = 4 // the frame, its source line, a marker, and the exception
	for _, m := range pythonFrame.FindAllStringSubmatch(strings.Join(lines[max(0, len(lines)-afterFrame):], "\n"), -1) {
		place = m[1]
	}
	last := lines[len(lines)-1]
	if m := logMessage.FindStringSubmatch(last); m != nil {
		last = m[1]
	}
	return describe(place, last)
}

// Cause returns nodes.Broken.Cause for the crash.
func (c Crash) Cause() string {
	if c.Earlier != nil {
		return c.raceCause()
	}
	return describe(c.function(), strings.TrimPrefix(strings.TrimPrefix(c.Message, "panic: "), "runtime error: "))
}

// function names the innermost function of the program's own code.
func (c Crash) function() string {
	if len(c.Frames) == 0 {
		return "panic"
	}
	return closure.ReplaceAllString(path.Base(c.origin().Function), "")
}

// describe joins a place with the first words of a message, without the values that differ between runs.
func describe(place, message string) string {
	return strings.TrimSuffix(place+": "+excerpt.Gist(message, maxWords), ": ")
}
