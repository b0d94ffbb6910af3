//go:build linux && (amd64 || arm64)

package vfs

import "path"

// Size returns the total size, in bytes, of the files in which programs keep their data. These are the files below the
// directory dir, and the files elsewhere on the disk that a program has synced. The caches of an interpreter are neither.
// The result names is the length of their names and of the targets of symbolic links, which can hold data too.
func (fs *FS) Size(dir string) (data, names int64) {
	top, seen := fs.directoryAt(dir), map[*inode]bool{}
	fs.root.walk("/", func(name string, n *inode) {
		synced := n.hasData() && n.past.newer != nil
		below := top != nil && n != top && top.contains(n)
		if !n.durable() || !n.touched || !synced && !below {
			return
		}
		names += int64(len(path.Base(name)) + len(n.target))
		if n.hasData() && !seen[n] {
			seen[n] = true
			data += n.data.size
		}
	})
	return data, names
}
