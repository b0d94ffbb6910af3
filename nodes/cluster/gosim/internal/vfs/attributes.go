//go:build linux && (amd64 || arm64)

package vfs

import (
	"math"
	"time"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/abi"
)

// Changes to file modes, owners and timestamps are durable immediately, without an fsync.

// A finder returns the inode that a call refers to.
type finder func(call) (*inode, error)

func byDescriptor(c call) (*inode, error) { return c.descriptor(0) }
func byPath(c call) (*inode, error)       { return c.find(cwd, 0, 0) }
func byLinkPath(c call) (*inode, error)   { return c.find(cwd, 0, unix.AT_SYMLINK_NOFOLLOW) }
func byPathAt(c call) (*inode, error)     { return c.find(0, 1, 0) }

// byPathAtWithFlags returns the finder of a call whose arguments are a directory, a path and, later, flags.
func byPathAtWithFlags(argument int) finder {
	return func(c call) (*inode, error) {
		if c.Int(argument)&^(unix.AT_SYMLINK_NOFOLLOW|unix.AT_EMPTY_PATH) != 0 {
			return nil, unix.EINVAL
		}
		return c.find(0, 1, c.Int(argument))
	}
}

// orDescriptor extends a finder to a null path, which stands for the descriptor itself.
func orDescriptor(find finder) finder {
	return func(c call) (*inode, error) {
		if c.Args[1] == 0 {
			return c.descriptor(0)
		}
		return find(c)
	}
}

func (fs *FS) handleAttributes() {
	for _, h := range []struct {
		number   int
		find     finder
		set      func(c call, n *inode, argument int) error
		argument int // the first one that has the new values
	}{
		{abi.SysChmod, byPath, call.chmod, 1},
		{unix.SYS_FCHMOD, byDescriptor, call.chmod, 1},
		{unix.SYS_FCHMODAT, byPathAt, call.chmod, 2},
		{unix.SYS_FCHMODAT2, byPathAtWithFlags(3), call.chmod, 2},
		{abi.SysChown, byPath, call.chown, 1},
		{abi.SysLchown, byLinkPath, call.chown, 1},
		{unix.SYS_FCHOWN, byDescriptor, call.chown, 1},
		{unix.SYS_FCHOWNAT, byPathAtWithFlags(4), call.chown, 2},
		{abi.SysUtime, byPath, call.utime, 1},
		{abi.SysUtimes, byPath, call.utimes, 1},
		{abi.SysFutimesat, orDescriptor(byPathAt), call.utimes, 2},
		{unix.SYS_UTIMENSAT, orDescriptor(byPathAtWithFlags(3)), call.utimens, 2},
	} {
		fs.handleVoid(h.number, func(c call) error {
			n, err := h.find(c)
			if err != nil {
				return err
			}
			if fs.mountOf(n).readOnly {
				return unix.EROFS
			}
			if err = h.set(c, n, h.argument); err == nil {
				n.changed()
			}
			return err
		})
	}
	// The file system has no extended attributes. Each group of three calls takes a path, a link or a descriptor.
	for _, first := range []int{unix.SYS_SETXATTR, unix.SYS_GETXATTR, unix.SYS_LISTXATTR, unix.SYS_REMOVEXATTR} {
		for i, find := range []finder{byPath, byLinkPath, byDescriptor} {
			fs.handleVoid(first+i, func(c call) error {
				if _, err := find(c); err != nil || first == unix.SYS_LISTXATTR {
					return err
				}
				return unix.EOPNOTSUPP
			})
		}
	}
}

// changed records a change of the inode's attributes.
func (n *inode) changed() {
	n.ctime = n.fs.now()
	n.notify(unix.IN_ATTRIB)
}

func (c call) chmod(n *inode, argument int) error {
	if n.is(unix.S_IFLNK) {
		return unix.EOPNOTSUPP
	}
	if !c.owns(n) {
		return unix.EPERM
	}
	n.mode = n.mode&^permissions | uint32(c.Args[argument])&permissions
	if !c.Process.InGroup(n.gid) && !c.Process.Capable(unix.CAP_FSETID) {
		n.mode &^= unix.S_ISGID
	}
	return nil
}

func (c call) chown(n *inode, argument int) error {
	const unchanged = math.MaxUint32
	uid, gid, who := uint32(c.Args[argument]), uint32(c.Args[argument+1]), c.Process
	if !who.Capable(unix.CAP_CHOWN) { // the owner may only choose among its own groups
		switch {
		case (uid != unchanged || gid != unchanged) && who.UID != n.uid:
			return unix.EPERM
		case uid != unchanged && uid != n.uid:
			return unix.EPERM
		case gid != unchanged && gid != n.gid && !who.InGroup(gid):
			return unix.EPERM
		}
	}
	if uid != unchanged {
		n.uid = uid
	}
	if gid != unchanged {
		n.gid = gid
	}
	if n.is(unix.S_IFREG) {
		if n.mode &^= unix.S_ISUID; n.mode&unix.S_IXGRP != 0 {
			n.mode &^= unix.S_ISGID
		}
	}
	return nil
}

func (c call) utime(n *inode, argument int) error {
	if c.Args[argument] == 0 {
		return c.utimens(n, argument)
	}
	var t unix.Utimbuf
	c.Load(c.Args[argument], &t)
	return c.setTimes(n, unix.Timespec{Sec: t.Actime}, unix.Timespec{Sec: t.Modtime})
}

func (c call) utimes(n *inode, argument int) error {
	if c.Args[argument] == 0 {
		return c.utimens(n, argument)
	}
	var t [2]unix.Timeval
	if c.Load(c.Args[argument], &t); uint64(t[0].Usec) >= 1e6 || uint64(t[1].Usec) >= 1e6 {
		return unix.EINVAL
	}
	precise := func(t unix.Timeval) unix.Timespec { return unix.Timespec{Sec: t.Sec, Nsec: t.Usec * 1e3} }
	return c.setTimes(n, precise(t[0]), precise(t[1]))
}

func (c call) utimens(n *inode, argument int) error {
	t := [2]unix.Timespec{{Nsec: unix.UTIME_NOW}, {Nsec: unix.UTIME_NOW}}
	if c.Args[argument] != 0 {
		c.Load(c.Args[argument], &t)
	}
	return c.setTimes(n, t[0], t[1])
}

func (c call) setTimes(n *inode, accessed, modified unix.Timespec) error {
	times := [2]time.Time{n.atime, n.mtime}
	for i, t := range []unix.Timespec{accessed, modified} {
		switch {
		case t.Nsec == unix.UTIME_OMIT:
		case t.Nsec == unix.UTIME_NOW:
			times[i] = n.fs.now()
		case uint64(t.Nsec) >= 1e9:
			return unix.EINVAL
		default:
			times[i] = time.Unix(t.Sec, t.Nsec)
		}
	}
	switch both := accessed.Nsec == modified.Nsec; {
	case c.owns(n), both && accessed.Nsec == unix.UTIME_OMIT:
	case !both || accessed.Nsec != unix.UTIME_NOW:
		return unix.EPERM
	case c.may(n, unix.W_OK) != nil:
		return unix.EACCES
	}
	n.atime, n.mtime = times[0], times[1]
	return nil
}
