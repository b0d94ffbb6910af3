package gosim

import (
	"slices"
	"strings"

	"faultlab/nodes/cluster/gosim/internal/kernel"
	"faultlab/nodes/internal/postmortem"
)

// This file applies the rules for the end of a Go program to an ordinary executable. An exit status or a signal from
// outside is no crash. A fault such as SIGSEGV is one, like a panic. A stop by the simulator is not the program's fault.

const (
	goPanicStatus = 2
	signalStatus  = 128      // plus the signal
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
		switch signal := e.Status - signalStatus; {
		case e.Cause == kernel.Signaled && kernel.IsFault(signal) && signal != m.signal:
			e.Cause, e.Output = kernel.Panicked, string(recent)
		case e.Cause == kernel.Exited && e.Status == goPanicStatus:
			if output := goPanicIn(string(recent)); output != "" {
				e.Cause, e.Output = kernel.Panicked, output
			}
		}
		exited(e)
	}
	return p
}

// goPanicIn returns the end of a program's output from the last Go panic, or "" if it has none.
func goPanicIn(output string) string {
	output = "\n" + output
	start := max(strings.LastIndex(output, "\npanic: "), strings.LastIndex(output, "\nfatal error: "))
	if start < 0 || len(postmortem.Parse(output[start+1:]).Frames) == 0 {
		return ""
	}
	return output[start+1:]
}

// describeOrdinaryExit is describeExit for an ordinary executable, unless a Go panic has ended it.
func describeOrdinaryExit(e kernel.Exit) Exit {
	exit := Exit{Status: e.Status, Crashed: e.Cause != kernel.Exited && e.Cause != kernel.Signaled}
	place := inPlace(e.Place)
	switch e.Cause {
	case kernel.Panicked:
		exit.Why = "it received " + faultName(e.Status-signalStatus) + place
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

// faultName returns the name of a signal of Linux for which kernel.IsFault is true.
func faultName(signal int) string {
	return map[int]string{4: "SIGILL", 5: "SIGTRAP", 6: "SIGABRT", 7: "SIGBUS", 8: "SIGFPE", 11: "SIGSEGV"}[signal]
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
		return faultName(e.Status-signalStatus) + ": " + function
	case e.Place != "":
		return ""
	}
	return postmortem.Parse(e.Output).Cause()
}
