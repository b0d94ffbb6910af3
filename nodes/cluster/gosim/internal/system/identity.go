//go:build linux && amd64

package system

import (
	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
)

func (s *system) handleIdentity() {
	s.Handle(unix.SYS_UNAME, s.uname)

	s.handleAll(func(c *kernel.Call) (int64, error) { return int64(c.Process.PID), nil }, unix.SYS_GETPID, unix.SYS_GETTID)
	s.Handle(unix.SYS_GETPPID, returns(kernel.ParentPID))
	s.Handle(unix.SYS_GETPGRP, func(c *kernel.Call) (int64, error) { return int64(s.of(c.Process).group), nil })
	s.Handle(unix.SYS_GETPGID, s.withProcess(0, func(_ *kernel.Call, p *kernel.Process) (int64, error) {
		return int64(s.of(p).group), nil
	}))
	s.Handle(unix.SYS_GETSID, s.withProcess(0, func(_ *kernel.Call, p *kernel.Process) (int64, error) {
		return int64(s.of(p).session), nil
	}))
	s.Handle(unix.SYS_SETPGID, s.withProcess(0, s.setGroup))
	s.Handle(unix.SYS_SETSID, s.setSession)

	s.handleAll(returns(0), unix.SYS_GETUID, unix.SYS_GETEUID, unix.SYS_GETGID, unix.SYS_GETEGID)
	s.handleAll(getRootIDs, unix.SYS_GETRESUID, unix.SYS_GETRESGID)
	s.handleAll(setRootIDs(1), unix.SYS_SETUID, unix.SYS_SETGID)
	s.handleAll(setRootIDs(2), unix.SYS_SETREUID, unix.SYS_SETREGID)
	s.handleAll(setRootIDs(3), unix.SYS_SETRESUID, unix.SYS_SETRESGID)
	s.Handle(unix.SYS_GETGROUPS, s.getGroups)
	s.Handle(unix.SYS_SETGROUPS, s.setGroups)
}

func (s *system) uname(c *kernel.Call) (int64, error) {
	var name unix.Utsname
	copy(name.Sysname[:], "Linux")
	copy(name.Nodename[:len(name.Nodename)-1], s.Hostname)
	copy(name.Release[:], "6.1.0")
	copy(name.Version[:], "#1 SMP")
	copy(name.Machine[:], "x86_64")
	copy(name.Domainname[:], "(none)")
	c.Store(c.Args[0], name)
	return 0, nil
}

func (s *system) setGroup(c *kernel.Call, p *kernel.Process) (int64, error) {
	own, group := s.of(p), c.Int(1)
	if group == 0 {
		group = p.PID
	}
	switch {
	case group < 0:
		return 0, unix.EINVAL
	case p != c.Process:
		return 0, unix.ESRCH
	case own.session == p.PID, group != p.PID && group != kernel.ParentPID:
		return 0, unix.EPERM
	}
	own.group = group
	return 0, nil
}

func (s *system) setSession(c *kernel.Call) (int64, error) {
	own, pid := s.of(c.Process), c.Process.PID
	if own.group == pid {
		return 0, unix.EPERM
	}
	own.group, own.session = pid, pid
	return int64(pid), nil
}

func getRootIDs(c *kernel.Call) (int64, error) {
	for _, address := range c.Args[:3] {
		c.Store(address, uint32(0))
	}
	return 0, nil
}

// setRootIDs returns the handler of a call that sets count user or group IDs. The file system checks no permissions, so
// the handler refuses any ID but that of root.
func setRootIDs(count int) kernel.Handler {
	const unchanged = -1
	return func(c *kernel.Call) (int64, error) {
		for i := range count {
			switch id := c.Int(i); {
			case id == unchanged && count == 1:
				return 0, unix.EINVAL
			case id != unchanged && id != 0:
				return 0, c.Unsupported(unix.EPERM, "users and groups other than root")
			}
		}
		return 0, nil
	}
}

func (s *system) getGroups(c *kernel.Call) (int64, error) {
	groups := s.of(c.Process).groups
	if size := c.Int(0); size != 0 {
		if size < len(groups) {
			return 0, unix.EINVAL
		}
		c.Store(c.Args[1], groups)
	}
	return int64(len(groups)), nil
}

func (s *system) setGroups(c *kernel.Call) (int64, error) {
	const groupsMax = 65536
	if c.Int(0) < 0 || c.Int(0) > groupsMax {
		return 0, unix.EINVAL
	}
	groups := make([]uint32, c.Int(0))
	c.Load(c.Args[1], groups)
	s.of(c.Process).groups = groups
	return 0, nil
}
