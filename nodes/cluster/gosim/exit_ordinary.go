package gosim

import (
	"slices"
	"strings"

	"faultlab/nodes/cluster/gosim/internal/kernel"
	"faultlab/nodes/internal/postmortem"
)

// This file applies the rules for the end of a Go program to an ordinary executable. An ordinary exit status or a
// signal from outside is no crash. A fault such as SIGSEGV is one, like a panic. A stop by the simulator is not the
// program's fault.

const (
	goPanicStatus = postmortem.PanicStatus
	signalStatus  = postmortem.SignalStatus
	lastOutput    = 64 << 10 // bytes of standard error in which a Go panic is looked for
)

// watchCrash returns a program whose Exited function gets the cause kernel.Panicked after a crash.
func (m *machine) watchCrash(p kernel.Program) kernel.Program {
	var recent []byte
	stderr, exited := p.Stderr, p.Exited
	p.Stderr = func(data []byte) {
		if len(recent) > 2*lastOutput {
			recent = slices.Delete(recent, 0, len(recent)-lastOutput)
		}
		recent = append(recent, data[max(0, len(data)-lastOutput):]...)
		stderr(data)
	}
	p.Exited = func(e kernel.Exit) {
		ended := e.Cause == kernel.Signaled || e.Cause == kernel.Exited // a script passes on its child's status
		switch signal := e.Status - signalStatus; {
		case ended && kernel.IsFault(signal) && signal != m.signal:
			e.Cause, e.Output = kernel.Panicked, string(recent)
		case e.Cause == kernel.Exited && e.Status == goPanicStatus:
			if output := postmortem.LastPanic(string(recent)); output != "" {
				e.Cause, e.Output = kernel.Panicked, output
			}
		}
		exited(e)
	}
	return p
}

// describeOrdinaryExit is describeExit for an ordinary executable, unless a Go panic has ended it.
func describeOrdinaryExit(e kernel.Exit) Exit {
	exit := Exit{Status: e.Status, Crashed: e.Cause != kernel.Exited && e.Cause != kernel.Signaled}
	place := inPlace(e.Place)
	switch e.Cause {
	case kernel.Panicked:
		exit.Why = "it received " + postmortem.FaultName(e.Status) + place
	case kernel.Spinning:
		exit.Why = "the watchdog found it spinning" + place + "; threads switch only at system calls, " +
			"so a loop that waits for another thread must make one, such as sched_yield"
	case kernel.Exhausted:
		if exit.Why = e.Err.Error(); e.Place != "" {
			exit.Why += "; it was" + place
		}
	case kernel.Failed:
		exit.Why = e.Err.Error()
	}
	return exit
}

// inPlace returns the end of a sentence that names a place, which may be "".
func inPlace(place string) string {
	if place == "" {
		return ""
	}
	return " in " + place
}

// crashCause returns nodes.Broken.Cause for a program that has crashed.
func crashCause(e kernel.Exit) string {
	switch {
	case e.Cause == kernel.Panicked && e.Status > signalStatus:
		// The addresses change with each build. A failed assertion prints its text, and then aborts in the C library.
		const sigAbort = 6
		function, _, named := strings.Cut(e.Place, " (")
		if e.Status == signalStatus+sigAbort || !named {
			function = postmortem.Cause(e.Output)
		}
		return postmortem.FaultName(e.Status) + ": " + function
	case e.Place != "":
		return ""
	}
	return postmortem.Parse(e.Output).Cause()
}
