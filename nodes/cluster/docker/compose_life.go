package docker

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"faultlab/internal/tracetext"
	"faultlab/internal/warning"
	"faultlab/nodes"
	"faultlab/nodes/internal/postmortem"
)

// This file classifies the exits of a service. Containers and the simulator share it.

// recentLines is the number of a process's last lines in which an expected text explains an exit.
const recentLines = 200

// A Life applies the restart policy and the expected exits of one service to its processes.
type Life struct {
	Name     string   // of the service in the compose file, which its replicas share
	Policy   string   // "" if the file has none
	Expected []string // the texts of x-lab.exits

	ExitCount
	explained int           // for how many more lines an expected text is recent
	crash     *nodes.Broken // of the current process
}

// Started records the start of a new process.
func (l *Life) Started() { l.explained, l.crash = 0, nil }

// Printed records a line of the current process.
func (l *Life) Printed(line string) {
	if tracetext.IsNote(line) {
		return
	}
	l.explained--
	if l.expects(line) {
		l.explained = recentLines
	}
}

func (l *Life) expects(text string) bool {
	return slices.ContainsFunc(l.Expected, func(part string) bool { return strings.Contains(text, part) })
}

// Crashed records that the current process has crashed, and reports whether that is expected. It sets crash.Advice.
// Earlier output explains only SIGABRT, which a program raises on purpose and which has no message. The status is 0 if
// the process has recovered from the crash.
func (l *Life) Crashed(crash *nodes.Broken, status int) (expected bool) {
	if status != 0 {
		l.crash = crash
	}
	crash.Advice = "if this exit is expected, add to x-lab: " + l.entries(crash)
	aborted := postmortem.FaultName(status) == "SIGABRT"
	return l.expects(crash.What) || l.expects(crash.Cause) || aborted && l.explained > 0
}

// entries returns the entries of x-lab.exits that would declare a crash. The message of panic(err) varies with the
// error, so the first entry for such a panic names only its function.
func (l *Life) entries(crash *nodes.Broken) string {
	text := strings.ReplaceAll(strings.TrimPrefix(crash.Cause, "SIGABRT: exit: "), "$", "$$")
	exact := fmt.Sprintf("exits: {%s: %q}", l.Name, text)
	function, _, hasMessage := strings.Cut(text, ": ")
	if !hasMessage || !strings.Contains(function, ".") || !postmortem.CalledPanic(crash.What) {
		return exact
	}
	if strings.ContainsAny(function, "[]{},") { // the name of a generic function is not a plain YAML scalar
		function = strconv.Quote(function)
	}
	return fmt.Sprintf("exits: {%s: %s} for every crash in that function, or %s for this message only",
		l.Name, function, exact)
}

// Ended counts the exit of the current process, and completes its event. exit has the status and the log.
func (l *Life) Ended(exit Exited, ran time.Duration) Exited {
	exit.Policy, exit.Restarts = l.Policy, l.Restarts(l.Policy, exit.Status)
	exit.Ran, exit.Delay = ran, l.Add(exit, ran)
	exit.Gist = postmortem.Cause(strings.Join(exit.ownLines(), "\n"))
	exit.Expected = l.explained > 0 || l.expects(exit.Gist)
	if l.crash != nil {
		exit.Gist, exit.Expected = l.crash.Cause, l.Crashed(l.crash, exit.Status)
		if exit.Status == postmortem.PanicStatus {
			exit.Panic = l.crash.What
		}
	}
	return exit
}

// Exited is the event of a service whose process ended although no fault killed it.
type Exited struct {
	Status      int      `json:"status"`
	OutOfMemory bool     `json:"out_of_memory,omitempty"`
	Restarts    bool     `json:"restarts,omitempty"` // its restart policy starts it again
	Log         []string `json:"log,omitempty"`      // its last lines of output

	// Runs of earlier versions lack these fields.
	Policy   string        `json:"policy,omitempty"`   // its restart policy; "" if the file has none
	Expected bool          `json:"expected,omitempty"` // x-lab.exits declares it
	Reported bool          `json:"reported,omitempty"` // it is a crash that fails the run
	Ran      time.Duration `json:"ran_ns,omitempty"`
	Delay    time.Duration `json:"delay_ns,omitempty"` // until the restart, if there is one
	Panic    string        `json:"panic,omitempty"`    // the message of a Go panic
	Gist     string        `json:"gist,omitempty"`     // like Cause, but the same on all runtimes

	// Job is true if lab takes the service for a finished job; see ComposeOptions.PossibleJobs. Such an event has only
	// Log and Ran, so no verdict blames the exit.
	Job bool `json:"job,omitempty"`
}

// Warning describes the exit, without the name of the service.
func (e Exited) Warning() string {
	text := "exited by itself with " + e.status()
	lines := e.ownLines()
	if len(lines) > 0 {
		text += "; its last line: " + string(short([]byte(cmp.Or(e.Panic, lines[len(lines)-1]))))
	}
	return text
}

// WarningKind returns warning.Information, because the recovery guarantee judges exits.
func (Exited) WarningKind() warning.Kind { return warning.Information }

// Cause identifies the exit across seeds, like nodes.Broken.Cause.
func (e Exited) Cause() string { return postmortem.Cause(strings.Join(e.Log, "\n")) }

func (e Exited) status() string {
	if e.OutOfMemory {
		return fmt.Sprintf("status %d (out of memory)", e.Status)
	}
	return fmt.Sprintf("status %d", e.Status)
}

// ownLines returns the log without lab's notes.
func (e Exited) ownLines() []string { return slices.DeleteFunc(slices.Clone(e.Log), tracetext.IsNote) }

// Summary describes the exit for a multi-seed run, without the name of the service. It is "" if the exit needs no warning.
func (e Exited) Summary() string {
	switch {
	case e.Job:
		return ""
	case e.Policy == "" && !e.Restarts:
		return "exited by itself and has no restart policy, so Docker would leave it down"
	case e.Expected && e.Restarts:
		return ""
	}
	return "exited by itself with " + e.status()
}

// StableAfter returns how long after the exit the next process must still run to count as recovered.
func (e Exited) StableAfter() time.Duration { return e.Delay + longLife }

// Early reports whether the process ended too soon for Docker to count its start as successful.
func (e Exited) Early() bool { return e.Ran < longLife }
