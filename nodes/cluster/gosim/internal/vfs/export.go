//go:build linux && (amd64 || arm64)

package vfs

import "golang.org/x/sys/unix"

// This file copies a directory from one machine to another.

// Export returns a copy of the directory at a path, without other volumes and special files. Holes are filled with
// zeros. The error is ENOSPC if the copy would exceed limit bytes.
func (fs *FS) Export(name string, limit int64) (*Tree, error) {
	dir := fs.root.makeAll(name)
	if dir == nil {
		return nil, unix.ENOTDIR
	}
	return dir.export("", &limit)
}

// export copies an inode, and subtracts the size of its data from the limit.
func (n *inode) export(name string, limit *int64) (*Tree, error) {
	t := &Tree{Name: name, Mode: n.mode, UID: n.uid, GID: n.gid, Data: []byte(n.target)}
	if n.hasData() {
		if *limit -= n.data.size; *limit < 0 {
			return nil, unix.ENOSPC
		}
		t.Data = make([]byte, n.data.size)
		_, err := n.readAt(t.Data, 0)
		return t, err
	}
	entries := n.allEntries()
	for _, name := range n.sortedNames() {
		if e := entries[name]; e.volume == n.volume && (e.isDir() || e.hasData() || e.is(unix.S_IFLNK)) {
			child, err := e.export(name, limit)
			if err != nil {
				return nil, err
			}
			t.Children = append(t.Children, child)
		}
	}
	return t, nil
}

// Import adds the entries of a tree to the directory at a path, durably, and gives the directory the tree's owner and
// mode. The machine must have no processes.
//
// Docker fills a volume from the image only if the volume is empty. So a tree with entries replaces the files that a
// mount has from the root, and an empty tree leaves such a mount as it is.
func (fs *FS) Import(name string, t *Tree) error {
	dir := fs.root.makeAll(name)
	if dir == nil {
		return unix.ENOTDIR
	}
	fs.Sync()
	if dir.origin != nil && dir.volume != fs.root.volume {
		if len(t.Children) == 0 {
			return nil
		}
		dir.origin = nil
		for _, name := range dir.sortedNames() {
			if e := dir.entries[name]; e.origin != nil && e.volume == dir.volume && len(e.entries) == 0 {
				dir.set(name, nil)
			}
		}
	}
	dir.mode, dir.uid, dir.gid = t.Mode, t.UID, t.GID
	dir.fill(t)
	return nil
}
