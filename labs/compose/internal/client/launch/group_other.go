//go:build !unix

package launch

import (
	"os"
	"os/exec"
	"os/signal"
)

func detach(*exec.Cmd) {}

func ignoreSignals() { signal.Ignore(os.Interrupt) }

// Kill kills a process.
func Kill(pid int) {
	if p, err := os.FindProcess(pid); err == nil {
		_ = p.Kill()
	}
}

// Terminate kills a process, because this platform has no signal that requests a graceful exit.
func Terminate(pid int) { Kill(pid) }

// Quit does nothing: there is no signal that makes a process print its stack.
func Quit(int) {}
