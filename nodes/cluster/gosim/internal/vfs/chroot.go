//go:build linux && (amd64 || arm64)

package vfs

import (
	"path"
	"strings"

	"golang.org/x/sys/unix"
)

// rootDir returns the directory at which the caller's absolute paths start, and the alias through which it was reached.
func (c call) rootDir() (dir, via *inode) {
	if c.task != nil && c.jail != nil {
		return c.jail, c.jailVia
	}
	return c.fs.root, nil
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
	c.jail, c.jailVia = n, c.fs.via
	return nil
}

// workingDirectory returns the result of getcwd. chroot may have left the working directory outside the root.
func (c call) workingDirectory() string {
	root, via := c.rootDir()
	name := c.cwd.pathVia(c.cwdVia)
	if root == c.fs.root {
		return name
	}
	if rest, inside := strings.CutPrefix(name+"/", root.pathVia(via)+"/"); inside {
		return path.Join("/", rest)
	}
	return "(unreachable)" + name
}
