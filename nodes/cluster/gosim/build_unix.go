//go:build unix

package gosim

import (
	"os/exec"
	"syscall"
)

// cancelWithChildren makes the end of a command's context also kill the compilers that it has started.
func cancelWithChildren(c *exec.Cmd) {
	c.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	c.Cancel = func() error { return syscall.Kill(-c.Process.Pid, syscall.SIGKILL) }
}
