//go:build linux && (amd64 || arm64)

package vfs

import (
	"slices"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/abi"
	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// This file implements memfd_create, and the seals of its files.

func (c call) createMemoryFile() (int64, error) {
	const prefix = "memfd:"
	name, flags := c.String(c.Args[0]), c.Int(1)
	if flags&^(unix.MFD_CLOEXEC|unix.MFD_ALLOW_SEALING) != 0 || len(prefix+name) > maxName {
		return 0, unix.EINVAL
	}
	fs := c.fs
	if fs.memoryFiles == nil {
		fs.memoryFiles = fs.newVolume(unix.TMPFS_MAGIC, false)
	}
	n := fs.memoryFiles.newInode(unix.S_IFREG | 0o777)
	n.uid, n.gid = c.Process.UID, c.Process.GID
	n.parent, n.name = fs.root, prefix+name
	if flags&unix.MFD_ALLOW_SEALING == 0 {
		n.seals = unix.F_SEAL_SEAL
	}
	openFlags := unix.O_RDWR | abi.OpenLargeFile
	if flags&unix.MFD_CLOEXEC != 0 {
		openFlags |= unix.O_CLOEXEC
	}
	f := c.newFile(n)
	fd, err := c.Process.Open(f, openFlags)
	if err == nil {
		f.description = c.Process.File(int(fd))
	}
	return fd, err
}

// fcntlSeals handles F_GET_SEALS and F_ADD_SEALS.
func (f *file) fcntlSeals(c *kernel.Call) (int64, error) {
	const known = unix.F_SEAL_SEAL | unix.F_SEAL_SHRINK | unix.F_SEAL_GROW | unix.F_SEAL_WRITE | unix.F_SEAL_FUTURE_WRITE
	n, added := f.node, c.Int(2)
	switch {
	case n.volume != n.fs.memoryFiles:
		return 0, unix.EINVAL
	case c.Int(1) == unix.F_GET_SEALS:
		return int64(n.seals), nil
	case !f.writable():
		return 0, unix.EPERM
	case added&^known != 0:
		return 0, unix.EINVAL
	case n.seals&unix.F_SEAL_SEAL != 0:
		return 0, unix.EPERM
	case added&unix.F_SEAL_WRITE != 0 && slices.ContainsFunc(n.windows, func(w *window) bool { return w.stores }):
		return 0, unix.EBUSY
	}
	n.seals |= added
	n.fs.machine.Refresh()
	return 0, nil
}

func (n *inode) sealedAgainstWrites() bool {
	return n.seals&(unix.F_SEAL_WRITE|unix.F_SEAL_FUTURE_WRITE) != 0
}

// sealedAgainstSize reports whether a seal forbids the file to get this size.
func (n *inode) sealedAgainstSize(size int64) bool {
	return size < n.data.size && n.seals&unix.F_SEAL_SHRINK != 0 || size > n.data.size && n.seals&unix.F_SEAL_GROW != 0
}
