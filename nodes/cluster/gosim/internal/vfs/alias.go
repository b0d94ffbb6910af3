//go:build linux && (amd64 || arm64)

package vfs

import (
	"slices"
	"strings"
)

// This file mounts one volume at several paths. The volume's inodes are in the tree only once, so faults, traces and
// saved disks name a file by that path. Each further mount point is an alias: an empty inode whose own volume has the
// flags of the mount, and from which a lookup continues at the top of the real volume.

// isBelow reports whether the inode is in the volume that an alias shows. The alias may be nil.
func (n *inode) isBelow(alias *inode) bool { return alias != nil && alias.shows.volume == n.volume }

// mountVia returns the mount through which a lookup has reached the inode. alias is the last one that it has crossed.
func (n *inode) mountVia(alias *inode) *volume {
	if n.isBelow(alias) {
		return alias.volume
	}
	return n.volume
}

// mountOf returns the mount of the inode that the last lookup has found.
func (fs *FS) mountOf(n *inode) *volume { return n.mountVia(fs.via) }

// mount returns the mount of the location's directory.
func (l location) mount() *volume { return l.dir.mountVia(l.via) }

// pathVia is like [inode.path] for a lookup that has crossed an alias.
func (n *inode) pathVia(alias *inode) string {
	if !n.isBelow(alias) {
		return n.path()
	}
	return alias.path() + strings.TrimPrefix(n.path(), alias.shows.path())
}

// step looks up a name in a directory, and enters or leaves an alias if the name leads there.
func (c call) step(dir *inode, name string) location {
	fs := c.fs
	if !dir.isBelow(fs.via) {
		fs.via = nil
	}
	l := location{dir: dir, name: name, node: c.child(dir, name), via: fs.via}
	switch {
	case l.via != nil && name == ".." && dir == l.via.shows && l.node != dir:
		l.node, fs.via = l.via.parent, nil
	case l.node != nil && l.node.shows != nil && !l.node.shows.isBelow(l.via): // an alias does not contain itself
		l.node, fs.via = l.node.shows, l.node
	}
	return l
}

// firstMount returns the mount that has the inodes of a Mount.Volume, or nil.
func (fs *FS) firstMount(volume string) *mounted {
	i := slices.IndexFunc(fs.mounts, func(m mounted) bool { return m.Volume == volume && m.root.shows == nil })
	if volume == "" || i < 0 {
		return nil
	}
	return &fs.mounts[i]
}

// mountAgain mounts the volume of an earlier mount.
func (fs *FS) mountAgain(m Mount, first *mounted) {
	top := first.root
	// Docker fills a volume from the image at each of its mount points, as long as the volume is empty.
	if covered := fs.directoryAt(m.Target); m.Seeded && covered != nil && covered.origin != nil {
		if top.origin == nil || len(top.origin.Children()) == 0 && len(covered.origin.Children()) > 0 {
			top.inherit(covered.origin)
		}
	}
	alias := fs.newVolume(top.magic, m.ReadOnly).newInode(top.mode)
	alias.shows, alias.device = top, top.device
	again := mounted{Mount: m, root: alias}
	// The inodes belong at a writable path, so that logs name a file as its writer does.
	if top.readOnly && !m.ReadOnly && !strings.HasPrefix(m.Target, first.Target+"/") {
		top.readOnly, alias.readOnly = false, true
		first.root, again.root = alias, top
		fs.attach(*first)
	}
	fs.attach(again)
	fs.mounts = append(fs.mounts, again)
}
