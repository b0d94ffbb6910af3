//go:build unix

package process

import (
	"os/exec"
	"syscall"
)

// supported is true if this operating system has process groups.
const supported = true

type signal = syscall.Signal

const (
	end  = syscall.SIGTERM
	kill = syscall.SIGKILL
	stop = syscall.SIGSTOP
	goOn = syscall.SIGCONT
)

// group makes a command start in a new process group.
func group(c *exec.Cmd) { c.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} }

// signalGroup signals the process group of pid. It does nothing if the group is gone.
func signalGroup(pid int, s signal) { syscall.Kill(-pid, s) }
