//go:build unix

package docker

import (
	"errors"
	"os/exec"
	"syscall"
)

// exists reports whether a process with that id exists.
func exists(pid int) bool {
	err := syscall.Kill(pid, 0)
	return err == nil || errors.Is(err, syscall.EPERM)
}

// detach makes c start in a new session, so that it outlives the current one.
func detach(c *exec.Cmd) { c.SysProcAttr = &syscall.SysProcAttr{Setsid: true} }

// clearUmask lets this process create files with any mode. powerfs needs that: the kernel has already applied the umask
// of the program that creates a file.
func clearUmask() { syscall.Umask(0) }
