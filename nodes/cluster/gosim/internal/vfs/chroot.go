//go:build linux && (amd64 || arm64)

package vfs

import (
	"path"
	"strings"

	"golang.org/x/sys/unix"
)

// rootDir returns the directory at which the caller's absolute paths start.
func (c call) rootDir() *inode {
	if c.task != nil && c.jail != nil {
		return c.jail
	}
	return c.fs.root
}

// chroot changes the caller's root directory. Faults, traces and logs still name a file by its path on the machine.
func (c call) chroot() error {
	n, err := c.find(cwd, 0, 0)
	switch {
	case err != nil:
		return err
	case !n.isDir():
		return unix.ENOTDIR
	case c.may(n, unix.X_OK) != nil:
		return unix.EACCES
	case !c.Process.Capable(unix.CAP_SYS_CHROOT):
		return unix.EPERM
	}
	c.jail = n
	return nil
}

// workingDirectory returns the result of getcwd. chroot may have left the working directory outside the root.
func (c call) workingDirectory() string {
	switch root := c.rootDir(); {
	case root == c.fs.root:
		return c.cwd.pathVia(c.cwdVia)
	case root.contains(c.cwd):
		return path.Join("/", strings.TrimPrefix(c.cwd.path(), root.path()))
	}
	return "(unreachable)" + c.cwd.path()
}
