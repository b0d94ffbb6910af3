//go:build linux && (amd64 || arm64)

package system

import (
	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/abi"
	"faultlab/nodes/cluster/gosim/internal/kernel"
)

func (s *system) handleIdentity() {
	s.Handle(unix.SYS_UNAME, s.uname)

	s.handleAll(func(c *kernel.Call) (int64, error) { return int64(c.Process.PID), nil }, unix.SYS_GETPID, unix.SYS_GETTID)
	s.Handle(unix.SYS_GETPPID, func(c *kernel.Call) (int64, error) { return int64(c.Process.Parent), nil })
	s.Handle(abi.SysGetpgrp, func(c *kernel.Call) (int64, error) { return int64(c.Process.Group), nil })
	s.Handle(unix.SYS_GETPGID, s.withProcess(0, func(_ *kernel.Call, p *kernel.Process) (int64, error) {
		return int64(p.Group), nil
	}))
	s.Handle(unix.SYS_GETSID, s.withProcess(0, func(_ *kernel.Call, p *kernel.Process) (int64, error) {
		return int64(p.Session), nil
	}))
	s.Handle(unix.SYS_SETPGID, s.withProcess(0, s.setGroup))
	s.Handle(unix.SYS_SETSID, s.setSession)
}

func (s *system) uname(c *kernel.Call) (int64, error) {
	var name unix.Utsname
	copy(name.Sysname[:], "Linux")
	copy(name.Nodename[:len(name.Nodename)-1], s.Hostname)
	copy(name.Release[:], "6.1.0")
	copy(name.Version[:], "#1 SMP")
	copy(name.Machine[:], abi.Machine)
	copy(name.Domainname[:], "(none)")
	c.Store(c.Args[0], name)
	return 0, nil
}

func (s *system) setGroup(c *kernel.Call, p *kernel.Process) (int64, error) {
	group := c.Int(1)
	if group == 0 {
		group = p.PID
	}
	switch {
	case group < 0:
		return 0, unix.EINVAL
	case p != c.Process:
		return 0, unix.ESRCH
	case p.Session == p.PID, group != p.PID && group != kernel.ParentPID:
		return 0, unix.EPERM
	}
	p.Group = group
	return 0, nil
}

func (s *system) setSession(c *kernel.Call) (int64, error) {
	p := c.Process
	if p.Group == p.PID {
		return 0, unix.EPERM
	}
	p.Group, p.Session = p.PID, p.PID
	return int64(p.PID), nil
}
