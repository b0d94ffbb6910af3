//go:build linux && (amd64 || arm64)

package system

import (
	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/abi"
	"faultlab/nodes/cluster/gosim/internal/kernel"
)

func (s *system) handleLifecycle() {
	s.Handle(unix.SYS_EXIT_GROUP, func(c *kernel.Call) (int64, error) {
		s.Loop.After(0, func() { c.Process.Exit(c.Int(0)) })
		return 0, c.Block(kernel.NoTimeout)
	})
	s.handleAll(func(c *kernel.Call) (int64, error) {
		return 0, c.Unsupported(unix.ENOSYS, "child processes (fork, os/exec)")
	}, abi.SysFork, abi.SysVfork, unix.SYS_CLONE, unix.SYS_CLONE3)
	s.handleAll(func(c *kernel.Call) (int64, error) {
		return 0, c.Unsupported(unix.ENOSYS, "replacing the program (execve)")
	}, unix.SYS_EXECVE, unix.SYS_EXECVEAT)
	s.handleAll(fails(unix.ECHILD), unix.SYS_WAIT4, unix.SYS_WAITID)
	// Package os probes for this call, and uses kill if it is missing.
	s.Handle(unix.SYS_PIDFD_OPEN, fails(unix.ENOSYS))
}
