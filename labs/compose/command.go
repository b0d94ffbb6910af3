package compose

import (
	"errors"
	"fmt"
	"io/fs"
	"os/exec"
	"slices"
	"strings"
	"time"

	"faultlab/checker"
	"faultlab/checker/history"
	"faultlab/internal/excerpt"
	"faultlab/labs"
	"faultlab/labs/compose/internal/sdk"
	"faultlab/nodes"
)

// This file turns the exit status of the user's command into a guarantee. command_job.go runs the command.

// commandCalm is how long a command may keep running after the fault phase before lab stops it.
const commandCalm = 5 * time.Second

// commandExit is the event recorded when the user's command exits.
type commandExit struct {
	At      time.Duration `json:"at_ns"`             // the event follows later, when all output has been read
	Status  int           `json:"status"`            // -1 if a signal ended the command
	Signal  string        `json:"signal,omitempty"`  // the name of that signal
	Stopped bool          `json:"stopped,omitempty"` // lab had sent SIGTERM, because the time was over
	Tail    []string      `json:"tail,omitempty"`    // the last lines of output
}

// statusTerminated is the status with which shells and other wrappers report that SIGTERM ended their child.
const statusTerminated = 128 + 15

// String describes how the command ended, as a phrase that completes "the command ...".
func (e commandExit) String() string {
	if e.Signal != "" {
		return fmt.Sprintf("was ended by a signal (%s)", e.Signal)
	}
	return fmt.Sprintf("exited with status %d", e.Status)
}

// Notice is the text of the event in the report.
func (e commandExit) Notice() string { return "the command " + e.String() }

// checkCommand returns an error if the program of a command does not exist or is not executable.
func checkCommand(words []string) error {
	if len(words) == 0 {
		return nil
	}
	_, err := exec.LookPath(words[0])
	if err == nil {
		return nil
	}
	cause, hint := errors.Unwrap(err), ""
	if path, ok := errors.AsType[*fs.PathError](err); ok {
		cause = path.Err
	}
	if strings.ContainsAny(words[0], " |;&=") {
		hint = "; lab uses no shell, so write -- sh -c '...' for a command line"
	} else if _, err := exec.LookPath("./" + words[0]); err == nil {
		hint = "; write ./" + words[0] + " for a program in this folder"
	}
	return fmt.Errorf("cannot start the command %q: %v%s", words[0], cause, hint)
}

// addCommand configures the lab for the user's command, if there is one. The command generates the load, and its exit
// status decides the main guarantee.
func (d description) addCommand(lab *labs.Lab) {
	if len(d.Command) == 0 {
		return
	}
	lab.Internal.Job, lab.Defaults.WarmUp, lab.Defaults.Calm = startCommand, time.Millisecond, commandCalm
	lab.System.Bodies = append(lab.System.Bodies, commandExit{})
	g := labs.Guarantee{
		ID: "C1", Name: "command-succeeds", Required: true,
		Statement: "The command exits with status 0 while faults are injected.",
		Under:     sdk.AllFaults(), Checker: checker.Func(judgeCommand),
	}
	others := lab.Guarantees
	lab.Guarantees = func(t nodes.Topology) []labs.Guarantee {
		if others == nil {
			return []labs.Guarantee{g}
		}
		return append([]labs.Guarantee{g}, others(t)...)
	}
}

// judgeCommand returns the verdict of the command's exit status.
func judgeCommand(h *history.History) history.Result {
	i := slices.IndexFunc(h.Events, func(e history.Event) bool { _, is := e.Event.(commandExit); return is })
	if i < 0 {
		return history.Doubted("the command did not finish")
	}
	exit := h.Events[i].Event.(commandExit)
	text := fmt.Sprintf("the command %s at %.1f s", exit, exit.At.Seconds())
	output := "; it printed nothing"
	if len(exit.Tail) > 0 {
		output = "; " + excerpt.Output(exit.Tail)
	}
	faults := slices.DeleteFunc(slices.Clone(h.Windows), func(w history.Window) bool {
		if exit.Status == 0 { // a pass needs a fault that was fully in effect; a failure may come from its start
			w = w.Surely()
		}
		return !w.Took || w.Start > exit.At
	})
	switch {
	case exit.Stopped && (exit.Signal != "" || exit.Status == statusTerminated):
		return history.Doubted("the command was still running when --time ran out, and SIGTERM ended it without a " +
			"result; leave --time out, or make the command exit with status 0 on SIGTERM")
	case len(faults) == 0 && len(h.Windows) > 0 && exit.Status == 0:
		return history.Doubted("%s, before any fault took effect; use a command that runs longer", text)
	case len(faults) == 0 && len(h.Windows) > 0:
		text += ", before any fault took effect, so no fault is the cause"
	case exit.Status == 0:
		return history.Passed("%s", text)
	case exit.Stopped:
		text += ", after lab sent SIGTERM"
	case len(faults) > 0:
		last := faults[len(faults)-1]
		text += fmt.Sprintf("; the last fault was %s from %.1f s",
			strings.Join(append([]string{last.Kind}, last.Nodes...), " "), last.Start.Seconds())
	}
	return history.Refuted(nil, "%s%s", text, output)
}
