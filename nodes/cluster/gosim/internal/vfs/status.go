//go:build linux && (amd64 || arm64)

package vfs

import (
	"time"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/abi"
)

// diskPages is the size that statfs reports. Some programs refuse to start on a disk as small as maxPages.
const diskPages = 64 << 30 / pageSize

func (fs *FS) handleStatus() {
	const lookupFlags = unix.AT_SYMLINK_NOFOLLOW | unix.AT_EMPTY_PATH | unix.AT_NO_AUTOMOUNT |
		unix.AT_STATX_FORCE_SYNC | unix.AT_STATX_DONT_SYNC
	fs.handleVoid(abi.SysStat, func(c call) error { return c.stat(cwd, 0, 0) })
	fs.handleVoid(abi.SysLstat, func(c call) error { return c.stat(cwd, 0, unix.AT_SYMLINK_NOFOLLOW) })
	fs.handleVoid(unix.SYS_NEWFSTATAT, func(c call) error {
		if c.Int(3)&^lookupFlags != 0 {
			return unix.EINVAL
		}
		return c.stat(0, 1, c.Int(3))
	})
	fs.handleVoid(unix.SYS_FSTAT, func(c call) error {
		d, err := c.File(0)
		if err == nil {
			c.Store(c.Args[1], c.inodeOf(d.File).stat())
		}
		return err
	})
	fs.handleVoid(unix.SYS_STATX, func(c call) error {
		if c.Int(2)&^lookupFlags != 0 {
			return unix.EINVAL
		}
		n, err := c.find(0, 1, c.Int(2))
		if err == nil {
			c.Store(c.Args[4], extended(n.stat()))
		}
		return err
	})
	fs.handleVoid(unix.SYS_STATFS, func(c call) error {
		n, err := c.find(cwd, 0, 0)
		if err == nil {
			c.Store(c.Args[1], fs.mountOf(n).statfs())
		}
		return err
	})
	fs.handleVoid(unix.SYS_FSTATFS, func(c call) error {
		d, err := c.File(0)
		if err == nil {
			c.Store(c.Args[1], fs.mountOf(c.inodeOf(d.File)).statfs())
		}
		return err
	})
	fs.handleVoid(abi.SysAccess, func(c call) error { return c.access(cwd, 0, 0) })
	fs.handleVoid(unix.SYS_FACCESSAT, func(c call) error { return c.access(0, 1, 0) })
	fs.handleVoid(unix.SYS_FACCESSAT2, func(c call) error { return c.access(0, 1, c.Int(3)) })
}

func (c call) stat(dirArgument, pathArgument, flags int) error {
	n, err := c.find(dirArgument, pathArgument, flags)
	if err == nil {
		c.Store(c.Args[pathArgument+1], n.stat())
	}
	return err
}

func (n *inode) stat() *unix.Stat_t {
	const blockSize = 512
	timespec := func(t time.Time) unix.Timespec { return unix.Timespec{Sec: t.Unix(), Nsec: int64(t.Nanosecond())} }
	s := &unix.Stat_t{
		Dev: n.device, Ino: uint64(n.number), Mode: n.mode, Uid: n.uid, Gid: n.gid, Rdev: n.rdev,
		Size: n.data.size, Blksize: pageSize, Blocks: n.allocated() / blockSize,
		Atim: timespec(n.atime), Mtim: timespec(n.mtime), Ctim: timespec(n.ctime),
	}
	links := n.links
	switch {
	case n.is(unix.S_IFLNK):
		s.Size = int64(len(n.target))
	case n.isDir() && n.links > 0:
		if links = 2 + n.subdirs; n.durable() {
			s.Size, s.Blocks = pageSize, pageSize/blockSize
		}
		if n.origin != nil { // as on overlayfs, which does not count the subdirectories of all layers either
			links = 1
		}
	}
	setUnsigned(&s.Nlink, links)
	return s
}

// setUnsigned sets a field whose size depends on the architecture.
func setUnsigned[T uint32 | uint64](field *T, value int) { *field = T(value) }

// extended converts a result of stat to one of statx. Files have no creation time.
func extended(s *unix.Stat_t) *unix.Statx_t {
	stamp := func(t unix.Timespec) unix.StatxTimestamp {
		return unix.StatxTimestamp{Sec: t.Sec, Nsec: uint32(t.Nsec)}
	}
	return &unix.Statx_t{
		Mask: unix.STATX_BASIC_STATS, Blksize: uint32(s.Blksize), Nlink: uint32(s.Nlink), Uid: s.Uid, Gid: s.Gid,
		Mode: uint16(s.Mode), Ino: s.Ino, Size: uint64(s.Size), Blocks: uint64(s.Blocks),
		Atime: stamp(s.Atim), Ctime: stamp(s.Ctim), Mtime: stamp(s.Mtim),
		Rdev_major: unix.Major(s.Rdev), Rdev_minor: unix.Minor(s.Rdev),
		Dev_major: unix.Major(s.Dev), Dev_minor: unix.Minor(s.Dev),
	}
}

func (fs *FS) freePages() int64 {
	if fs.pages >= maxPages {
		return 0
	}
	return diskPages - fs.pages
}

func (v *volume) statfs() *unix.Statfs_t {
	s := &unix.Statfs_t{Type: v.magic, Bsize: pageSize, Frsize: pageSize, Namelen: maxName, Flags: unix.ST_NOATIME}
	s.Fsid.Val[0] = int32(v.device)
	if v.readOnly {
		s.Flags |= unix.ST_RDONLY
	}
	if !v.durable() && v.magic != unix.TMPFS_MAGIC {
		return s
	}
	s.Blocks, s.Files, s.Ffree = diskPages, maxNames, uint64(min(max(maxNames-v.fs.names, 0), maxNames))
	if v.fs.faults.Full == 0 || !v.durable() {
		s.Bfree = uint64(v.fs.freePages())
	}
	s.Bavail = s.Bfree
	return s
}

func (c call) access(dirArgument, pathArgument, flags int) error {
	const known = unix.AT_EACCESS | unix.AT_SYMLINK_NOFOLLOW | unix.AT_EMPTY_PATH
	mode := c.Int(pathArgument + 1)
	if mode&^(unix.R_OK|unix.W_OK|unix.X_OK) != 0 || flags&^known != 0 {
		return unix.EINVAL
	}
	if flags&unix.AT_EACCESS == 0 {
		effective := c.Process.Credentials
		defer func() { c.Process.Credentials = effective }()
		c.Process.Credentials = realCredentials(effective)
	}
	switch n, err := c.find(dirArgument, pathArgument, flags); {
	case err != nil:
		return err
	case c.may(n, uint32(mode)) != nil:
		return unix.EACCES
	case mode&unix.W_OK != 0 && c.fs.mountOf(n).readOnly:
		return unix.EROFS
	case mode&unix.X_OK != 0 && n.noExec && n.hasData():
		return unix.EACCES
	}
	return nil
}
