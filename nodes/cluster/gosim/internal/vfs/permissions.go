//go:build linux && (amd64 || arm64)

package vfs

import (
	"cmp"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// This file has Linux's rules for the owner, the group and the mode of a file. There are no access control lists.

// permits reports whether the credentials allow an access, which is a combination of R_OK, W_OK and X_OK.
func (n *inode) permits(who *kernel.Credentials, access uint32) bool {
	granted := n.mode
	switch {
	case who.UID == n.uid:
		granted >>= 6
	case who.InGroup(n.gid):
		granted >>= 3
	}
	if access&^granted == 0 {
		return true
	}
	if access&unix.X_OK != 0 && !n.isDir() && n.mode&0o111 == 0 {
		return false
	}
	return who.Capable(unix.CAP_DAC_OVERRIDE)
}

// may returns EACCES unless the caller is allowed an access. Lookups by lab itself are always allowed.
func (c call) may(n *inode, access uint32) error {
	if c.Call != nil && !n.permits(&c.Process.Credentials, access) {
		return unix.EACCES
	}
	return nil
}

// owns reports whether the caller has the rights of the file's owner.
func (c call) owns(n *inode) bool {
	return c.Process.UID == n.uid || c.Process.Capable(unix.CAP_FOWNER)
}

// mayOpen returns the error of an attempt to open an existing file with these flags.
func (c call) mayOpen(n *inode, flags int) error {
	var access uint32
	if flags&unix.O_ACCMODE != unix.O_WRONLY {
		access |= unix.R_OK
	}
	if flags&unix.O_ACCMODE != unix.O_RDONLY || flags&unix.O_TRUNC != 0 {
		access |= unix.W_OK
	}
	if err := c.may(n, access); err != nil {
		return err
	}
	if flags&unix.O_NOATIME != 0 && !c.owns(n) {
		return unix.EPERM
	}
	return nil
}

// mayChangeEntry returns the error of an attempt to add, replace or remove the entry at a location.
func (c call) mayChangeEntry(l location) error {
	if err := c.may(l.dir, unix.W_OK|unix.X_OK); err != nil {
		return err
	}
	if sticky := l.dir.mode&unix.S_ISVTX != 0; sticky && l.node != nil && !c.owns(l.dir) && !c.owns(l.node) {
		return unix.EPERM
	}
	return nil
}

// mayRename returns the error of an attempt to move an entry, or to exchange two.
func (c call) mayRename(from, to location, exchange bool) error {
	if err := cmp.Or(c.mayChangeEntry(from), c.mayChangeEntry(to)); err != nil || from.dir == to.dir {
		return err
	}
	// A directory that gets another parent has its entry ".." changed.
	if from.node.isDir() {
		if err := c.may(from.node, unix.W_OK); err != nil {
			return err
		}
	}
	if exchange && to.node.isDir() {
		return c.may(to.node, unix.W_OK)
	}
	return nil
}

// newOwnedInode returns an inode that the caller creates in a directory.
func (c call) newOwnedInode(dir *inode, mode uint32) *inode {
	n := dir.newInode(mode)
	n.uid, n.gid = c.Process.UID, c.Process.GID
	if dir.mode&unix.S_ISGID == 0 {
		return n
	}
	if n.gid = dir.gid; n.isDir() {
		n.mode |= unix.S_ISGID
	}
	return n
}

// realCredentials returns the credentials with which access(2) checks permissions.
func realCredentials(who kernel.Credentials) kernel.Credentials {
	who.UID, who.GID = who.RealUID, who.RealGID
	who.Capabilities.Effective = 0
	if who.UID == 0 {
		who.Capabilities.Effective = who.Capabilities.Permitted
	}
	return who
}
