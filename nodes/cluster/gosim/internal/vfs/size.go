//go:build linux && (amd64 || arm64)

package vfs

// Size returns the total size, in bytes, of the files in which programs keep their data. These are the files below the
// directory dir, and the files elsewhere on the disk that a program has synced. The caches of an interpreter are neither.
func (fs *FS) Size(dir string) (bytes int64) {
	top, seen := fs.directoryAt(dir), map[*inode]bool{}
	fs.root.walk("/", func(_ string, n *inode) {
		if !n.durable() || !n.touched || !n.hasData() || seen[n] {
			return
		}
		if synced := n.past.newer != nil; synced || top != nil && top.contains(n) {
			seen[n] = true
			bytes += n.data.size
		}
	})
	return bytes
}
