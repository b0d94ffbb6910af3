//go:build unix

package launch

import (
	"os/exec"
	"os/signal"
	"syscall"
)

func detach(c *exec.Cmd) {
	if c.SysProcAttr == nil {
		c.SysProcAttr = &syscall.SysProcAttr{}
	}
	c.SysProcAttr.Setsid = true
}

func ignoreSignals() { signal.Ignore(syscall.SIGPIPE, syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP) }

// Kill kills a process group.
func Kill(pid int) { _ = syscall.Kill(-pid, syscall.SIGKILL) }

// Terminate sends SIGTERM to a process group.
func Terminate(pid int) { _ = syscall.Kill(-pid, syscall.SIGTERM) }

// Quit sends SIGQUIT to a process group. Go, Java and lab's Python helper then print their stacks.
func Quit(pid int) { _ = syscall.Kill(-pid, syscall.SIGQUIT) }
