//go:build linux && (amd64 || arm64)

package vfs

import (
	iofs "io/fs"

	"golang.org/x/sys/unix"
)

// ReadDir returns the permissions and types of the entries of a directory, or nil if the path names no directory.
func (fs *FS) ReadDir(name string) map[string]iofs.FileMode {
	l, err := (&lookup{call: call{fs: fs}}).walk(fs.root, name, true)
	if err != nil || !l.node.isDir() {
		return nil
	}
	modes := map[string]iofs.FileMode{}
	for name, entry := range l.node.allEntries() {
		modes[name] = iofs.FileMode(entry.mode).Perm()
		switch {
		case entry.isDir():
			modes[name] |= iofs.ModeDir
		case entry.is(unix.S_IFLNK):
			modes[name] |= iofs.ModeSymlink
		case !entry.is(unix.S_IFREG):
			modes[name] |= iofs.ModeIrregular
		}
	}
	return modes
}
