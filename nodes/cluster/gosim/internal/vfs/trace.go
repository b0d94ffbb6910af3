//go:build linux && (amd64 || arm64)

package vfs

import (
	"fmt"
	"maps"
	"path"
	"slices"

	"faultlab/internal/tracetext"
	"faultlab/nodes/cluster/gosim/internal/tracing"
)

// This file reports the changes to files on the disk to a trace. Volatile mounts are left out.

func (v *volume) isTraced() bool { return v.fs.machine.Traced != nil && v.durable() }

// trace returns the object that reports the inode's changes to the trace. [inode.isTraced] must be true.
func (n *inode) trace() *tracing.File {
	if n.traced == nil {
		n.traced = n.fs.machine.Traced.File(&n.data)
	}
	return n.traced
}

// tracedFiles returns the trace reporter of each file that has a name, oldest file first.
func (fs *FS) tracedFiles() (files []*tracing.File) {
	if fs.machine.Traced == nil {
		return nil
	}
	for _, number := range slices.Sorted(maps.Keys(fs.inodes)) {
		if n := fs.inodes[number]; n.traced != nil && n.links > 0 {
			files = append(files, n.traced)
		}
	}
	return files
}

func (n *inode) traceChange(what string) { n.fs.machine.Traced.Changed(n.path(), what) }

func (l location) traceChange(what string) {
	if l.dir.isTraced() {
		l.dir.fs.machine.Traced.Changed(path.Join(l.dir.path(), l.name), what)
	}
}

func (l location) traceRename(to location, exchange bool) {
	if !l.dir.isTraced() {
		return
	}
	verb := tracetext.RenamedTo
	if exchange {
		verb = "exchanged with "
	}
	l.traceChange(verb + path.Join(to.dir.path(), to.name))
}

// traceOpen reports that a program has opened an existing inode, and may read it.
func (n *inode) traceOpen() {
	switch {
	case !n.isTraced():
	case n.isDir():
		n.fs.machine.Traced.Used(n.path(), tracetext.OpenedDirectory, false)
	case n.hasData():
		n.fs.machine.Traced.Used(n.path(), tracetext.OpenedFile(n.data.size), n.traced != nil)
	}
}

// traceMissing reports a lookup that ended at the location, if nothing exists there.
func (l location) traceMissing() {
	if l.dir != nil && l.node == nil && l.dir.isTraced() {
		l.dir.fs.machine.Traced.Used(path.Join(l.dir.path(), l.name), tracetext.NotFound, false)
	}
}

func resizeText(before, size int64) string {
	if size > before {
		return fmt.Sprintf("extended from %d to %d bytes", before, size)
	}
	return fmt.Sprintf("truncated from %d to %d bytes", before, size)
}
