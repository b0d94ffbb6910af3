//go:build linux && (amd64 || arm64)

package vfs

import (
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/rootfs"
)

// This file makes Config.Root a copy-on-write layer below the disk. A file of the root gets an inode when its name is
// first looked up, so inode numbers do not depend on the files that no program uses. Its data stays in the root until
// a program opens it for writing. The crash model takes both steps for the durable state.

// inherit gives a new inode the attributes and the contents of a file of the root.
func (n *inode) inherit(e *rootfs.Entry) {
	n.origin = e
	n.mode, n.uid, n.gid = e.Mode, e.UID, e.GID
	n.mtime = time.Unix(e.ModTime, 0) // Python compares it with the time in its compiled files
	n.atime, n.ctime = n.mtime, n.mtime
	n.target = e.Target
	if n.hasData() {
		n.data.size = e.Size
	}
}

// entry returns the inode that a name in a directory refers to, or nil.
func (n *inode) entry(name string) *inode {
	if child := n.entries[name]; child != nil {
		return child
	}
	e := n.takeFromOrigin(name)
	if e == nil {
		return nil
	}
	child := n.put(name, e.Mode)
	child.inherit(e)
	n.fs.names-- // the limit is for the names that programs add
	return child
}

// takeFromOrigin returns the file that a directory has under this name in the root. It returns nil if there is no such
// file, or if it was taken before. From then on, only the directory's own entries decide whether the name exists.
func (n *inode) takeFromOrigin(name string) *rootfs.Entry {
	if n.origin == nil || n.taken[name] {
		return nil
	}
	children := n.origin.Children()
	byName := func(e *rootfs.Entry, name string) int { return strings.Compare(e.Name, name) }
	i, found := slices.BinarySearchFunc(children, name, byName)
	if !found {
		return nil
	}
	if n.taken == nil {
		n.taken = map[string]bool{}
	}
	n.taken[name] = true
	return children[i]
}

// allEntries returns the entries of a directory, after it has looked up all names that it has in the root.
func (n *inode) allEntries() map[string]*inode {
	if n.origin != nil && len(n.taken) < len(n.origin.Children()) {
		for _, e := range n.origin.Children() {
			n.entry(e.Name)
		}
	}
	return n.entries
}

// originData returns the data of a file that is still in the root.
func (n *inode) originData() ([]byte, error) {
	data, err := n.origin.Data()
	if err != nil { // the host does not let lab read the file
		return nil, unix.EACCES
	}
	return data, nil
}

// copyUp prepares a regular file for changes. Its pages stay shared with the root until they are written.
func (n *inode) copyUp() error {
	if n.origin == nil {
		return nil
	}
	data, err := n.originData()
	if err != nil {
		return err
	}
	if n.frozen > 0 {
		n.fs.machine.Unsupported("changes to a file of the image while it has a shared mapping for reading")
	}
	n.origin = nil
	n.data.fill(data)
	return nil
}

// readAt reads the data of a regular file. A short count means the end of the file.
func (n *inode) readAt(into []byte, offset int64) (int, error) {
	if n.origin == nil {
		n.collect(offset, offset+int64(len(into)))
		count, _ := n.data.ReadAt(into, offset) // the only error is io.EOF
		return count, nil
	}
	data, err := n.originData()
	return copy(into, data[min(offset, int64(len(data))):]), err
}

// allocated returns the size of the blocks of a file, in bytes.
func (n *inode) allocated() int64 {
	if n.origin != nil {
		return roundUp(n.data.size)
	}
	return max(n.data.allocated(), roundUp(n.reserved))
}
