//go:build linux && (amd64 || arm64)

package vfs

import (
	"crypto/sha256"

	"golang.org/x/sys/unix"

	"faultlab/nodes/cluster/gosim/internal/kernel"
)

// This file has the file system's part of fork and exec.

// maxSnapshot is the size of the largest executable file that is not in the root.
const maxSnapshot = 256 << 20

// A Snapshot is the data of a file at one time. The data must not be changed.
type Snapshot struct {
	// Key is the *rootfs.Entry of a file that is in the root, and otherwise the SHA-256 digest of the data as a
	// string. Equal keys mean equal data.
	Key  any
	Path string
	Data []byte
}

// A flatCopy is all data of a file in one slice.
type flatCopy struct {
	data   []byte
	digest string // "" until it is needed
}

// flatFiles lists the files that have been given a flatCopy. Holes take no space on the disk but do in a copy, so the
// size of the disk does not bound the copies.
type flatFiles struct {
	files []*contents
	bytes int64
}

// add gives a file a copy. It first drops all other copies if together they would exceed maxSnapshot.
func (f *flatFiles) add(file *contents) {
	cost := max(file.size, pageSize)
	if f.bytes+cost > maxSnapshot {
		for _, other := range f.files {
			other.flat = nil
		}
		*f = flatFiles{}
	}
	f.files = append(f.files, file)
	f.bytes += cost
	file.flat = &flatCopy{data: make([]byte, file.size)}
	_, _ = file.ReadAt(file.flat.data, 0) // it cannot fail
}

// snapshot returns the data of a regular file. It keeps the copy and its digest for later calls.
func (n *inode) snapshot() (Snapshot, error) {
	if n.origin != nil {
		data, err := n.originData()
		return Snapshot{n.origin, n.path(), data}, err
	}
	if n.data.size > maxSnapshot {
		n.fs.machine.Unsupported("executable files of more than 256 MiB outside the image")
		return Snapshot{}, unix.ENOMEM
	}
	n.collect(0, n.data.size)
	if n.data.flat == nil {
		n.fs.flattened.add(&n.data)
	}
	flat := n.data.flat
	if flat.digest == "" {
		sum := sha256.Sum256(flat.data)
		flat.digest = string(sum[:])
	}
	return Snapshot{flat.digest, n.path(), flat.data}, nil
}

// ReadText returns the contents of a regular file, or "" if the file cannot be read.
func (fs *FS) ReadText(name string) string {
	l, err := (&lookup{call: call{fs: fs}}).walk(fs.root, name, true)
	if err != nil || !l.node.hasData() {
		return ""
	}
	s, _ := l.node.snapshot()
	return string(s.Data)
}

// Executable returns the file that execve names.
func (fs *FS) Executable(k *kernel.Call, name string) (Snapshot, error) {
	c := fs.enter(k)
	n, err := c.findPath(cwd, name, true)
	if err != nil {
		return Snapshot{}, err
	}
	if !n.hasData() || n.noExec || c.may(n, unix.X_OK) != nil {
		return Snapshot{}, unix.EACCES
	}
	return n.snapshot()
}

// Executed records the new executable of the caller.
func (fs *FS) Executed(c *kernel.Call, path string) {
	t := fs.enter(c).task
	t.executable, t.contexts = path, nil
}

// fork gives a child the working and root directories, the umask and the executable of its parent.
func (fs *FS) fork(parent, child *kernel.Process) {
	t := fs.taskOf(parent)
	fs.tasks[child] = &task{
		process: child, cwd: t.cwd, cwdVia: t.cwdVia, jail: t.jail, jailVia: t.jailVia,
		umask: t.umask, executable: t.executable,
	}
}
